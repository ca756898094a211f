//go:build e2e && linux

package paging

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kraftside/kraftside/test/harness/launch"
)

// startSidecars starts one sidecar per broker. Its flags only say where things are, so that every timing is the default.
func startSidecars(t *testing.T, c *cluster, binary, logDir, alertmanagerURL string) {
	port := freePort(t)
	for _, id := range c.BrokerIDs() {
		address := fmt.Sprintf("127.0.0.%d:%d", id, port)
		cmd := launch.Sidecar(binary,
			"--node-id", fmt.Sprint(id), "--cluster-name", "prod", "--store.dir", filepath.Join(t.TempDir(), "store"),
			"--kafka.bootstrap", strings.Join(c.Bootstrap(), ","), "--metadata.dir", c.LogDir(id),
			"--http.listen", address, "--peers.address", fmt.Sprintf("127.0.0.{id}:%d", port), "--admin.listen=")
		cmd.Env = []string{"KRAFTSIDE_NOTIFY_ALERTMANAGER_URL=" + alertmanagerURL}
		log := filepath.Join(logDir, fmt.Sprintf("sidecar-%d.log", id))
		expectToSurvive(t, launch.Server(t, cmd, log, "http://"+address+"/readyz"))
	}
}
