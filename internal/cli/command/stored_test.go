package command

import (
	"archive/zip"
	"bytes"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/groups/offsetslog"
	"github.com/kraftside/kraftside/internal/protocol/wire"
	"github.com/kraftside/kraftside/internal/serve/web"
	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/store"
	"github.com/kraftside/kraftside/web/api"
)

// released is the directory that holds the list of released commits, and each commit's store and responses.
const released = "../../../test/replay/released"

// releasing is the flag that records the responses of a kraftside release. It is separate from -rewrite, because those
// responses must never change.
var releasing = flag.Bool("releasing", false, "record this version's responses; used by ../../../test/replay/released/add in the source tree of a release")

const dependsOnClient = "the classic group may use franz-go, which does not rejoin when a topic is deleted, " +
	"so its rebalance is not certain"

// corrected lists the recorded responses of kraftside releases that were wrong, and may therefore differ now. Each key
// is the difference as TestStored reports it, up to the first colon after the JSON path. Each value is the reason.
var corrected = map[string]string{
	"932d7f5 whatif --delete-topic orders .groups[5].bumps.max":                                    shareStateLags,
	"0fa273b whatif --delete-topic orders .groups[5].bumps.max":                                    shareStateLags,
	"0fa273b whatif --delete-topic orders .groups[3].bump":                                         dependsOnClient,
	"0fa273b whatif --delete-topic orders .groups[3].bumps.min":                                    dependsOnClient,
	"932d7f5 exports [1].rebalance.durationMs":                                                     onlyTheEnd,
	"932d7f5 GET /v1/rebalances .rebalances[1].durationMs":                                         onlyTheEnd,
	"932d7f5 explain --all --since 2020-01-01T00:00:00Z .others[1].rebalances[0].durationMs":       onlyTheEnd,
	"932d7f5 history --since 2020-01-01T00:00:00Z .events[13].rebalance.durationMs":                onlyTheEnd,
	"932d7f5 GET /v1/groups/old/rebalances .rebalances[0].durationMs":                              onlyTheEnd,
	"932d7f5 explain old --since 2020-01-01T00:00:00Z .rebalances[0].durationMs":                   onlyTheEnd,
	"932d7f5 history --group old --since 2020-01-01T00:00:00Z .events[0].rebalance.durationMs":     onlyTheEnd,
	`932d7f5 POST /v1/whatif [{"kind":"rack","broker":2,"rack":"rack-7"}] .groups[0].bump`:         leadsAgain,
	`932d7f5 POST /v1/whatif [{"kind":"rack","broker":2,"rack":"rack-7"}] .groups[0].final.after`:  leadsAgain,
	`932d7f5 POST /v1/whatif [{"kind":"rack","broker":2,"rack":"rack-7"}] .groups[0].steps`:        leadsAgain,
	`932d7f5 POST /v1/whatif [{"kind":"rack","broker":2,"rack":"rack-7"}] .groups[3].bump`:         leadsAgain,
	`932d7f5 POST /v1/whatif [{"kind":"rack","broker":2,"rack":"rack-7"}] .groups[3].bumps.max`:    leadsAgain,
	`932d7f5 POST /v1/whatif [{"kind":"rack","broker":2,"rack":"rack-7"}] .groups[3].final.after`:  leadsAgain,
	`932d7f5 POST /v1/whatif [{"kind":"rack","broker":2,"rack":"rack-7"}] .groups[3].steps`:        leadsAgain,
	`932d7f5 POST /v1/whatif [{"kind":"rack","broker":2,"rack":"rack-7"}] .groups[4].bump`:         leadsAgain,
	`932d7f5 POST /v1/whatif [{"kind":"rack","broker":2,"rack":"rack-7"}] .groups[4].bumps.min`:    leadsAgain,
	`932d7f5 POST /v1/whatif [{"kind":"rack","broker":2,"rack":"rack-7"}] .groups[4].final.reason`: leadsAgain,
	`932d7f5 POST /v1/whatif [{"kind":"rack","broker":2,"rack":"rack-7"}] .groups[4].steps`:        leadsAgain,
	`932d7f5 POST /v1/whatif [{"kind":"rack","broker":2,"rack":"rack-7"}] .groups[5].bump`:         leadsAgain,
	`932d7f5 POST /v1/whatif [{"kind":"rack","broker":2,"rack":"rack-7"}] .groups[5].bumps.min`:    leadsAgain,
	`932d7f5 POST /v1/whatif [{"kind":"rack","broker":2,"rack":"rack-7"}] .groups[5].final.reason`: leadsAgain,
	`932d7f5 POST /v1/whatif [{"kind":"rack","broker":2,"rack":"rack-7"}] .groups[5].steps`:        leadsAgain,
	"932d7f5 whatif --delete-topic orders .groups[3].bump":                                         leaderWatches,
	"932d7f5 whatif --delete-topic orders .groups[3].bumps.max":                                    leaderWatches,
	"932d7f5 whatif --delete-topic orders .groups[3].final.reason":                                 leaderWatches,
	"932d7f5 whatif --delete-topic orders .groups[3].steps":                                        leaderWatches,
	"932d7f5 whatif --delete-topic orders .groups[6].bumps.max":                                    applicationEnds,
	"932d7f5 GET /v1/topics .topics[2].changedAt.offset":                                           namesAnother,
	"932d7f5 topics .topics[2].changedAt.offset":                                                   namesAnother,
	"932d7f5 GET /v1/topics/refunds .changedAt.offset":                                             namesAnother,
	"932d7f5 topics refunds .topics[0].changedAt.offset":                                           namesAnother,

	"a5189fc GET /v1/groups/late .diagnosis.findings[0].differential.candidates":                           wereGuesses,
	"a5189fc groups late .groups[0].diagnosis.findings[0].differential.candidates":                         wereGuesses,
	"a5189fc explain late --since 2020-01-01T00:00:00Z .diagnosis.findings[0].differential.candidates":     wereGuesses,
	"a5189fc GET /v1/groups/old .diagnosis.findings[0].differential.candidates":                            wereGuesses,
	"a5189fc groups old .groups[0].diagnosis.findings[0].differential.candidates":                          wereGuesses,
	"a5189fc explain old --since 2020-01-01T00:00:00Z .diagnosis.findings[0].differential.candidates":      wereGuesses,
	"a5189fc GET /v1/groups/payments .diagnosis.findings[0].differential.candidates":                       wereGuesses,
	"a5189fc groups payments .groups[0].diagnosis.findings[0].differential.candidates":                     wereGuesses,
	"a5189fc explain payments --since 2020-01-01T00:00:00Z .diagnosis.findings[0].differential.candidates": wereGuesses,

	`3850fba POST /v1/whatif [{"kind":"rack","broker":2,"rack":"rack-7"}] .safety.checks`: checksMessages,
	"3850fba whatif --restart-broker 3 .safety.checks":                                    checksMessages,
	"3850fba whatif --delete-topic orders .safety.checks":                                 checksPolicy,
}

const (
	checksPolicy    = "a topic whose cleanup.policy is unknown was taken not to be compacted"
	checksMessages  = "a restart was called safe without checking that it loses no messages"
	wereGuesses     = "causes were ruled out by searches that could not have found them, and ordered by hand-set ranks"
	onlyTheEnd      = "a classic group logs only the end of a rebalance, which was reported as taking no time"
	leadsAgain      = "a returning broker regains its preferred leaderships, so it coordinates the stale groups"
	applicationEnds = "a Kafka Streams application stops when its source topic is deleted, which was reported as rebalances"
	namesAnother    = "the offset pointed to the last record in the batch, which refers to another topic"
	leaderWatches   = "a classic group's leader watches its topics and rejoins, so the group rebalances"
	shareStateLags  = "a share group's epoch can be bumped again before the deleted topic's share state is removed"
)

// TestStored opens each release's store, repeats the queries recorded for that release, and fails if anything is
// missing from the responses. Additions are allowed.
func TestStored(t *testing.T) {
	eachReleased(t, func(t *testing.T, commit string) {
		s := openStored(t, unpackStored(t, commit))
		if *releasing {
			writeAnswers(t, commit, s)
			return
		}
		compare(t, commit, s)
	})
}

// eachReleased runs test once for each released commit listed in commits.txt.
func eachReleased(t *testing.T, test func(t *testing.T, commit string)) {
	list, err := os.ReadFile(filepath.Join(released, "commits.txt"))
	require.NoError(t, err)
	for line := range strings.Lines(string(list)) {
		if !strings.HasPrefix(line, "#") {
			t.Run(line[:7], func(t *testing.T) { test(t, line[:7]) })
		}
	}
}

func answersOf(commit string) string {
	return filepath.Join(released, "testdata", commit, "answers.json")
}

func readAnswers(t *testing.T, commit string) []answered {
	content, err := os.ReadFile(answersOf(commit))
	require.NoError(t, err)
	var answers []answered
	require.NoError(t, json.Unmarshal(content, &answers))
	require.NotEmpty(t, answers)
	return answers
}

func compare(t *testing.T, commit string, s *storedSidecar) {
	unused := maps.Clone(corrected)
	for _, was := range readAnswers(t, commit) {
		for _, difference := range lost("", was.Answer, s.ask(was.Question)) {
			path, _, _ := strings.Cut(difference, ":")
			what := commit + " " + was.Question + " " + path
			delete(unused, what)
			if corrected[what] == "" {
				t.Errorf("%s %s %s", commit, was.Question, difference)
			}
		}
	}
	for what := range unused {
		if strings.HasPrefix(what, commit+" ") {
			t.Errorf("remove %q from corrected: the response no longer differs there", what)
		}
	}
}

// answered is a query and its response, as decoded by encoding/json.
type answered struct {
	Question string
	Answer   any
}

func writeAnswers(t *testing.T, commit string, s *storedSidecar) {
	var all []answered
	for _, question := range questions() {
		all = append(all, answered{question, s.ask(question)})
	}
	content, err := json.MarshalIndent(all, "", " ")
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(answersOf(commit), append(content, '\n'), 0o600))
}

// questions returns the queries whose responses are recorded: HTTP requests, command lines, and store contents that are
// otherwise visible only through the Admin API or an export.
func questions() (all []string) {
	const since = " --since 2020-01-01T00:00:00Z"
	all = append(all, "image", "exports", "GET /v1/status", "GET /v1/groups", "GET /v1/rebalances", "GET /v1/changes", "GET /v1/verify",
		"GET /v1/topics", "GET /v1/subscriptions?first=a&last=z", `POST /v1/whatif [{"kind":"rack","broker":2,"rack":"rack-7"}]`,
		"status", "groups", "topics", "verify", "explain --all"+since, "history"+since, "history --topic orders"+since,
		"whatif --restart-broker 3", "whatif --delete-topic orders")
	for _, topic := range []string{"orders", "refunds", "unread", "__consumer_offsets"} {
		all = append(all, "GET /v1/topics/"+topic, "topics "+topic)
	}
	for _, group := range []string{"billing", "crm", "late", "left", "of-4.0", "old", "payments", "shared", "simple", "wordcount"} {
		all = append(all, "offsets "+group, "GET /v1/groups/"+group, "GET /v1/groups/"+group+"/rebalances",
			"groups "+group, "explain "+group+since, "history --group "+group+since)
	}
	return all
}

// storedSidecar serves queries from a store. Its logs end where the store does, and its clock is fixed one minute
// later.
type storedSidecar struct {
	*pipeline.Pipeline
	t   *testing.T
	url string
	now time.Time
}

func openStored(t *testing.T, dir string) *storedSidecar {
	kept, warning, err := store.Open(dir, store.Options{OnMismatch: store.Fail, Now: time.Now()})
	require.NoError(t, err)
	require.Nil(t, warning)
	t.Cleanup(func() { require.NoError(t, kept.Close()) })
	held, id := kept.Durable(), kept.ClusterID()
	s := &storedSidecar{t: t}
	for _, at := range held.Partitions {
		s.now = time.UnixMilli(max(s.now.UnixMilli(), at.SeenAt))
	}
	s.now = s.now.Add(time.Minute)
	s.Pipeline, err = pipeline.New(pipeline.Options{
		NodeID: kafka.NoNode, Scope: pipeline.All, Store: kept, Exports: &pipeline.Exports{SlowAfter: time.Hour},
	})
	require.NoError(t, err)
	s.Tick(s.now)
	s.read(held)
	handler, err := web.New(web.Options{
		View: s.View, Version: "1.2.3", ClusterID: func() string { return id }, MetadataSource: func() string { return "quorum" }, GroupsSource: "kafka",
		Store: func() store.Status { return store.Status{Persisting: true} }, Access: web.Access{AllowAnonymous: true}, Now: func() time.Time { return s.now },
	})
	require.NoError(t, err)
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)
	s.url = server.URL
	return s
}

// unpackStored extracts a copy of the store that a release wrote.
func unpackStored(t *testing.T, commit string) (dir string) {
	dir = t.TempDir()
	z, err := zip.OpenReader(filepath.Join(released, "testdata", commit, "store.zip"))
	require.NoError(t, err)
	defer z.Close()
	require.NoError(t, os.CopyFS(dir, z))
	return dir
}

// read marks both logs as caught up.
func (s *storedSidecar) read(held store.Offsets) {
	end := held.Metadata.Offset + 1
	require.NoError(s.t, s.MetadataSink().Progress(metadatalog.Progress{
		Delivered: metadatalog.Position{Offset: end, Epoch: held.Metadata.Epoch}, Leader: 3000, LeaderEpoch: held.Metadata.Epoch, HighWatermark: end,
	}))
	require.NoError(s.t, s.GroupsSink().Assigned(offsetslog.Assignment{Known: true, Partitions: slices.Sorted(maps.Keys(held.Partitions))}))
	for number, at := range held.Partitions {
		require.NoError(s.t, s.GroupsSink().Progress(offsetslog.Progress{Partition: number, Next: at.Next, End: at.Next}))
	}
}

// ask returns the response to a query, as decoded by encoding/json.
func (s *storedSidecar) ask(question string) (answer any) {
	what, rest, _ := strings.Cut(question, " ")
	var content []byte
	switch what {
	case "image":
		content = asJSON(s.t, s.image())
	case "exports":
		content = asJSON(s.t, s.exports())
	case "offsets":
		content = asJSON(s.t, s.Offsets(rest))
	case http.MethodGet, http.MethodPost:
		content = s.request(what, rest)
	default:
		content = s.run(question)
	}
	require.NoError(s.t, json.Unmarshal(content, &answer), "%s: %s", question, content)
	return answer
}

func asJSON(t *testing.T, v any) []byte {
	content, err := json.Marshal(v)
	require.NoError(t, err)
	return content
}

// image returns the records that make up the metadata image, including secrets.
func (s *storedSidecar) image() (records []map[string]json.RawMessage) {
	text := string(s.View().Image.AppendText(nil, wire.ShowSecrets))
	_, lines, _ := strings.Cut(text, "\n")
	for line := range strings.Lines(lines) {
		words := strings.SplitN(line, " ", 3)
		records = append(records, map[string]json.RawMessage{words[0]: json.RawMessage(words[2])})
	}
	return records
}

// exports returns the rebalances waiting to be exported.
func (s *storedSidecar) exports() (all []any) {
	for _, e := range s.Pending(100) {
		all = append(all, map[string]any{
			"rebalance": api.NewRebalance(s.View(), e.Rebalance), "incomplete": e.Incomplete, "completion": e.Completion,
		})
	}
	return all
}

func (s *storedSidecar) request(method, line string) []byte {
	path, body, _ := strings.Cut(line, " ")
	r, err := http.NewRequest(method, s.url+path, strings.NewReader(body))
	require.NoError(s.t, err)
	answer, err := http.DefaultClient.Do(r)
	require.NoError(s.t, err)
	defer answer.Body.Close()
	content, err := io.ReadAll(answer.Body)
	require.NoError(s.t, err)
	return content
}

func (s *storedSidecar) run(line string) []byte {
	var out, failed bytes.Buffer
	run(append(strings.Fields(line), "--server", s.url, "-o", "json"), &display.Output{
		Out: &out, Err: &failed, Clock: humanize.Clock{Now: s.now}, Now: func() time.Time { return s.now },
	})
	require.NotEmpty(s.t, out.Bytes(), "%s: %s", line, failed.String())
	return out.Bytes()
}

// lost lists the values under path that were present in a released response but are now missing or different. An object
// may gain fields, but a list must keep its length. Human-readable text only has to be present.
func lost(path string, was, is any) (differences []string) {
	if isProse(path, was) && isProse(path, is) && reflect.TypeOf(was) == reflect.TypeOf(is) {
		return nil
	}
	switch was := was.(type) {
	case map[string]any:
		is, _ := is.(map[string]any)
		for _, name := range slices.Sorted(maps.Keys(was)) {
			if value, there := is[name]; there {
				differences = append(differences, lost(path+"."+name, was[name], value)...)
			} else {
				differences = append(differences, fmt.Sprintf("%s.%s: was %s, is gone", path, name, asText(was[name])))
			}
		}
		return differences
	case []any:
		if is, ok := is.([]any); ok && len(is) == len(was) {
			for i := range was {
				differences = append(differences, lost(fmt.Sprintf("%s[%d]", path, i), was[i], is[i])...)
			}
			return differences
		}
	}
	if !reflect.DeepEqual(was, is) {
		return []string{fmt.Sprintf("%s: was %s, is %s", path, asText(was), asText(is))}
	}
	return nil
}

func asText(v any) string {
	text, _ := json.Marshal(v) // it was read from JSON
	return fmt.Sprintf("%.200s", text)
}
