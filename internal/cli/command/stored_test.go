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
	"github.com/kraftside/kraftside/internal/answer/convert"
	"github.com/kraftside/kraftside/internal/protocol/wire"
	"github.com/kraftside/kraftside/internal/serve/web"
	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/store"
)

// released is the directory that holds the list of released commits, and each commit's store and responses.
const released = "../../../test/replay/released"

// releasing is the flag that records the responses of a kraftside release. It is separate from -rewrite, because those
// responses must never change.
var releasing = flag.Bool("releasing", false, "record this version's responses; used by ../../../test/replay/released/add in the source tree of a release")

// corrected lists the recorded responses of kraftside releases that were wrong, and may therefore differ now. Each key
// is the difference as TestStored reports it, up to the first colon after the JSON path. Each value is the reason.
var corrected = map[string]string{
	"932d7f5 exports [1].rebalance.durationMs":             onlyTheEnd,
	"932d7f5 GET /v1/rebalances .rebalances[1].durationMs": onlyTheEnd,
	"932d7f5 GET /v1/topics .topics[2].changedAt.offset":   namesAnother,
}

const (
	onlyTheEnd   = "a classic group logs only the end of a rebalance, which was reported as taking no time"
	namesAnother = "the offset pointed to the last record in the batch, which refers to another topic"
)

// TestStored opens each release's store, repeats the queries recorded for that release, and fails if a stored fact is
// missing from the responses. Additions are allowed. The commands must also be able to analyze the store.
func TestStored(t *testing.T) {
	eachReleased(t, func(t *testing.T, commit string) {
		s := openStored(t, unpackStored(t, commit))
		if *releasing {
			writeAnswers(t, commit, s)
			return
		}
		compare(t, commit, s)
		for _, line := range analyses() {
			require.True(t, json.Valid(s.run(line)), line)
		}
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

// writeAnswers records the responses, one per line.
func writeAnswers(t *testing.T, commit string, s *storedSidecar) {
	var lines []string
	for _, question := range questions() {
		lines = append(lines, string(asJSON(t, answered{question, s.ask(question)})))
	}
	require.NoError(t, os.WriteFile(answersOf(commit), []byte("[\n"+strings.Join(lines, ",\n")+"\n]\n"), 0o600))
}

// storedGroups lists the groups in every released store.
var storedGroups = []string{"billing", "crm", "late", "left", "of-4.0", "old", "payments", "shared", "simple", "wordcount"}

// questions returns the queries whose responses are recorded: HTTP requests, and store contents that are otherwise
// visible only through the Admin API or an export.
func questions() []string {
	all := []string{"image", "exports", "GET /v1/status", "GET /v1/rebalances", "GET /v1/changes", "GET /v1/topics"}
	for _, group := range storedGroups {
		all = append(all, "offsets "+group, "GET /v1/groups/"+group)
	}
	return all
}

// analyses returns command lines whose results are computed from a store, and may improve with every release.
func analyses() []string {
	const since = " --since 2020-01-01T00:00:00Z"
	all := []string{
		"status", "groups", "topics", "verify", "explain --all" + since, "history" + since, "whatif --restart-broker 3",
		"whatif --delete-topic orders",
	}
	for _, group := range storedGroups {
		all = append(all, "groups "+group, "explain "+group+since)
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

// ask returns the stored facts in the response to a query, as decoded by encoding/json.
func (s *storedSidecar) ask(question string) (answer any) {
	decode := func(content []byte) any {
		require.NoError(s.t, json.Unmarshal(content, &answer), "%s: %s", question, content)
		return answer
	}
	switch what, rest, _ := strings.Cut(question, " "); what {
	case "image":
		return decode(asJSON(s.t, s.image()))
	case "offsets":
		return decode(asJSON(s.t, s.Offsets(rest)))
	case "exports":
		return storedFacts("", decode(asJSON(s.t, s.exports())))
	default:
		return storedFacts("", decode(s.get(rest)))
	}
}

var (
	// computedFields are the JSON fields that hold conclusions instead of stored facts.
	computedFields = []string{
		"advice", "attention", "clientLibraries", "clientLibraryUnconfirmed", "diagnosis", "episodes", "findings", "framework",
		"health", "recentChanges", "version",
	}
	// multiWordFields are the JSON fields whose values are facts although they contain spaces, such as an ACL.
	multiWordFields = []string{"after", "before", "heldBackBy", "resource"}
)

// storedFacts reduces the value of a JSON field, in place, to what the store determines. It deletes the computed fields,
// and replaces each sentence with a placeholder, so that a sentence may be reworded but not lost.
func storedFacts(field string, value any) any {
	switch value := value.(type) {
	case map[string]any:
		maps.DeleteFunc(value, func(name string, _ any) bool { return slices.Contains(computedFields, name) })
		for name := range value {
			value[name] = storedFacts(name, value[name])
		}
	case []any:
		for i := range value {
			value[i] = storedFacts(field, value[i])
		}
	case string:
		if strings.Contains(value, " ") && !slices.Contains(multiWordFields, field) {
			return "TEXT"
		}
	}
	return value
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
			"rebalance": convert.Rebalance(s.View(), e.Rebalance), "incomplete": e.Incomplete, "completion": e.Completion,
		})
	}
	return all
}

func (s *storedSidecar) get(path string) []byte {
	answer, err := http.Get(s.url + path)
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
// may gain fields, but a list must keep its length.
func lost(path string, was, is any) (differences []string) {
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
