package kubernetes

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/streaming/pkg/httpstream"
	"k8s.io/streaming/pkg/httpstream/spdy"

	"github.com/kraftside/kraftside/test/harness/await"
)

// forwarding starts a fake API server whose pods reply to a forwarded connection with their name and port. Each new
// tunnel is sent on the tunnels channel.
func forwarding(t *testing.T, tunnels chan<- io.Closer) *Cluster {
	var pods []string
	for _, name := range []string{"lab-0", "prod-0", "prod-1", "prod-2"} {
		pods = append(pods, fmt.Sprintf(`{"metadata":{"name":%q},"status":{"initContainerStatuses":[{"name":"kraftside","ready":%t}]},
			"spec":{"initContainers":[{"name":"kraftside","ports":[{"name":"ks-http","containerPort":7000}]}],"volumes":[{"name":"kraftside-config","configMap":{"name":"of-%s"}}]}}`,
			name, !strings.HasSuffix(name, "0"), name[:len(name)-2]))
	}
	mux := http.NewServeMux()
	mux.HandleFunc("/api/v1/namespaces/kafka/pods", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprintf(w, `{"apiVersion":"v1","kind":"PodList","items":[%s]}`, strings.Join(pods, ","))
	})
	mux.HandleFunc("/api/v1/namespaces/kafka/configmaps/{name}", func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprintf(w, `{"apiVersion":"v1","kind":"ConfigMap","data":{"kraftside.yaml":"cluster-name: %s"}}`,
			r.PathValue("name")[len("of-"):])
	})
	mux.HandleFunc("POST /api/v1/namespaces/kafka/pods/{name}/portforward",
		func(w http.ResponseWriter, r *http.Request) {
			name := r.PathValue("name")
			w.Header().Set(httpstream.HeaderProtocolVersion, "portforward.k8s.io")
			tunnels <- spdy.NewResponseUpgrader().UpgradeResponse(w, r,
				func(s httpstream.Stream, replied <-chan struct{}) error {
					go func() {
						defer s.Close()
						if <-replied; s.Headers().Get("streamType") == "data" {
							fmt.Fprint(s, name, ":", s.Headers().Get("port"))
						}
					}()
					return nil
				})
		})
	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)
	file := filepath.Join(t.TempDir(), "kubeconfig")
	require.NoError(t, os.WriteFile(file, fmt.Appendf(nil, "clusters: [{name: c, cluster: {server: %q}}]\ncontexts: "+
		"[{name: c, context: {cluster: c}}]\ncurrent-context: c", server.URL), 0o600))
	c, err := Connect(Access{Kubeconfig: file, Namespace: "kafka"})
	require.NoError(t, err)
	return c
}

func TestForward(t *testing.T) {
	tunnels := make(chan io.Closer, 8)
	c := forwarding(t, tunnels)
	for cluster, why := range map[string]string{"": "belong to lab and prod", "other": "belong to lab and prod", "lab": "cluster lab has no ready sidecar"} {
		_, err := c.Forward(t.Context(), cluster)
		require.ErrorContains(t, err, why)
	}
	f, err := c.Forward(t.Context(), "prod")
	require.NoError(t, err)
	for _, want := range []string{"prod-1:7000", "prod-2:7000"} {
		conn, err := f.Dial(await.Context(t), "tcp", "localhost:80")
		require.NoError(t, err)
		got, err := io.ReadAll(conn)
		require.NoError(t, err)
		require.Equal(t, want, string(got))
		require.NoError(t, conn.Close())
		require.NoError(t, (<-tunnels).Close())
		<-f.tunnel.CloseChan()
	}
}

func TestNextSwitchesToAnotherPodImmediately(t *testing.T) {
	f, err := forwarding(t, make(chan io.Closer, 8)).Forward(t.Context(), "prod")
	require.NoError(t, err)
	require.True(t, f.Next())
	conn, err := f.Dial(await.Context(t), "tcp", "localhost:80")
	require.NoError(t, err)
	got, err := io.ReadAll(conn)
	require.NoError(t, err)
	require.Equal(t, "prod-2:7000", string(got))
	require.False(t, f.Next(), "both ready pods have been tried")
}

func TestEndpointWithHostNetwork(t *testing.T) {
	settings := &corev1.ConfigMapVolumeSource{Name: "ks"}
	for listen, want := range map[string]int32{":9464": 9464, "[::]:7000": 7000, "": 0, "9464": 0, ":70000": 0} {
		e, found := endpointOf(&corev1.Pod{Spec: corev1.PodSpec{
			HostNetwork:    true,
			InitContainers: []corev1.Container{{Name: containerName, Env: []corev1.EnvVar{{Name: "KRAFTSIDE_HTTP_LISTEN", Value: listen}}}},
			Volumes:        []corev1.Volume{{Name: configVolume, ConfigMap: settings}},
		}})
		require.Equal(t, want, e.port, listen)
		require.Equal(t, want != 0, found, listen)
	}
}
