//go:build e2e && unix

package kafkaclient

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/test/harness/await"
	"github.com/kraftside/kraftside/test/harness/jvm"
)

// TestIAMAgainstJava runs AWS's own library, which signs without sending any request. With -v it prints the content of
// testdata/msk/signed.txt.
func TestIAMAgainstJava(t *testing.T) {
	const pomFile = "testdata/msk/pom.xml"
	pom, err := os.ReadFile(pomFile)
	require.NoError(t, err)
	jars, err := jvm.Cached("msk-iam-"+jvm.Digest(pom), func(dir string) error {
		if err := os.WriteFile(filepath.Join(dir, "pom.xml"), pom, 0o644); err != nil {
			return err
		}
		mvn := exec.CommandContext(t.Context(), "mvn", "-q", "-B", "dependency:copy-dependencies", "-DoutputDirectory=.")
		mvn.Dir, mvn.Stdout, mvn.Stderr = dir, t.Output(), t.Output()
		return mvn.Run()
	})
	require.NoError(t, err)
	kafka, err := jvm.ClassPath(t.Context(), jvm.Newest)
	require.NoError(t, err)

	isolateAWS(t, "AWS_REGION="+exampleRegion, "AWS_ACCESS_KEY_ID="+example.AccessKeyID,
		"AWS_SECRET_ACCESS_KEY="+example.SecretAccessKey, "AWS_SESSION_TOKEN="+example.SessionToken)
	// Java fixes a token's expiry before it reads the signing time, so the lifetime is shorter if a second begins in between.
	var out []byte
	await.True(t, "Java signs within one second", func() bool {
		java := exec.CommandContext(t.Context(), "java", "-XX:TieredStopAtLevel=1",
			"-cp", strings.Join([]string{filepath.Join(jars, "*"), kafka}, string(os.PathListSeparator)), "testdata/msk/Sign.java",
			"b-1.demo.abc123.c2.kafka.us-east-1.amazonaws.com",
			"boot-abc123.c1.kafka-serverless.ap-southeast-2.amazonaws.com",
			"b-2.demo.abc123.c2.kafka.cn-north-1.amazonaws.com.cn",
			"b-3.demo.abc123.c2.kafka.us-gov-west-1.amazonaws.com",
			"kafka.example.test")
		java.Stderr = t.Output()
		out, err = java.Output()
		require.NoError(t, err)
		return strings.Contains(string(out), "X-Amz-Expires=900")
	})
	t.Logf("\n%s", out)
	requireSameAsJava(t, string(out))
}
