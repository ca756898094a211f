//go:build e2e && unix

package access

import (
	"cmp"
	"flag"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftside/kraftside/test/harness/kafkatools"
	"github.com/kraftside/kraftside/test/harness/realkafka"
	"github.com/kraftside/kraftside/test/harness/testbed"
	"github.com/kraftside/kraftside/web/api"
)

var omit = flag.String("omit", "", "comma-separated `names` of cases that TestWrites omits; later faults then begin earlier")

const (
	// warmUp is the steady traffic before the first fault.
	warmUp = 8 * time.Minute
	// lastFaultLasts covers 3 minutes to the finding and the default notify.for.
	lastFaultLasts = 5 * time.Minute
	// recoveryLimit is the time after the repairs in which findings must end and alerts resolve.
	recoveryLimit = 6 * time.Minute
)

// writeTrial is one run of TestWrites.
type writeTrial struct {
	*world
	cases     []writeCase
	libraries map[string]library
	observers []*observer
	// began holds the time of each case's first step after the warm-up.
	began map[string]time.Time
}

// TestWrites breaks the producers of three client libraries in several ways on one cluster, and watches at every access level. It then
// runs the printed repair commands. What each observer reported is kept in bin/writes.
func TestWrites(t *testing.T) {
	w := startWriteTrial(t)
	w.injectFaults(t)
	w.watch(t, time.Now().Add(lastFaultLasts), nil)
	for _, o := range w.observers {
		o.show(t, "status", "topics", "incidents", "explain ledger")
		for _, c := range w.cases {
			o.show(t, "explain --topic "+c.name+"-java")
		}
	}
	w.checkAnswers(t)

	w.repair(t)
	repairedAt := time.Now()
	w.watch(t, repairedAt.Add(recoveryLimit), func() bool { return len(w.remainingProblems()) == 0 })
	t.Logf("%s after the repairs", time.Since(repairedAt).Round(time.Second))
	assert.Empty(t, w.remainingProblems())
	for _, o := range w.observers {
		o.show(t, "status", "incidents")
		w.checkTotals(t, o)
	}
}

func startWriteTrial(t *testing.T) *writeTrial {
	logDir := testbed.ResultDir(t, "writes")
	w := &writeTrial{began: make(map[string]time.Time)}
	w.cases = slices.DeleteFunc(slices.Clone(writeCases), func(c writeCase) bool { return strings.Contains(*omit, c.name) })
	w.world = newWorld(t, realkafka.Config{Controllers: 1, Brokers: 2, Properties: map[string]string{
		"metadata.log.max.record.bytes.between.snapshots": "20971520", // Kafka's default
		"replica.lag.time.max.ms":                         "30000",    // Kafka's default
		"broker.session.timeout.ms":                       "30000",
		"log.index.size.max.bytes":                        "1048576",
	}})
	w.libraries = w.startLibraries(t, logDir)
	for _, c := range w.cases {
		w.createTopics(t, &c)
	}
	for _, c := range w.cases {
		w.apply(t, &c, send(c.load))
		if c.group != "" {
			w.consume(t, &c)
		}
	}
	for _, name := range append([]string{sidecars}, levels...) {
		w.observers = append(w.observers, w.startObserver(t, name, logDir))
	}
	return w
}

func (c *writeCase) topics() (names []string) {
	for _, library := range libraryNames {
		names = append(names, c.name+"-"+library)
	}
	return names
}

// createTopics creates a case's topics, each with a user who may write to it.
func (w *writeTrial) createTopics(t *testing.T, c *writeCase) {
	for _, topic := range c.topics() {
		_, err := w.Admin().CreateTopic(t.Context(), 4, 2, c.configs, topic)
		require.NoError(t, err)
		user := kadm.UpsertSCRAM{User: topic, Mechanism: kadm.ScramSha256, Iterations: 4096, Password: "secret"}
		results, err := w.Admin().AlterUserSCRAMs(t.Context(), nil, []kadm.UpsertSCRAM{user})
		require.NoError(t, err)
		require.NoError(t, results.Error())
		w.Grant(t, testbed.Allow(topic, kadm.OpWrite, kadm.OpDescribe).Topics(topic))
	}
}

func (w *writeTrial) consume(t *testing.T, c *writeCase) {
	client, err := kgo.NewClient(kgo.SeedBrokers(w.Bootstrap()...), kgo.ConsumerGroup(c.group), kgo.ConsumeTopics(c.topics()...),
		kgo.FetchMinBytes(1<<20), kgo.FetchMaxWait(time.Second))
	require.NoError(t, err)
	t.Cleanup(client.Close)
	go func() {
		for t.Context().Err() == nil {
			client.PollFetches(t.Context())
		}
	}()
}

func (w *writeTrial) apply(t *testing.T, c *writeCase, do action) {
	for _, library := range libraryNames {
		do(t, w.world, w.libraries[library], c.name+"-"+library)
	}
}

// injectFaults runs the steps of all cases in order of time. It skips the time that omitted cases would leave unused.
func (w *writeTrial) injectFaults(t *testing.T) {
	type caseStep struct {
		step
		c *writeCase
	}
	var steps []caseStep
	for i, c := range w.cases {
		for _, s := range c.steps {
			steps = append(steps, caseStep{s, &w.cases[i]})
		}
	}
	slices.SortStableFunc(steps, func(a, b caseStep) int { return cmp.Compare(a.at, b.at) })
	due, previous := time.Now().Add(warmUp), time.Duration(0)
	for _, s := range steps {
		if s.at >= 0 {
			due = due.Add(min(s.at-previous, stagger))
			previous = s.at
			w.watch(t, due, nil)
			w.began[s.c.name] = cmp.Or(w.began[s.c.name], time.Now())
		}
		t.Logf("%s %s: %s", time.Now().UTC().Format(time.TimeOnly), s.c.name, s.c.description)
		w.apply(t, s.c, s.do)
	}
}

// watch polls the observers until the deadline, or until done returns true.
func (w *writeTrial) watch(t *testing.T, deadline time.Time, done func() bool) {
	for time.Now().Before(deadline) && (done == nil || !done()) {
		for _, o := range w.observers {
			o.poll(t)
		}
		<-time.After(min(5*time.Second, time.Until(deadline)))
	}
}

// checkAnswers compares each observer's reports with the expected answers, and logs them as a table.
func (w *writeTrial) checkAnswers(t *testing.T) {
	var table strings.Builder
	for _, c := range w.cases {
		fmt.Fprintf(&table, "\n| %s |", c.description)
		for _, o := range w.observers {
			fmt.Fprintf(&table, " %s |", w.checkAnswer(t, &c, o))
		}
	}
	t.Logf("\n| case | %s | %s |%s", sidecars, strings.Join(levels, " | "), &table)
}

func (o *observer) expects(c *writeCase) answer {
	if o.name == offsetsTopic || o.name == polling {
		return c.wantPolling
	}
	return c.want
}

func (w *writeTrial) checkAnswer(t *testing.T, c *writeCase, o *observer) (cell string) {
	want, label := o.expects(c), c.description+" at "+o.name
	pages := o.received("firing", c.name+"-")
	assert.Equal(t, want.pages, len(pages), "pages: %s", label)
	seen := slices.DeleteFunc(slices.Clone(o.sightings), func(s sighting) bool { return !concerns(s.Finding, c) })
	if len(seen) == 0 {
		assert.Empty(t, want.kind, "no finding: %s", label)
		return "none"
	}
	last := seen[len(seen)-1].Finding
	if i := slices.IndexFunc(o.current, func(f api.Finding) bool { return concerns(f, c) }); i >= 0 {
		last = o.current[i]
	} else {
		assert.Fail(t, "the finding ended before the repair", label)
	}
	assert.Equal(t, want.kind+" "+want.severity, last.Kind+" "+last.Severity, label)
	assert.Regexp(t, want.cause, text(last), label)
	delay := seen[0].at.Sub(w.began[c.name]).Round(time.Second)
	assert.Positive(t, delay, label)
	if want.within > 0 {
		assert.LessOrEqual(t, delay, want.within, label)
	}
	cell = fmt.Sprintf("%s, %s, %s, after %s", last.Kind, last.Severity, cause(last), delay)
	for _, p := range pages {
		cell += fmt.Sprintf(", page after %s", p.at.Sub(w.began[c.name]).Round(time.Second))
	}
	return cell
}

// repair fixes the applications, and runs the commands that the sidecars print for the other topics.
func (w *writeTrial) repair(t *testing.T) {
	shell := kafkatools.Start(t, w.Version(), w.Bootstrap()[0])
	var commands []string
	for _, c := range w.cases {
		switch {
		case c.undo != nil:
			w.apply(t, &c, c.undo)
		case c.want.kind != "" && !c.isPermanent:
			commands = append(commands, w.observers[0].printedCommands(t, &c)...)
		}
	}
	t.Logf("%s repairing", time.Now().UTC().Format(time.TimeOnly))
	for _, command := range slices.Compact(commands) {
		_, err := shell.Try(t, command)
		assert.NoError(t, err)
	}
}

// printedCommands returns the command that `explain --topic` prints for each of a case's topics that has a problem. A quota need not
// slow every producer, because a broker limits each delay, and so lets large requests exceed the quota.
func (o *observer) printedCommands(t *testing.T, c *writeCase) (commands []string) {
	for _, topic := range c.topics() {
		out, err := o.Text(t, "explain", "--topic", topic)
		require.NoError(t, err)
		if strings.HasPrefix(out, "NO PROBLEM SEEN") || strings.HasPrefix(out, "INFO") {
			continue
		}
		_, rest, found := strings.Cut(strings.ReplaceAll(out, "\\\n", ""), "kafka-")
		if assert.True(t, found, "no command for %s:\n%s", topic, out) {
			line, _, _ := strings.Cut(rest, "\n")
			commands = append(commands, "kafka-"+line)
		}
	}
	assert.NotEmpty(t, commands, c.description)
	return commands
}

// remainingProblems lists the findings and the unresolved alerts, except the findings about retired topics.
func (w *writeTrial) remainingProblems() (problems []string) {
	for _, o := range w.observers {
		for _, f := range o.current {
			if !slices.ContainsFunc(w.cases, func(c writeCase) bool { return c.isPermanent && concerns(f, &c) }) {
				problems = append(problems, o.name+": "+f.Summary)
			}
		}
		if len(o.received("resolved", "")) < len(o.received("firing", "")) {
			problems = append(problems, o.name+": an alert is still firing")
		}
	}
	return problems
}

// checkTotals checks that no other page was sent, that each alert resolved once, and that the controls never had a finding.
func (w *writeTrial) checkTotals(t *testing.T, o *observer) {
	want := 0
	for _, c := range w.cases {
		want += o.expects(&c).pages
		for _, s := range o.sightings {
			assert.False(t, c.want.kind == "" && concerns(s.Finding, &c), "%s: %s", o.name, s.Summary)
		}
	}
	ids := func(status string) (list []string) {
		for _, p := range o.received(status, "") {
			list = append(list, p.ID)
		}
		return list
	}
	t.Logf("%s: %d pages, %d resolutions", o.name, len(ids("firing")), len(ids("resolved")))
	assert.Len(t, ids("firing"), want, o.name)
	assert.ElementsMatch(t, ids("firing"), ids("resolved"), o.name)
}
