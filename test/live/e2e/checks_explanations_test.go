//go:build unix

package e2e

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/answer/convert"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/web/api"
)

// explanationsCheck verifies all explanations of some groups against the logs: the evidence is in the logs, and
// copies of the logs give the same explanations as the sidecar.
type explanationsCheck struct {
	Groups []string
	// History also asserts that each metadata cause is in the change history, and that the copies give the same history.
	History bool `json:",omitempty"`
}

func (c *explanationsCheck) verify(t testing.TB, s *subject) error {
	live := map[string][]api.Rebalance{}
	for _, id := range c.Groups {
		live[id] = rebalances(t, s.address, id)
	}
	dirs := s.copyLogs(t)
	err := errors.Join(verifyEvidence(t, s.view(), dirs, live), verifySameFromFiles(t, s.view(), dirs, live))
	if c.History {
		err = errors.Join(err, verifyHistory(t, s.address, dirs, live))
	}
	return err
}

func verifySameFromFiles(t testing.TB, v *pipeline.View, dirs logDirs, live map[string][]api.Rebalance) error {
	for id, list := range live {
		var got struct{ Rebalances []api.Rebalance }
		if err := build(t).decode(t, &got, append([]string{"explain", id, "--last", "100"}, dirs.flags()...)...); err != nil {
			return err
		}
		slices.Reverse(got.Rebalances)
		if want, got := encode(t, asLogged(v, id, list)), encode(t, got.Rebalances); want != got {
			return fmt.Errorf("group %s, from the sidecar:\n%s\nfrom the files:\n%s", id, want, got)
		}
	}
	return nil
}

// asLogged returns a group's rebalances without the facts that no log contains: the start time of a classic rebalance,
// and the effect on consumer lag.
func asLogged(v *pipeline.View, group string, list []api.Rebalance) []api.Rebalance {
	list = slices.Clone(list)
	for _, kept := range v.Rebalances(group) {
		if i := slices.IndexFunc(list, func(r api.Rebalance) bool { return r.ID == kept.ID.String() }); i >= 0 {
			r := *kept
			r.SeenAt, r.Recovery = 0, nil
			logged := convert.Rebalance(v, &r)
			list[i].DurationMs, list[i].DurationPartial = logged.DurationMs, logged.DurationPartial
			list[i].Cost, list[i].Pauses = logged.Cost, logged.Pauses
		}
	}
	return list
}

// allChanges returns all metadata changes from the source that the flags select.
func allChanges(t testing.TB, flags ...string) (all []api.Change, err error) {
	var history struct {
		Events []struct{ Change *api.Change }
	}
	err = build(t).decode(t, &history, append([]string{"history", "--since", "2020-01-01"}, flags...)...)
	for _, e := range history.Events {
		if e.Change != nil {
			all = append(all, *e.Change)
		}
	}
	return all, err
}

func verifyHistory(t testing.TB, address string, dirs logDirs, live map[string][]api.Rebalance) error {
	want, err := allChanges(t, "--server", address)
	got, filesErr := allChanges(t, dirs.flags()...)
	if err := errors.Join(err, filesErr); err != nil {
		return err
	}
	if want, got := encode(t, want), encode(t, got); want != got {
		return fmt.Errorf("changes from the sidecar:\n%s\nfrom the files:\n%s", want, got)
	}
	causes := 0
	for _, list := range live {
		for _, r := range list {
			for _, c := range r.Causes {
				if c.Kind != "metadata" {
					continue
				}
				if causes++; !isInHistory(want, &c, &r) {
					return fmt.Errorf("no change triggered this rebalance:\n%s", encode(t, r))
				}
			}
		}
	}
	require.Positive(t, causes)
	return nil
}

// isInHistory reports whether some metadata change in changes includes an evidence record of cause c, and lists r as a
// rebalance that it caused.
func isInHistory(changes []api.Change, c *api.Cause, r *api.Rebalance) bool {
	return slices.ContainsFunc(changes, func(change api.Change) bool {
		return slices.ContainsFunc(c.Evidence, func(e api.Evidence) bool {
			return e.Log == "metadata" && change.FromOffset <= e.Offset && e.Offset <= change.Offset
		}) && slices.ContainsFunc(change.Rebalances, func(s api.SetOff) bool { return s.ID == r.ID && s.As == api.AsCause })
	})
}
