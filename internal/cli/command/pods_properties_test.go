//go:build !beside

package command

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/app/demo"
	"github.com/kraftside/kraftside/internal/app/demo/recordedpods"
	"github.com/kraftside/kraftside/internal/app/demo/recording"
	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/cli/answer"
	"github.com/kraftside/kraftside/internal/cli/workload"
	"github.com/kraftside/kraftside/test/harness/podfaults"
	"github.com/kraftside/kraftside/test/harness/sampling"
)

// TestPodProperties checks what must hold for any answer with the pods, at the snapshots of the recordings of a real kubelet:
//   - No claim is false, neither about the present nor about any past minute.
//   - Less input from Kubernetes never yields a false cause, or another certain one.
//   - Unrelated pods change nothing.
//   - A sidecar that ignores the pods leads to the same cause, severity and step.
//   - A sidecar receives no text.
func TestPodProperties(t *testing.T) {
	t.Run("demo", func(t *testing.T) {
		r, err := demo.Open()
		require.NoError(t, err)
		checkPodProperties(t, r, podfaults.Demo, 0)
	})
	t.Run("faults", func(t *testing.T) {
		sampling.Skip(t)
		checkPodProperties(t, readShop(t, "pods"), podfaults.All, 0)
	})
	t.Run("platform", func(t *testing.T) {
		sampling.Skip(t)
		checkPodProperties(t, readShop(t, "platform"), recordedPlatform, 2) // the last snapshot also covers each past minute
	})
}

func checkPodProperties(t *testing.T, r *demo.Recording, cases []podfaults.Case, firstSnapshot int) {
	p, err := demo.New(r, demo.Options{})
	require.NoError(t, err)
	defer func() { assert.NoError(t, p.Close()) }()
	snapshots := recording.Of(p).Snapshots()[firstSnapshot:]
	for i := range snapshots {
		s := &snapshots[i]
		require.NoError(t, recording.Of(p).PlayTo(t.Context(), s.At))
		sidecar, err := demoHandler(p, s)
		require.NoError(t, err)
		recorded := remembering(recordedpods.Server(s))
		full := serveShopWith(t, s, receivingNoText(t, sidecar), recorded)
		noisy := serveShopWith(t, s, sidecar, remembering(recordedpods.Server(withStrangers(t, s, cases))))
		lesser := make(map[string]*recordedShop)
		for name, kubernetes := range withLessInput(s, recorded) {
			lesser[name] = serveShopWith(t, s, sidecar, kubernetes)
		}
		age := time.Duration(s.At-s.FaultAt) * time.Millisecond
		for _, c := range cases {
			t.Run(fmt.Sprint(c.Group, "/", age.Truncate(time.Minute)), func(t *testing.T) {
				plain, want := runJSON[answer.Explanation](t, "explain "+c.Group+" "+full.server), full.explain(t, &c, "")
				checkPodClaims(t, "all input", c.Causes, &plain, want)
				assert.Equal(t, want.Answer, noisy.explain(t, &c, "").Answer, "unrelated pods")
				if want.Workload.NotUsed != "" || workload.Lead(want.Diagnosis) == nil {
					return // less input cannot find a workload or a problem
				}
				// Without events, a container that a probe has restarted is only known to have exited.
				coarser := strings.Replace(c.Causes, "probeFailed", "probeFailed crashed", 1)
				for name, shop := range lesser {
					checkPodClaims(t, name, coarser, &plain, shop.explain(t, &c, ""), want)
				}
				for ago := time.Minute; i == len(snapshots)-1 && ago <= age; ago += time.Minute {
					if cause := full.explain(t, &c, fmt.Sprint("--at ", ago)).Workload.Cause; cause != nil {
						assert.Contains(t, strings.Fields(c.Causes), cause.Cause, "%v ago: %s", ago, cause.Why)
					}
				}
			})
		}
	}
}

func (s *recordedShop) explain(t *testing.T, c *podfaults.Case, flags string) *answer.Explanation {
	words := slices.Concat([]string{"explain", c.Group, "--pods", flags, s.server, "--kubeconfig", s.kubeconfig}, c.Flags)
	o := runLine(strings.Join(words, " ") + " -o json")
	var e answer.Explanation
	require.NoError(t, json.Unmarshal([]byte(o.stdout), &e), o.stderr)
	if o.code != cli.OK {
		require.Equal(t, cli.Incomplete, o.code, o.stderr)
		require.Contains(t, e.Missing[0].Error, "the log of pod")
	}
	if e.Answer != nil { // each server has its own kubeconfig
		e.Answer.Command = strings.Replace(e.Answer.Command, " --kubeconfig "+s.kubeconfig, "", 1)
	}
	return &e
}

// checkPodClaims compares an answer with the true causes in the pods, and with the answers that had other input: none from the pods,
// and optionally all of it.
func checkPodClaims(t *testing.T, input, causes string, plain, got *answer.Explanation, others ...*answer.Explanation) {
	t.Helper()
	if cause := got.Workload.Cause; cause != nil {
		assert.Contains(t, strings.Fields(causes), cause.Cause, "%s: %s", input, cause.Why)
	}
	assert.Equal(t, plain.Answer.State == "critical", got.Answer.State == "critical", "%s: the pods decide no page", input)
	for _, f := range got.Diagnosis.Findings {
		hasPodCause := f.Pods != nil && f.Pods.Cause != ""
		if hasPodCause {
			assert.Contains(t, strings.Fields(causes), f.Pods.Cause, input)
			assert.Contains(t, []string{"application", "applicationOrNetwork", "unknown"}, f.Place, input)
			assert.Equal(t, "likely", f.Confidence, input)
		}
		if f.Differential == nil || !f.Differential.Proven {
			continue
		}
		assert.False(t, hasPodCause, "%s: the pods prove no cause", input)
		for _, other := range others {
			assert.True(t, other.Diagnosis.Problem().Supports(*f.Differential.Cause), "%s: %s", input, f.Summary)
		}
	}
}

// rewritingEvidence passes the fields of each request's body to a function, which may change them.
func rewritingEvidence(t *testing.T, sidecar http.Handler, edit func(map[string]json.RawMessage)) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPost {
			var fields map[string]json.RawMessage
			assert.NoError(t, json.NewDecoder(r.Body).Decode(&fields))
			edit(fields)
			body, err := json.Marshal(fields)
			assert.NoError(t, err)
			r.Body = io.NopCloser(bytes.NewReader(body))
		}
		sidecar.ServeHTTP(w, r)
	})
}

var (
	jsonString = regexp.MustCompile(`("\w+":)?("(?:[^"\\]|\\.)*")(:?)`)
	// typedValue matches a time, a cause, and a member ID, which the sidecar has from Kafka.
	typedValue = regexp.MustCompile(`^("\w+":"\d{4}-[-\dT:.Z+]+"|"cause":"[a-zA-Z]+"|"memberId":".*")$`)
)

func receivingNoText(t *testing.T, sidecar http.Handler) http.Handler {
	return rewritingEvidence(t, sidecar, func(fields map[string]json.RawMessage) {
		for _, match := range jsonString.FindAllStringSubmatch(string(fields["pods"]), -1) {
			if isKey := match[3] != ""; !isKey {
				assert.Regexp(t, typedValue, match[0])
			}
		}
	})
}

// withLessInput returns API servers that each withhold something.
func withLessInput(s *recording.Snapshot, recorded http.Handler) map[string]http.Handler {
	forbidding := func(suffixes ...string) http.Handler {
		return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if slices.ContainsFunc(suffixes, func(suffix string) bool { return strings.HasSuffix(r.URL.Path, suffix) }) {
				http.Error(w, `{"message":"forbidden"}`, http.StatusForbidden)
				return
			}
			recorded.ServeHTTP(w, r)
		})
	}
	editing := func(resource string, edit func([]byte) []byte) http.Handler {
		edited := *s
		edited.Lists = maps.Clone(s.Lists)
		edited.Lists[resource] = edit(s.Lists[resource])
		return remembering(recordedpods.Server(&edited))
	}
	return map[string]http.Handler{
		"no logs":                 forbidding("/log"),
		"only pods and workloads": forbidding("/log", "/events", "/horizontalpodautoscalers"),
		"expired events":          editing("events", func([]byte) []byte { return []byte(`{"items":[]}`) }),
		"lost last states":        editing("pods", func(list []byte) []byte { return bytes.ReplaceAll(list, []byte(`"lastState"`), []byte(`"lost"`)) }),
	}
}

// withStrangers adds a failing pod for each group. It has the group's labels and a similar name, and was stopped when the fault began,
// but belongs to another controller.
func withStrangers(t *testing.T, s *recording.Snapshot, cases []podfaults.Case) *recording.Snapshot {
	const pod = `{"metadata":{"name":%[1]q,"namespace":%[2]q,"uid":%[1]q,"creationTimestamp":%[3]q,"labels":{"app":%[4]q},
		"ownerReferences":[{"kind":"ReplicaSet","name":"export","uid":"export","controller":true}]},
		"spec":{"containers":[{"name":"consumer","image":"export:1"}]},
		"status":{"phase":"Running","podIP":"10.99.0.%[5]d","startTime":%[3]q,"containerStatuses":[{"name":"consumer","restartCount":5,
		"state":{"waiting":{"reason":"CrashLoopBackOff"}},
		"lastState":{"terminated":{"reason":"OOMKilled","exitCode":137,"startedAt":%[3]q,"finishedAt":%[3]q}}}]}}`
	const event = `{"metadata":{"namespace":%[2]q},"involvedObject":{"kind":"Pod","name":%[1]q,"uid":%[1]q},"reason":"Evicted",
		"message":"The node was low on memory.","firstTimestamp":%[3]q,"lastTimestamp":%[3]q}`
	noisy, at := *s, time.UnixMilli(s.FaultAt).UTC().Format(time.RFC3339)
	noisy.Lists = maps.Clone(s.Lists)
	add := func(resource string, items []json.RawMessage) {
		var list struct {
			Items []json.RawMessage `json:"items"`
		}
		require.NoError(t, json.Unmarshal(s.Lists[resource], &list))
		list.Items = append(items, list.Items...)
		text, err := json.Marshal(list)
		require.NoError(t, err)
		noisy.Lists[resource] = text
	}
	var pods, events []json.RawMessage
	for i, c := range cases {
		name := c.Group + "-export-bbbbbbbb-bbbbb"
		pods = append(pods, fmt.Appendf(nil, pod, name, podfaults.Namespace, at, c.Group, i+1))
		events = append(events, fmt.Appendf(nil, event, name, podfaults.Namespace, at))
	}
	add("pods", pods)
	add("events", events)
	return &noisy
}
