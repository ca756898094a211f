//go:build unix

package e2e

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"reflect"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/web/api"
)

// subject is the sidecar that a check examines: a live sidecar, or the replay of a recording.
type subject struct {
	view     func() *pipeline.View
	address  string // of its HTTP server
	replayed bool
	watch    *watch
	copyLogs func(testing.TB) logDirs
}

// verifier is an assertion that runs both live and in a replay. Its fields are recorded as JSON. They hold what the
// scenario expects or what Kafka did, and never a result that kraftside computed.
type verifier interface {
	verify(testing.TB, *subject) error
}

// check wraps a verifier of any kind. Exactly one field is set.
type check struct {
	Hash         *hashCheck         `json:",omitempty"`
	Verdicts     *verdictsCheck     `json:",omitempty"`
	Transcript   *transcriptCheck   `json:",omitempty"`
	Triggers     *triggersCheck     `json:",omitempty"`
	Explanations *explanationsCheck `json:",omitempty"`
	BumpsOnce    *bumpsOnceCheck    `json:",omitempty"`
	Refusal      *refusalCheck      `json:",omitempty"`
	Plan         *planCheck         `json:",omitempty"`
	Command      *commandCheck      `json:",omitempty"`
	Gauge        *gaugeCheck        `json:",omitempty"`
}

func (c check) verify(t testing.TB, s *subject) error {
	for _, field := range reflect.ValueOf(c).Fields() {
		if !field.IsNil() {
			return field.Interface().(verifier).verify(t, s)
		}
	}
	return errors.New("the check is empty")
}

// rebalances returns a group's rebalances from a sidecar, oldest first.
func rebalances(t testing.TB, address, id string) []api.Rebalance {
	t.Helper()
	all, err := tryRebalances(t, address, id)
	require.NoError(t, err)
	return all
}

// tryRebalances is like rebalances, but returns an error if the sidecar is still starting.
func tryRebalances(t testing.TB, address, id string) ([]api.Rebalance, error) {
	t.Helper()
	encoded, err := tryGet(t, address, "/v1/groups/"+id+"/rebalances?last=100")
	if err != nil {
		return nil, err
	}
	var body api.Rebalances
	require.NoError(t, json.Unmarshal(encoded, &body))
	slices.Reverse(body.Rebalances)
	return body.Rebalances, nil
}

func settled(all []api.Rebalance) bool {
	return !slices.ContainsFunc(all, func(r api.Rebalance) bool { return !r.Settled })
}

func getJSON(t testing.TB, address, path string, to any) {
	t.Helper()
	require.NoError(t, json.Unmarshal(get(t, address, path), to), path)
}

func get(t testing.TB, address, path string) []byte {
	t.Helper()
	body, err := tryGet(t, address, path)
	require.NoError(t, err)
	return body
}

// tryGet returns an error for status 503, and fails the test for any other server error.
func tryGet(t testing.TB, address, path string) ([]byte, error) {
	t.Helper()
	resp, err := http.Get("http://" + address + path)
	require.NoError(t, err)
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	require.NoError(t, err)
	if resp.StatusCode == http.StatusServiceUnavailable {
		return nil, fmt.Errorf("%s: %s", path, body)
	}
	require.Less(t, resp.StatusCode, 500, "%s: %s", path, body)
	return body, nil
}

func encode(t testing.TB, v any) string {
	b, err := json.MarshalIndent(v, "", " ")
	require.NoError(t, err)
	return string(b)
}
