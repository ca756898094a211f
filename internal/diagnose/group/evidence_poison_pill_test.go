package group

import (
	facts "github.com/kraftside/kraftside/internal/facts/clientfacts"
	"github.com/kraftside/kraftside/rebalance"
	"github.com/stretchr/testify/assert"
	"testing"
)

// haltMember stalls both partitions of member a, as a single-threaded consumer does when it retries one message.
func haltMember(d *diagnosis) { d.halt(0, 4) }

func TestNoMessageIsBlamedUnlessOthersSucceed(t *testing.T) {
	withoutOffset := func(_ *diagnosis, e *facts.Event) { e.Offset = -1 }
	for name, change := range map[string]func(*diagnosis){
		"all partitions are stalled": haltAll,
		"the group is empty":         emptied,
		"only another topic advances": func(d *diagnosis) {
			d.halt(0)
			for i := 1; i < len(d.lag.Partitions); i++ {
				d.lag.Partitions[i].Topic = "payments"
			}
		},
		"the other partitions have been idle since before the failure": func(d *diagnosis) {
			d.halt(0)
			d.lag.Partitions[0].CommittedAt = now - 5*hour
			for i := 1; i < len(d.lag.Partitions); i++ {
				d.lag.Partitions[i].CommittedAt = now - onsetAgo - minute
			}
		},
		"only the members of the previous release advance": func(d *diagnosis) {
			haltMember(d)
			d.rebalances = []*rebalance.Rebalance{{StartedAt: now - onsetAgo, Members: []rebalance.Member{{MemberID: "a", Joined: true}}}}
		},
		"a dependency fails too": reporting(haltFirst, facts.DependencyFailed),
	} {
		for _, kind := range []facts.Kind{facts.Undecodable, facts.DeserializerFailed, facts.Failed} {
			for _, edits := range [][]eventEdit{{past(0, 0)}, {past(0, 0), fatal}, {past(0, 0), withoutOffset}} {
				t.Run(name+"/"+string(kind), func(t *testing.T) {
					f := causeCase{change: reporting(change, kind, edits...), leads: "application", open: "badRecord"}.check(t)
					assert.NotContains(t, f.Text.Remedy+f.Answer().Next, "dead letter")
				})
			}
		}
	}
}

func TestPoisonPillIsProvenOnlyIfItsOwnerAdvances(t *testing.T) {
	isProven := func(change func(*diagnosis)) bool {
		return causeCase{change: reporting(change, facts.Undecodable, past(0, 0)), leads: "badRecord"}.check(t).Differential.Leading().IsProven
	}
	assert.True(t, isProven(haltFirst))
	assert.False(t, isProven(haltMember))
}
