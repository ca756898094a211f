//go:build e2e && unix

package browser

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/test/harness/jvm"
	"github.com/kraftside/kraftside/test/harness/launch"
	"github.com/kraftside/kraftside/test/harness/realkafka"
)

// dashboard runs the queries of the chart's Grafana dashboard on a real Prometheus.
type dashboard struct {
	address string
	Panels  []struct {
		Title       string
		FieldConfig struct{ Defaults struct{ NoValue string } }
		Targets     []struct{ Expr string }
	}
}

func startPrometheus(t *testing.T, sidecar string) *dashboard {
	packages, err := jvm.DebianPackages(t.Context(), "promtool", "prometheus")
	require.NoError(t, err)
	ports, err := realkafka.FreePorts(1)
	require.NoError(t, err)
	d := &dashboard{address: fmt.Sprint("127.0.0.1:", ports[0])}
	cmd := exec.Command(packages+"/usr/bin/prometheus", "--config.file=config", "--storage.tsdb.path=data", "--web.listen-address="+d.address)
	cmd.Dir = t.TempDir()
	config := fmt.Appendf(nil, `scrape_configs: [{job_name: kraftside, scrape_interval: 5s, static_configs: [{targets: [%q]}]}]`, sidecar)
	require.NoError(t, os.WriteFile(cmd.Dir+"/config", config, 0o600))
	launch.ForTest(t, cmd)
	file, err := os.ReadFile("../../../charts/kraftside/files/dashboards/kraftside.json")
	require.NoError(t, err)
	require.NoError(t, json.Unmarshal(file, d))
	return d
}

var variables = strings.NewReplacer("$cluster", "prod", "$__rate_interval", "1m", "$__interval", "1m")

// shown returns each panel's values, or the text that replaces them, by title.
func (d *dashboard) shown(t *testing.T) map[string]string {
	all := make(map[string]string)
	for _, p := range d.Panels {
		var values []string
		for _, target := range p.Targets {
			response, err := http.PostForm("http://"+d.address+"/api/v1/query", url.Values{"query": {variables.Replace(target.Expr)}})
			require.NoError(t, err)
			var got struct {
				Error string
				Data  struct {
					Result []struct {
						Metric struct{ Group string }
						Value  [2]any
					}
				}
			}
			require.NoError(t, errors.Join(json.NewDecoder(response.Body).Decode(&got), response.Body.Close()))
			assert.Empty(t, got.Error, p.Title)
			for _, r := range got.Data.Result {
				values = append(values, strings.TrimSpace(fmt.Sprint(r.Metric.Group, " ", r.Value[1])))
			}
		}
		if p.Targets != nil {
			all[p.Title] = cmp.Or(strings.Join(values, ", "), p.FieldConfig.Defaults.NoValue, "No data")
		}
	}
	t.Logf("%.30q", all)
	return all
}

func (d *dashboard) checkHealthy(t *testing.T) {
	all := d.shown(t)
	for title, value := range all {
		assert.NotEqual(t, "No data", value, title)
	}
	assert.Subset(t, all, map[string]string{"Critical findings": "0", "Groups with problems": "None reported", "Brokers down": "0", "Offline partitions": "0"})
}

func (d *dashboard) checkBroken(t *testing.T) {
	assert.Subset(t, d.shown(t), map[string]string{"Critical findings": "1", "Groups with problems": "payments 1", "Brokers down": "1"})
}
