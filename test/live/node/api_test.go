//go:build node

package node

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/app/demo/recording"
)

// apiClient sends requests as the cluster's administrator. kubectl would take too much CPU time for hundreds of them.
type apiClient struct {
	http.Client
	token string
}

func newAPIClient(t *testing.T) *apiClient {
	certificate, err := os.ReadFile(filepath.Join(stateDir, "node.crt"))
	require.NoError(t, err)
	tokens, err := os.ReadFile(filepath.Join(stateDir, "tokens.csv"))
	require.NoError(t, err)
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(certificate)
	c := &apiClient{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}, ForceAttemptHTTP2: true}}
	c.token, _, _ = strings.Cut(string(tokens), ",")
	return c
}

// do returns the body of a successful response. It sends a POST request if body is not empty.
func (c *apiClient) do(path, body string) ([]byte, error) {
	method := map[bool]string{true: http.MethodGet, false: http.MethodPost}[body == ""]
	request, err := http.NewRequest(method, "https://"+nodeAddress+":6443"+path, strings.NewReader(body))
	if err != nil {
		return nil, err
	}
	request.Header = http.Header{"Authorization": {"Bearer " + c.token}, "Content-Type": {"application/json"}}
	response, err := c.Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if response.StatusCode >= http.StatusMultipleChoices {
		return nil, fmt.Errorf("%s: %s: %s", path, response.Status, text)
	}
	return text, err
}

// maxRecordedLog keeps the log of a podfaults.Workload that IsBusy out of the recording.
const maxRecordedLog = 1 << 20

// snapshot records all objects that explain --pods may read, and the logs. It also returns the names of the pods.
func (c *apiClient) snapshot(t *testing.T, faultAt time.Time) (s recording.Snapshot, names []string) {
	s = recording.Snapshot{FaultAt: faultAt.UnixMilli(), Lists: make(map[string]json.RawMessage), Logs: make(map[string]string)}
	lists := []string{
		"/apis/apps/v1/deployments", "/apis/apps/v1/replicasets", "/apis/apps/v1/statefulsets", "/apis/apps/v1/daemonsets",
		"/apis/apps/v1/controllerrevisions", "/apis/batch/v1/cronjobs", "/apis/batch/v1/jobs", "/apis/autoscaling/v2/horizontalpodautoscalers",
		"/api/v1/events", "/api/v1/pods",
	}
	if *withPlatform {
		lists = append(lists, "/apis/argoproj.io/v1alpha1/rollouts", "/apis/keda.sh/v1alpha1/scaledobjects")
	}
	for _, list := range lists {
		body, err := c.do(list, "")
		require.NoError(t, err)
		var parsed struct {
			Items []map[string]any `json:"items"`
		}
		require.NoError(t, json.Unmarshal(body, &parsed))
		for _, item := range parsed.Items {
			delete(item["metadata"].(map[string]any), "managedFields") // half of the size
		}
		s.Lists[path.Base(list)], err = json.Marshal(parsed)
		require.NoError(t, err)
	}
	s.At = time.Now().UnixMilli()
	var pods struct {
		Items []struct {
			Metadata struct{ Namespace, Name string }
			Spec     struct{ Containers, InitContainers []struct{ Name string } }
		}
	}
	require.NoError(t, json.Unmarshal(s.Lists["pods"], &pods))
	for _, pod := range pods.Items {
		m := pod.Metadata
		names = append(names, m.Name)
		for _, container := range slices.Concat(pod.Spec.Containers, pod.Spec.InitContainers) {
			for _, isPrevious := range []bool{false, true} {
				url := fmt.Sprintf("/api/v1/namespaces/%s/pods/%s/log?timestamps=true&container=%s&previous=%t", m.Namespace, m.Name, container.Name, isPrevious)
				if text, err := c.do(url, ""); err == nil && len(text) <= maxRecordedLog {
					s.Logs[recording.LogKey(m.Namespace, m.Name, container.Name, isPrevious)] = string(text)
				}
			}
		}
	}
	return s, names
}
