//go:build node

package node

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/test/harness/jvm"
	"github.com/kraftside/kraftside/test/harness/podfaults"
)

var withPlatform = flag.Bool("platform", false, "prepare the cluster for TestPlatform")

// controllers lists the controllers that are built from their Go modules, with the directory of their definitions.
var controllers = []struct{ name, module, command, definitions string }{
	{"argo", "github.com/argoproj/argo-rollouts@v1.9.0", "./cmd/rollouts-controller", "manifests/crds"},
	{"keda", "github.com/kedacore/keda/v2@v2.20.2", "./cmd/operator", "config/crd/bases"},
}

// preparePlatform builds the controllers if they are needed, and returns the environment for them and for the nodes.
func preparePlatform(ctx context.Context) (env []string, err error) {
	if !*withPlatform {
		return []string{"NODE_GRACE=1h"}, nil // a starved node must not count as lost
	}
	for _, c := range controllers {
		dir, err := jvm.Cached("node-"+c.name+"-"+jvm.Digest([]byte(c.module)), func(dir string) error {
			return buildController(ctx, c.module, c.command, c.definitions, filepath.Join(dir, c.name))
		})
		if err != nil {
			return nil, err
		}
		env = append(env, "NODE_"+strings.ToUpper(c.name)+"="+dir)
	}
	return append(env, "NODE_GRACE=50s"), nil
}

// buildController builds within the module, because go install refuses its replace directives. Optimizing would double the time.
func buildController(ctx context.Context, module, command, definitions, binary string) error {
	download := exec.CommandContext(ctx, "go", "mod", "download", "-json", module)
	download.Dir = filepath.Dir(binary)
	out, err := download.Output()
	if err != nil {
		return fmt.Errorf("download %s: %w\n%s", module, err, out)
	}
	var source struct{ Dir string }
	if err := json.Unmarshal(out, &source); err != nil {
		return err
	}
	err = run(ctx, "env", "CGO_ENABLED=0", "go", "build", "-C", source.Dir, "-mod=readonly", "-gcflags=all=-N -l -dwarf=false",
		"-toolexec=env GOGC=400", "-ldflags", "-s -w", "-o", binary, command)
	if err != nil {
		return err
	}
	return os.CopyFS(filepath.Join(filepath.Dir(binary), "definitions"), os.DirFS(filepath.Join(source.Dir, definitions)))
}

// TestPlatform checks explain --pods for the faults that involve a second node, other controllers, or a pod's other containers.
func TestPlatform(t *testing.T) {
	require.True(t, *withPlatform, "run it with -platform")
	startControllers(t)
	powerOff := startSpareNode(t)
	s := startShop(t, podfaults.Platform, established)
	s.powerOff, s.lastCheck = powerOff, s.checkWithViewRole
	s.play(t, "../../../internal/cli/command/testdata/platform.zip", 75*time.Second, 4*time.Minute, 7*time.Minute)
	t.Run("audit", checkAuditLog)
}

// checkWithViewRole takes the permission to read the controllers' objects away.
func (s *shop) checkWithViewRole(t *testing.T) {
	t.Run("only the view role", func(t *testing.T) {
		must(t, "kubectl", "patch", "clusterrole", "view-controllers", "-p", `{"rules":[]}`)
		time.Sleep(5 * time.Second) // the roles are aggregated again
		for group, want := range map[string]string{
			"keda-paused": "KEDA's ScaledObjects could not be read", "argo-ref": "crash loop since the rollout of revision 2",
		} {
			out := s.explain(t, group, "--pods", "--context", "tenant")
			t.Log(out)
			assert.Contains(t, strings.Join(strings.Fields(out), " "), want)
			assert.NotContains(t, out, "--replicas")
		}
	})
}

// startDaemon runs a command until the test ends, or the returned function is called.
func startDaemon(t *testing.T, name string, command ...string) (kill func()) {
	log, err := os.Create(filepath.Join(os.Getenv("NODE_LOGS"), name+".log"))
	require.NoError(t, err)
	cmd := exec.Command(command[0], command[1:]...)
	cmd.Stdout, cmd.Stderr = log, log
	require.NoError(t, cmd.Start())
	kill = sync.OnceFunc(func() {
		assert.NoError(t, cmd.Process.Kill())
		assert.ErrorContains(t, cmd.Wait(), "killed", "%s had exited", name)
		assert.NoError(t, log.Close())
	})
	t.Cleanup(kill)
	return kill
}

// startControllers runs Argo Rollouts and KEDA's operator on the node. KEDA needs no metrics server to pause a workload.
func startControllers(t *testing.T) {
	argo, keda := os.Getenv("NODE_ARGO"), os.Getenv("NODE_KEDA")
	must(t, "kubectl", "create", "-f", "testdata/platform.yaml", "-f", keda+"/definitions", "-f", argo+"/definitions/rollout-crd.yaml")
	for _, name := range []string{"analysis-run", "analysis-template", "cluster-analysis-template", "experiment"} {
		must(t, "kubectl", "create", "-f", argo+"/definitions/"+name+"-crd.yaml")
	}
	must(t, "kubectl", "wait", "--for", "condition=Established", "--timeout", "2m", "crd", "--all")
	certificates := t.TempDir()
	for name, from := range map[string]string{"ca.crt": "node.crt", "tls.crt": "node.crt", "tls.key": "node.key"} {
		require.NoError(t, os.Symlink(filepath.Join(stateDir, from), filepath.Join(certificates, name)))
	}
	startDaemon(t, "argo", "env", "POD_NAMESPACE=controllers", argo+"/argo", "--leader-elect=false", "--healthzPort=8070")
	startDaemon(t, "keda", "env", "WATCH_NAMESPACE=", "POD_NAMESPACE=controllers", "KEDA_CLUSTER_OBJECT_NAMESPACE=controllers",
		keda+"/keda", "--cert-dir", certificates)
}

func startSpareNode(t *testing.T) (powerOff func()) {
	powerOff = startDaemon(t, "spare", "unshare", "--mount", "--pid", "--mount-proc", "--kill-child", "bash", "testdata/spare.sh")
	must(t, "kubectl", "wait", "--for", "create", "--timeout", "3m", "node/spare")
	must(t, "kubectl", "wait", "--for", "condition=Ready", "--timeout", "3m", "node/spare")
	return powerOff
}
