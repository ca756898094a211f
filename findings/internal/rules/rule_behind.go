package rules

import (
	"github.com/kraftside/kraftside/internal/human"
	"github.com/kraftside/kraftside/lag"
)

var _ = define(rule{
	Kind: "behind", Stage: Progress, Rank: 300,
	Needs: Backlog,
	Check: (*diagnosis).checkBehind,
	Manual: manual{
		Meaning: "The group has a backlog that is not growing.",
		Evidence: "The lag is constant or shrinking. A warning from 5 min of constant lag. Until the consumption rate is " +
			"known, a lag that may exceed 1 min is also `not checked`.",
		Confirm: "Run `kafka-consumer-groups.sh --describe` twice. The current offset advances, and the lag does not " +
			"grow.",
		Fix: "To work off a constant backlog, add members or speed up processing.",
		FalseAlarms: "An application that delays messages on purpose, such as the consumer of a retry topic, is always " +
			"behind.",
	},
})

// backlogWarning is the time lag above which a constant lag is a warning.
const backlogWarning = 5 * minute

// checkBehind reports a backlog that is not growing. It is a warning only if it is old and is not shrinking either.
func (d *diagnosis) checkBehind() {
	// Until it has seen two commits, the lag tracker cannot tell a constant lag from one that grows, or from a stall.
	if unrated := d.partitionsWhere(func(p *lag.PartitionLag) bool {
		return p.State == lag.Behind && p.ReadRate == 0 && !timeLag(p).IsBelow(behindWarning)
	}); unrated != nil {
		d.notChecked("progress in " + somePartitions(unrated) + " (the consumption rate is not known yet)")
	}
	if steady, rates, _ := d.inState(lag.Behind); steady != nil {
		severity := Info
		if rates.Consumed > 0 { // otherwise, the rate is not known yet
			severity = d.byDuration("the backlog", rates.Age, backlogWarning, never)
		}
		d.add(Finding{Severity: severity, Partitions: steady, Messages: rates.Messages}, describeBehind(d.ID, steady, rates, false))
	} else if shrinking, rates, _ := d.inState(lag.CatchingUp); shrinking != nil {
		d.add(Finding{Severity: Info, Partitions: shrinking, Messages: rates.Messages},
			describeBehind(d.ID, shrinking, rates, true))
	}
}

// describeBehind describes a group whose lag is constant or, if catchingUp is set, shrinking.
func describeBehind(group string, partitions map[string][]int32, r combinedRates, catchingUp bool) wording {
	d := wording{Summary: human.Name(group) + " is " + r.Age.Seconds() + " behind in " + somePartitions(partitions)}
	d.Evidence = r.evidence()
	if catchingUp {
		d.Summary += ", and is catching up"
	} else if r.Consumed > 0 {
		d.Remedy = "To work off the backlog, add members or speed up processing."
	}
	return d
}
