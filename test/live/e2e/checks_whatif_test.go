//go:build unix

package e2e

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/whatif"
	"github.com/kraftside/kraftside/web/api"
)

// predict posts a plan, which is a JSON list of changes. It returns the predictions by group, or the reason that the
// sidecar rejected the plan.
func predict(t testing.TB, address string, plan []byte) (predicted map[string]api.Prediction, refusal string) {
	resp, err := http.Post("http://"+address+"/v1/whatif?limit=1000", "application/json", bytes.NewReader(plan))
	require.NoError(t, err)
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	require.NoError(t, err)
	if resp.StatusCode == http.StatusBadRequest || resp.StatusCode == http.StatusNotFound {
		return nil, string(body)
	}
	require.Equal(t, http.StatusOK, resp.StatusCode, "%s: %s", plan, body)
	var answer api.Whatif[api.Prediction]
	require.NoError(t, json.Unmarshal(body, &answer))
	require.Empty(t, answer.Missing)
	predicted = map[string]api.Prediction{}
	for _, p := range answer.Groups {
		predicted[p.Group] = p
	}
	return predicted, ""
}

// bumpsOnceCheck asserts that a plan is predicted to bump the epoch of each listed group exactly once, and to affect no
// other group.
type bumpsOnceCheck struct {
	Plan   json.RawMessage
	Groups []string
}

func (c *bumpsOnceCheck) verify(t testing.TB, s *subject) error {
	predicted, refusal := predict(t, s.address, c.Plan)
	notOnce := func(id string) bool { return predicted[id].Bumps != api.Bumps{Min: 1, Max: 1} }
	if refusal != "" || len(predicted) != len(c.Groups) || slices.ContainsFunc(c.Groups, notOnce) {
		return fmt.Errorf("%s should bump %v once: %s%s", c.Plan, c.Groups, refusal, encode(t, predicted))
	}
	return nil
}

// refusalCheck asserts that a plan is rejected with a message that contains the expected reason.
type refusalCheck struct {
	Plan   json.RawMessage
	Reason string
}

func (c *refusalCheck) verify(t testing.TB, s *subject) error {
	if _, refusal := predict(t, s.address, c.Plan); !strings.Contains(refusal, c.Reason) {
		return fmt.Errorf("%s should be refused because %s, got %q", c.Plan, c.Reason, refusal)
	}
	return nil
}

// planCheck compares a prediction with what Kafka did when the plan was applied. Its checkpoint is taken before the
// plan is applied.
type planCheck struct {
	Plan    json.RawMessage
	Refused bool `json:",omitempty"`
	// Outcomes omits the groups whose outcome is the zero value.
	Outcomes map[string]outcome `json:",omitempty"`
}

func (c *planCheck) verify(t testing.TB, s *subject) (err error) {
	predicted, refusal := predict(t, s.address, c.Plan)
	if c.Refused != (refusal != "") {
		return fmt.Errorf("%s: refused by Kafka: %t, by whatif: %q", c.Plan, c.Refused, refusal)
	}
	ids := slices.AppendSeq(slices.Collect(maps.Keys(predicted)), maps.Keys(c.Outcomes))
	for _, id := range slices.Compact(slices.Sorted(slices.Values(ids))) {
		if m := c.Outcomes[id].compare(predicted[id]); m != nil {
			err = errors.Join(err, fmt.Errorf("%s: group %s: %s: %s\n%s", c.Plan, id, m.kind, m.what, encode(t, predicted[id])))
		}
	}
	return err
}

// outcome records the actual effect of a plan on one group.
type outcome struct {
	Rebalances int      `json:",omitempty"`
	Hash       int64    `json:",omitempty"` // stored by the last rebalance
	Classic    bool     `json:",omitempty"` // set only together with Moved
	Moved      []string `json:",omitempty"` // as listed by owners.moved
	// App is set for a Kafka Streams application, and Crashed if that application stopped with an exception.
	App     bool `json:",omitempty"`
	Crashed bool `json:",omitempty"`
}

// compare returns how a prediction differs from the outcome, or nil if it was right.
func (o outcome) compare(p api.Prediction) *mismatch {
	n := o.Rebalances
	count := fmt.Sprintf("it rebalanced %d times", n)
	switch {
	case o.App && o.Crashed != p.Ends:
		return &mismatch{otherEnd, fmt.Sprintf("the application crashed: %t", o.Crashed)}
	case o.Crashed:
		return nil // the number of retries before the crash is up to the application
	case n > 0 && (p.Bumps.Max == 0 || p.Bump == string(whatif.AtNextEvent)):
		return &mismatch{missedGroup, count}
	case n == 0 && p.Bump == string(whatif.Certain):
		return &mismatch{falseCertain, count}
	case n < p.Bumps.Min || n > p.Bumps.Max:
		return &mismatch{outsideRange, count}
	case o.hasOtherHash(p):
		return &mismatch{otherHash, "it ends with another hash"}
	case n > 0 && p.Moves != nil:
		if what := wrongMoves(o.Classic, p.Moves, o.Moved); what != "" {
			return &mismatch{otherMoves, what}
		}
	}
	return nil
}

// hasOtherHash reports whether the last rebalance stored a different hash than was predicted.
func (o outcome) hasOtherHash(p api.Prediction) bool {
	return o.Rebalances > 0 && p.Final.After != nil && int64(*p.Final.After) != o.Hash
}

// mismatch describes the part of a prediction that was wrong.
type mismatch struct{ kind, what string }

// The kinds of mismatches.
const (
	missedGroup    = "missed group"
	falseCertain   = "false certain"
	outsideRange   = "count outside its range"
	refusalDiffers = "refusal that differs"
	otherEnd       = "end of an application"
	otherHash      = "other hash"
	otherMoves     = "other moves"
)
