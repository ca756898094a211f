//go:build unix

package scenarios

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/kraftside/kraftside/test/harness/await"
	"github.com/kraftside/kraftside/web/api"
)

// trial tests a remedy on real Kafka: it reproduces a problem, waits until a live sidecar prints the remedy, follows it, and
// checks the result.
type trial struct {
	name string // the group ID, or its prefix
	// remedies lists the terms whose remedy is followed: the kind of a finding, cause/NAME, advice/KIND or rebalance/KIND.
	remedies string
	client   string
	// action says what the trial does, for the manual.
	action string
	// coordinator is as in fault.
	coordinator []int32
	play        func(*patient)
}

// patient is the group of one trial.
type patient struct {
	*cell
	sidecar string // its base URL
}

const (
	// habitTime is how long a workload runs before its fault, so that kraftside knows its commit interval.
	habitTime = 100 * time.Second
	// relapseTime is how long a group must stay healthy after a remedy.
	relapseTime = 30 * time.Second
	askInterval = 3 * time.Second
)

func (p *patient) get(path string, into any) error {
	time.Sleep(askInterval)
	resp, err := http.Get(p.sidecar + path)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return errors.New(resp.Status)
	}
	return json.NewDecoder(resp.Body).Decode(into)
}

func (p *patient) findings() ([]api.Finding, error) {
	var g api.Group
	if err := p.get("/v1/groups/"+url.PathEscape(p.group), &g); err != nil {
		return nil, err
	}
	return g.Diagnosis.Findings, nil
}

func termsOf(f *api.Finding) []string {
	if f.Differential != nil && f.Differential.Cause != nil {
		return []string{f.Kind, "cause/" + *f.Differential.Cause}
	}
	terms := []string{f.Kind}
	if f.Differential != nil {
		terms = append(terms, because(f.Differential.Suspects...)...)
	}
	return terms
}

// printed holds the evidence and the remedy that kraftside printed.
type printed struct {
	*patient
	evidence, remedy string
}

// told waits until kraftside prints the remedy of a term, with the phrases that the trial is about to follow. A finding has only a
// check until the causes that its fix would harm are ruled out.
func (p *patient) told(term string, phrases ...string) (found printed) {
	kind, isAdvice := strings.CutPrefix(term, "advice/")
	await.Until(p.t, "kraftside prints "+term, func() error {
		var seen []string
		if isAdvice {
			var advice struct {
				Groups [1]struct{ Remedies []api.Remedy }
			}
			err := p.get("/v1/advice?group="+url.QueryEscape(p.group), &advice)
			for _, r := range advice.Groups[0].Remedies {
				if seen = append(seen, r.Kind); r.Kind == kind {
					found = printed{p, r.Evidence, r.Do + " " + r.Price}
					return nil
				}
			}
			return errors.Join(err, fmt.Errorf("it advises %v", seen))
		}
		all, err := p.findings()
		for _, f := range all {
			d := f.Differential
			isCheck := d != nil && (d.Cause == nil || len(d.Candidates) > 0 && f.FullRemedy() == d.Candidates[0].Confirm)
			lacksPhrase := slices.ContainsFunc(phrases, func(phrase string) bool { return !strings.Contains(f.FullRemedy(), phrase) })
			hasFix := f.FullRemedy() != "" && (!isCheck || !lacksPhrase)
			seen = append(seen, f.Summary, f.PlaceEvidence, f.FullRemedy())
			if slices.Contains(termsOf(&f), term) && hasFix {
				found = printed{p, f.Summary + ". " + f.Evidence, f.FullRemedy()}
				return nil
			}
		}
		return errors.Join(err, fmt.Errorf("it finds %q", seen))
	})
	p.t.Logf("%s: %s FIX: %s", term, found.evidence, found.remedy)
	for _, phrase := range phrases {
		require.Contains(p.t, found.remedy, phrase)
	}
	return found
}

// match returns the first group of a regular expression in the remedy or, failing that, in the evidence.
func (r printed) match(expression string) string {
	found := regexp.MustCompile(expression).FindStringSubmatch(r.remedy + " " + r.evidence)
	require.NotNil(r.t, found, "%s has no match in: %s", expression, r.remedy)
	return found[1]
}

// above returns the shortest whole number of seconds, in milliseconds, that exceeds the duration after a phrase.
func (r printed) above(phrase string) int {
	d, err := time.ParseDuration(strings.NewReplacer(" min", "m", " ", "").Replace(r.match(phrase + ` (\d+ min(?: \d+ s)?|\d+ s)`)))
	r.must(err)
	return int((d + time.Second).Milliseconds())
}

func (r printed) number(expression string) int {
	n, err := strconv.Atoi(r.match(expression))
	r.must(err)
	return n
}

var toolClasses = map[string]string{
	"kafka-acls.sh": "AclCommand", "kafka-consumer-groups.sh": "consumer.group.ConsumerGroupCommand",
	"kafka-streams-application-reset.sh": "StreamsResetter", "kafka-configs.sh": "ConfigCommand",
	"kafka-reassign-partitions.sh": "reassign.ReassignPartitionsCommand", "kafka-transactions.sh": "TransactionsCommand",
}

// runCommand runs the command line in the remedy as it is printed, with only the bootstrap servers added.
func (r printed) runCommand() {
	words := strings.Fields(r.match(`(kafka-[a-z-]+\.sh(?: --[a-z-]+(?: [^-\s](?:\S*[^\s.,])?)?)+)`))
	if slices.Contains(words, "--remove") {
		words = append(words, "--force") // in place of answering the prompt
	}
	r.runTool(words...)
}

func (p *patient) runTool(words ...string) (output string) {
	p.together("tools", func() { p.tools = (&reproduction{testCluster: p.testCluster, t: p.batch}).start("Tools", "tools") })
	output, err := p.tools.Ask(slices.Concat([]string{toolClasses[words[0]], "--bootstrap-server", p.Bootstrap()[0]}, words[1:])...)
	p.must(err)
	require.NotContains(p.t, output, "Error", words)
	return output
}

// cured checks that the group commits all messages that are now in the given topics, and that it then stays without a problem.
// past lists the findings that describe the past, and therefore remain.
func (p *patient) cured(topics []string, past ...string) {
	if len(topics) > 0 {
		p.awaitCaughtUp(topics...)
	}
	var healthySince time.Time
	await.Until(p.t, "the group has no problem", func() error {
		all, err := p.findings()
		for _, f := range all {
			if f.Severity != "info" && !slices.Contains(past, f.Kind) {
				err = errors.Join(err, errors.New(f.Summary))
			}
		}
		if err != nil || healthySince.IsZero() {
			healthySince = time.Now()
		}
		if err == nil && time.Since(healthySince) < relapseTime {
			err = errors.New("it has not been healthy for long enough")
		}
		return err
	})
}

// gone checks that kraftside no longer reports a kind of finding.
func (p *patient) gone(kind string) {
	await.Until(p.t, kind+" has ended", func() error {
		all, err := p.findings()
		if slices.ContainsFunc(all, func(f api.Finding) bool { return f.Kind == kind }) {
			return errors.New("it is still reported")
		}
		return err
	})
}

// awaitCaughtUp waits until the group has committed the messages that are now in the given topics.
func (s *reproduction) awaitCaughtUp(topics ...string) {
	var ends kadm.ListedOffsets
	await.Until(s.t, "the log end offsets are listed", func() (err error) {
		ends, err = s.Admin().ListEndOffsets(s.t.Context(), topics...)
		return errors.Join(err, ends.Error())
	})
	s.awaitCommitted(ends)
}

// storedEpoch returns the group's epoch or generation from the sidecar, because DescribeGroups does not report a generation.
func (p *patient) storedEpoch() int32 {
	var g api.Group
	p.must(p.get("/v1/groups/"+url.PathEscape(p.group), &g))
	require.Positive(p.t, g.Epoch)
	return g.Epoch
}

// staysInEpoch checks that a disturbance causes no rebalance.
func (p *patient) staysInEpoch(members int, disturb func()) {
	p.settle(members)
	before := p.storedEpoch()
	disturb()
	time.Sleep(10 * time.Second)
	p.settle(members)
	require.Equal(p.t, before, p.storedEpoch(), "the group has rebalanced")
}

// shrinksWithin checks that the group has settled with the given number of members soon after stop is called.
func (p *patient) shrinksWithin(limit time.Duration, members int, stop func()) {
	began := time.Now()
	stop()
	p.settle(members)
	require.Less(p.t, time.Since(began), limit)
}

func list(topics ...string) []string { return topics }
