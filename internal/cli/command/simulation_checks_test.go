package command

import (
	"bytes"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/answer/convert"
	"github.com/kraftside/kraftside/internal/cli/answer"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/rebalance"
	"github.com/kraftside/kraftside/topichash"
	"github.com/kraftside/kraftside/web/api"
)

// simChecker checks the results of the simulation run for one seed.
type simChecker struct {
	t    *testing.T
	plan *simPlan
	// settled holds the last settled state of each rebalance that was reported, by simKey.
	settled map[string]api.Rebalance

	mu     sync.Mutex      // HTTP handlers report failures too
	broken map[string]bool // rules that this seed has violated
}

// failf reports a rule violation as a test failure. Only the first violation of each rule is reported.
func (c *simChecker) failf(rule, format string, args ...any) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.broken[rule] {
		c.broken[rule] = true
		c.t.Errorf("rule %q: %s", rule, fmt.Sprintf(format, args...))
	}
}

var (
	// negativeField matches a negative duration in JSON.
	negativeField = regexp.MustCompile(`"(\w+Ms)": ?-\d$`)
	// negativeText matches a negative duration in a sentence or a table.
	negativeText = regexp.MustCompile(`^-\d[\d.,]* ?(ms|s|min|h|d|days?)\b`)
)

// indexNegativeDuration returns the index of the first negative duration in JSON or text, or -1.
func indexNegativeDuration(output []byte) int {
	// Matching only around minus signs is several times faster than searching all of the output.
	for i := 1; i < len(output)-1; i++ {
		if output[i] != '-' || !strings.ContainsRune(` (":`, rune(output[i-1])) {
			continue
		}
		field := negativeField.FindSubmatch(output[max(0, i-40) : i+2])
		// behindMs is the signed difference between two clocks.
		if field != nil && string(field[1]) != "behindMs" || negativeText.Match(output[i:min(len(output), i+30)]) {
			return i
		}
	}
	return -1
}

func TestSimulationFindsNegativeDurations(t *testing.T) {
	for output, negative := range map[string]bool{
		`{"behindMs":-5,"durationMs":-12}`: true, `"idleMs": -1`: true, "took -479 ms": true, "(-1.5 s ago)": true,
		`{"behindMs":-5,"durationMs":12}`: false, "hash -7686 stale": false, "rack-1 s": false,
		`"coordinator":-1`: false,
	} {
		require.Equal(t, negative, indexNegativeDuration([]byte(output)) >= 0, output)
	}
}

// checkOutput checks that an HTTP response or command output contains no negative duration.
func (c *simChecker) checkOutput(query string, output []byte) {
	if i := indexNegativeDuration(output); i >= 0 {
		c.failf("negative duration", "%s: ...%s...", query, output[max(0, i-200):min(len(output), i+60)])
	}
}

// simKey identifies a rebalance by its partition and offset. The other parts of the rebalance ID are not available from
// log files.
func simKey(r *api.Rebalance) string {
	parts := strings.Split(r.ID, "/")
	return strings.Join(parts[len(parts)-2:], "/")
}

// onRebalance checks each state of a rebalance that the pipeline reports.
func (c *simChecker) onRebalance(v *pipeline.View, r *rebalance.Rebalance) {
	if r.Settled {
		c.checkRebalance(convert.Rebalance(v, r))
	}
}

// checkVerdicts checks that no group has the "drift" verdict, which cannot occur in logs written by real brokers.
func (c *simChecker) checkVerdicts(v *pipeline.View) {
	for g := range v.GroupsFrom("") {
		if g.Answer.Verdict == topichash.Drift && !c.plan.skewed {
			c.failf("false drift", "group %s in epoch %d (%d/) has drifted", g.ID, g.Epoch, g.Partition)
		}
	}
}

// checkExplainAll checks the rebalances in the output of explain --all -o json.
func (c *simChecker) checkExplainAll(output []byte) {
	if len(bytes.TrimSpace(output)) == 0 {
		return // the command has reported why, and its exit code was checked
	}
	var all answer.ByCause
	require.NoError(c.t, json.Unmarshal(output, &all))
	for _, change := range all.Changes {
		for _, r := range change.Rebalances {
			c.checkRebalance(r)
		}
	}
	for _, other := range all.Others {
		for _, r := range other.Rebalances {
			c.checkRebalance(r)
		}
	}
}

func (c *simChecker) checkRebalance(r api.Rebalance) {
	c.settled[simKey(&r)] = r
	if !c.plan.skewed {
		c.checkOrder(&r)
	}
	if c.plan.recording.reference != nil {
		c.checkAgainstReference(&r)
	}
}

func describeRebalance(r *api.Rebalance) string {
	return fmt.Sprintf("%s epoch %d (%s)", r.Group, r.Epoch, simKey(r))
}

// checkOrder checks that no cause or trigger was written after its rebalance.
func (c *simChecker) checkOrder(r *api.Rebalance) {
	for _, cause := range r.Causes {
		evidence := cause.Evidence
		if cause.Trigger != nil {
			evidence = slices.Concat(evidence, cause.Trigger.Evidence)
		}
		for _, e := range evidence {
			if e.Timestamp != nil && *e.Timestamp > r.StartedAt {
				c.failf("newer than its rebalance", "%s: %s offset %d is %d ms newer, in %s",
					describeRebalance(r), e.Log, e.Offset, *e.Timestamp-r.StartedAt, asText(cause.Summary))
			}
		}
	}
}

// claimOf returns the facts that a cause asserts, without its wording, confidence or evidence.
func claimOf(c *api.Cause) string {
	text, _ := json.Marshal([]any{c.Kind, c.MemberID, c.Topic, c.Field, c.Partition, c.Before, c.After}) // these types always encode
	return string(text)
}

func triggerOf(c *api.Cause) string {
	if c.Trigger == nil {
		return ""
	}
	text := c.Trigger.Kind
	for _, e := range c.Trigger.Evidence {
		text += fmt.Sprintf(" at offset %d", e.Offset)
	}
	return text
}

func claimsOf(r *api.Rebalance) (list []string) {
	for i := range r.Causes {
		list = append(list,
			strings.TrimSpace(r.Causes[i].Confidence+" "+claimOf(&r.Causes[i])+" "+triggerOf(&r.Causes[i])))
	}
	return list
}

// checkAgainstReference checks that a rebalance asserts nothing that the run with full input contradicts.
func (c *simChecker) checkAgainstReference(r *api.Rebalance) {
	full, ok := c.plan.recording.reference[simKey(r)]
	if !ok {
		c.failf("invented rebalance", "%s is no rebalance with full input: %s", describeRebalance(r), claimsOf(r))
		return
	}
	if r.Hash != nil && r.Hash.Verdict == string(topichash.Drift) && full.Hash.Verdict != string(topichash.Drift) && !c.plan.skewed {
		c.failf("false drift", "%s: the verdict is %s with full input", describeRebalance(r), topichash.Verdict(full.Hash.Verdict))
	}
	for i := range r.Causes {
		cause := &r.Causes[i]
		j := slices.IndexFunc(full.Causes, func(o api.Cause) bool { return claimOf(&o) == claimOf(cause) })
		switch {
		case cause.Confidence != string(rebalance.Certain):
			// Likely causes rest on timestamps. MemberLeft also stands for "left or timed out".
			vague := cause.Kind == string(rebalance.Unknown) ||
				cause.Kind == string(rebalance.MemberLeft) && timedOut(&full, cause)
			if j < 0 && !vague && !c.plan.skewed {
				c.failf("different likely cause", "%s: %s\nwith full input: %s", describeRebalance(r), claimsOf(r),
					claimsOf(&full))
			}
		case j < 0:
			c.failf("different certain cause", "%s: %s\nwith full input: %s", describeRebalance(r), claimsOf(r),
				claimsOf(&full))
		// Only timestamps place a trigger, so a wrong clock can select another record.
		case cause.Trigger != nil && triggerOf(cause) != triggerOf(&full.Causes[j]) && !c.plan.skewed:
			c.failf("different trigger", "%s: %s\nwith full input: %s", describeRebalance(r), claimsOf(r),
				claimsOf(&full))
		}
	}
}

// timedOut reports whether r has a timeout cause for the member that cause refers to.
func timedOut(r *api.Rebalance, cause *api.Cause) bool {
	return slices.ContainsFunc(r.Causes, func(o api.Cause) bool {
		return o.Kind == string(rebalance.MemberTimedOut) && *o.MemberID == *cause.MemberID
	})
}

// checkComplete checks that, with full input, explanations do not depend on ordering, batching or restarts. Without
// this rule, reporting "unknown" for everything would satisfy all the other rules.
func (c *simChecker) checkComplete() {
	if c.plan.reduced || c.plan.skewed {
		return
	}
	for key, full := range c.plan.recording.reference {
		r, found := c.settled[key]
		if !found && full.RecordsMissing && full.PreviousEpoch == 0 {
			continue // in a compacted recording, only a sidecar that was already running has missed these epochs
		}
		if !slices.Equal(claimsOf(&r), claimsOf(&full)) {
			c.failf("depends on order", "%s: %s\nin log order: %s", describeRebalance(&full), claimsOf(&r),
				claimsOf(&full))
		}
	}
}
