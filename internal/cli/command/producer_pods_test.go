//go:build !beside

package command

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/test/harness/recorded"
)

// Two workloads name the topic. The one that also names a group is a consumer.
func TestProducersAreFoundByTheirTopic(t *testing.T) {
	const set = `{"metadata":{"name":%[1]q,"namespace":"shop","uid":%[1]q},"spec":{"selector":{"matchLabels":{"app":%[1]q}},
		"template":{"metadata":{"labels":{"app":%[1]q}},"spec":{"containers":[{"name":"app","args":%[2]s}]}}}}`
	const pod = `{"metadata":{"name":"checkout-0","namespace":"shop","uid":"checkout-0","labels":{"app":"checkout"},
		"ownerReferences":[{"kind":"StatefulSet","name":"checkout","uid":"checkout","controller":true}]},
		"spec":{"containers":[{"name":"app"}]},
		"status":{"phase":"Running","containerStatuses":[{"name":"app","state":{"running":{"startedAt":"2020-01-01T00:00:00Z"}}}]}}`
	producer := fmt.Sprintf(set, "checkout", `["--topic","orders"]`)
	consumer := fmt.Sprintf(set, "billing", `["--topic","orders","--group","billing"]`)
	kubernetes := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch path.Base(r.URL.Path) {
		case "statefulsets":
			fmt.Fprintf(w, `{"items":[%s,%s]}`, consumer, producer)
		case "checkout":
			fmt.Fprint(w, producer)
		case "pods":
			fmt.Fprintf(w, `{"items":[%s]}`, pod)
		case "log":
			for ago := 2 * time.Minute; ago > 0; ago -= 5 * time.Second {
				fmt.Fprintln(w, time.Now().Add(-ago).UTC().Format(time.RFC3339Nano), "ERROR Could not send an order")
			}
		default:
			fmt.Fprint(w, `{"items":[]}`)
		}
	}))
	defer kubernetes.Close()
	kubeconfig := filepath.Join(t.TempDir(), "kubeconfig")
	require.NoError(t, os.WriteFile(kubeconfig, fmt.Appendf(nil, `{"current-context":"c","contexts":[{"name":"c","context":{"cluster":"c"}}],
		"clusters":[{"name":"c","cluster":{"server":%q}}]}`, kubernetes.URL), 0o600))
	e, _ := explainSubjectAsJSON(t, "--topic orders --pods --kubeconfig "+kubeconfig+" --server "+recorded.Serve(t, recorded.SixGroups))
	assert.Contains(t, e.Answer.Pods, "shop/checkout")
	assert.NotContains(t, e.Answer.Pods, "billing")
	assert.Equal(t, []string{"Could not send an order"}, e.Answer.Quote, e.Answer.Pods)
}
