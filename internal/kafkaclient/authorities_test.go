package kafkaclient

import (
	"crypto/x509"
	"encoding/pem"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/config"
)

// trustedVariable is the environment variable that names the certificate for a child process to verify.
const trustedVariable = "KRAFTSIDE_TEST_TRUSTED"

// docs/image.md explains how to trust only custom CAs: SSL_CERT_FILE is used in addition to a directory, which is
// /etc/ssl/certs unless SSL_CERT_DIR overrides it. A process loads the system roots only once, so each check runs in a
// child process.
func TestAuthoritiesOfTheSystem(t *testing.T) {
	if path := os.Getenv(trustedVariable); path != "" {
		raw, err := os.ReadFile(path)
		require.NoError(t, err)
		block, _ := pem.Decode(raw)
		ca, err := x509.ParseCertificate(block.Bytes)
		require.NoError(t, err)
		_, err = ca.Verify(x509.VerifyOptions{})
		require.NoError(t, err)
		return
	}
	dir := t.TempDir()
	own, other, empty := filepath.Join(dir, "own.pem"), filepath.Join(dir, "others", "other.pem"), filepath.Join(dir, "empty")
	require.NoError(t, os.MkdirAll(filepath.Dir(other), 0o755))
	require.NoError(t, os.Mkdir(empty, 0o755))
	for _, path := range []string{own, other} {
		require.NoError(t, os.WriteFile(path, newAuthority(t).pem(), 0o644))
	}
	trusts := func(path, directory string) bool {
		child := exec.Command(os.Args[0], "-test.run", "^TestAuthoritiesOfTheSystem$")
		child.Env = append(os.Environ(), trustedVariable+"="+path, "SSL_CERT_FILE="+own, "SSL_CERT_DIR="+directory)
		return child.Run() == nil
	}
	require.True(t, trusts(own, empty))
	require.True(t, trusts(other, filepath.Dir(other)), "SSL_CERT_FILE alone does not determine the trusted CAs")
	require.False(t, trusts(other, empty))
}

func TestCADirectory(t *testing.T) {
	dir, first, second := t.TempDir(), newAuthority(t), newAuthority(t)
	a := New("kafka", config.Security{TLS: config.TLS{Enabled: config.On, CAFile: dir}}, "v1")
	trusted := func() (all []bool) {
		pool, _, err := a.roots()
		require.NoError(t, err)
		for _, ca := range []*authority{first, second} {
			_, err := ca.cert.Verify(x509.VerifyOptions{Roots: pool})
			all = append(all, err == nil)
		}
		return all
	}
	_, _, err := a.roots()
	require.EqualError(t, err, "kafka.tls.ca-file: "+dir+": no PEM certificate found")

	for name, content := range map[string][]byte{"a.pem": first.pem(), "b.crt": second.pem(), "README": []byte("text")} {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), content, 0o644))
	}
	require.NoError(t, os.Mkdir(filepath.Join(dir, "..data"), 0o755))
	require.NoError(t, os.Symlink("absent", filepath.Join(dir, "broken")))
	require.Equal(t, []bool{true, true}, trusted())
	require.NoError(t, os.Symlink("a.pem", filepath.Join(dir, "5ad8a5d6.0")))
	require.Equal(t, []bool{true, false}, trusted(), "OpenSSL trusts only the files with hashed names")
}
