package cluster

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/diagnose/infer"
	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
	"github.com/kraftside/kraftside/internal/facts/health"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/kafka"
)

const severalDown engine.Problem = "brokersDown"

var _ = defineForCluster(rule{
	Kind: "brokersDown", Place: rootcause.InCluster, Rank: 40, Problem: severalDown, LacksCause: true,
	Needs: engine.Health, Was: "had several brokers down{for}", Supersedes: []engine.Kind{brokersUnstable},
	Check: (*diagnosis).checkBrokersDown,
	Manual: engine.Manual{
		Meaning: "Several brokers are down, and partitions are unavailable. They share one notification, which is " +
			"labeled with the broker that went down first.",
		Confirm: "`kraftside explain --broker ID` shows how each broker went down.",
		Fix:     "Start the brokers.",
	},
})

func (d *diagnosis) checkBrokersDown() {
	c := d.cluster
	areAllDown := len(c.Down) == c.Brokers && !c.hasNoTopics // the brokers of a new cluster are all fenced at first
	involved := slices.DeleteFunc(slices.Clone(c.Down), func(id kafka.NodeID) bool {
		return c.outageOf(id).UnderMinISR.Count == 0 && !areAllDown
	})
	if d.checkBrokersFlapping(involved) || len(involved) < 2 {
		return
	}
	byStart := sorting.Collect(slices.Values(involved), func(a, b kafka.NodeID) int {
		return cmp.Compare(c.Stops[a].Latest, c.Stops[b].Latest)
	})
	began, latest, outage := c.Stops[byStart[1]], c.Stops[byStart[len(byStart)-1]], c.allPartitions()
	f := engine.Finding{Severity: engine.Critical, Since: began.Latest, SinceIsBound: !began.IsExact, Brokers: byStart}
	brokers := engine.SomeNodes("broker", involved)
	if areAllDown && c.Brokers > 2 {
		brokers = "all " + humanize.Count(c.Brokers, "broker")
	}
	f.Clause = brokers + " are down"
	f.NumPartitions = outage.UnderMinISR.Count
	f.Reach = d.reachOfSeveral(involved, areAllDown)
	text := wording.Diagnosis{
		Summary: withWorst(engine.Capitalized(brokers)+" "+d.describeDown("are", latest.Latest, latest.IsExact), &outage),
		Impact:  describeEffects(&outage), Evidence: d.describeStops(involved), Remedy: "Start " + brokers + ".",
	}
	if !areAllDown {
		text.Remedy = engine.JoinSentences(cmp.Or(describeRecovery(&outage), text.Remedy), checkBeforeRestart)
	} else if needed := recoveries(&outage); len(needed) == 1 {
		text.Remedy += " At a minimum, " + needed[0] + "."
	}
	f.NamesCause = d.addCauseOfOutages(&text, involved)
	d.Add(f, text)
}

// checkBrokersFlapping reports a critical outage of several brokers, of which some keep failing and may be running at this moment.
// down lists the others.
func (d *diagnosis) checkBrokersFlapping(down []kafka.NodeID) (isReported bool) {
	c := d.cluster
	starts, isCritical := make(map[kafka.NodeID]int64), false
	for id, e := range c.Episodes {
		if c.isFlapping(id, d.Now) {
			starts[id] = e[0].At
			isCritical = isCritical || c.severityOfFlapping(id) == engine.Critical
		}
	}
	if !isCritical {
		return false
	}
	flapping := slices.Sorted(maps.Keys(starts))
	for _, id := range down {
		starts[id] = cmp.Or(starts[id], c.Stops[id].Latest)
	}
	involved := slices.Sorted(maps.Keys(starts))
	if len(involved) < 2 {
		return false
	}
	byStart := sorting.Collect(slices.Values(involved), func(a, b kafka.NodeID) int { return cmp.Compare(starts[a], starts[b]) })
	outage, brokers := c.allPartitions(), engine.SomeNodes("broker", involved)
	f := engine.Finding{Severity: engine.Critical, Since: starts[byStart[1]], SinceIsBound: d.PolledMetadata, Brokers: byStart}
	f.Clause, f.NumPartitions = brokers+" keep failing", outage.UnderMinISR.Count
	f.Reach = d.reachOfSeveral(involved, false)
	text := wording.Diagnosis{
		Summary: withWorst(engine.Capitalized(brokers)+" have kept failing"+d.lasting(&f), &outage),
		Impact:  cmp.Or(describeEffects(&outage), "Partitions are unavailable whenever they are down."),
		Remedy:  "Read the log of each one's last run, and check whether it was killed for lack of memory. Undo any recent change to them.",
	}
	if others := slices.DeleteFunc(slices.Clone(involved), func(id kafka.NodeID) bool { return slices.Contains(flapping, id) }); len(others) > 0 {
		f.Clause = brokers + " are down or keep failing"
		text.Summary = withWorst(engine.Capitalized(brokers)+" have been down or failing repeatedly"+d.lasting(&f), &outage)
	}
	f.NamesCause = d.addCauseOfOutages(&text, involved)
	d.Add(f, text)
	return true
}

func (d *diagnosis) reachOfSeveral(involved []kafka.NodeID, areAllDown bool) engine.Reach {
	outage := d.cluster.allPartitions()
	return engine.Reach{
		Partition: func(_ string, p *image.Partition) bool {
			return slices.ContainsFunc(involved, func(id kafka.NodeID) bool { return health.Lacks(p, id) })
		},
		Finding: func(effect *engine.Finding) bool {
			isInvolved := effect.Kind.Problem() == "brokerDown" && slices.Contains(involved, effect.Subject.NodeID())
			isBlocked := effect.Kind == reassignmentBlocked && areAllDown
			return isInvolved || isBlocked || d.isEffectOf(&outage, effect)
		},
	}
}

// addCauseOfOutages adds the cause of some brokers' outages to the text about all of them, if it says more than that they have stopped.
// It reports whether the text now says why they have.
func (d *diagnosis) addCauseOfOutages(text *wording.Diagnosis, brokers []kafka.NodeID) bool {
	if d.SkipsCauses {
		return false
	}
	var first *infer.Judgment
	var alike []kafka.NodeID
	for _, id := range brokers[:min(len(brokers), humanize.MaxListed)] {
		broker := *d
		broker.Subject = subject.OfBroker(id)
		f := engine.Finding{Kind: "brokerDown", Rule: engine.Kind("brokerDown").Rule(), Since: d.cluster.Stops[id].Latest}
		if e := d.cluster.Episodes[id]; d.cluster.isFlapping(id, d.Now) {
			f.Kind, f.Rule, f.Since = brokerFlapping, brokerFlapping.Rule(), e[0].At
		} else if c := d.cluster.contactWith(id); f.Since == 0 && c != nil {
			f.Since = c.Since
		}
		lead := infer.Leader(broker.inquire(&f).JudgeAll())
		if lead == nil || slices.Contains([]string{"brokerShutdown", "brokerExited", "brokerFailed"}, lead.Name) {
			continue
		}
		if first = cmp.Or(first, lead); lead.Name == first.Name {
			alike = append(alike, id)
		}
	}
	if first == nil {
		return false
	}
	cause := fmt.Sprintf("Broker %d is probably down because %s", alike[0], first.Clause)
	if others := alike[1:]; len(others) > 0 {
		cause += ", as " + engine.IsOrAre(len(others)) + " " + engine.SomeNodes("broker", others)
	}
	text.Evidence, text.Detail = cause+".", text.Evidence
	areAllAlike := len(alike) == min(len(brokers), humanize.MaxListed)
	switch fix := cmp.Or(first.RefinedFix, first.Fix); {
	case first.Name == "brokerStarting" && areAllAlike: // no record shows whether they have exited again
		text.Remedy = "Read each broker's log, and check for OOM kills. Do not interrupt a log recovery."
	case first.Name == "brokerStarting":
		text.Remedy += " Do not interrupt a log recovery."
	case areAllAlike && first.RefinedFix != "" && len(alike) > 1: // the fix may name that broker's own volume or settings
		text.Remedy = fmt.Sprintf("For broker %d: %s Do the same for the others.", alike[0], fix)
	case areAllAlike:
		text.Remedy = "For each broker: " + fix
	default:
		text.Remedy = "For " + engine.SomeNodes("broker", alike) + ": " + fix + " Run kraftside explain --broker ID for the others."
	}
	return !slices.Contains(stateCauses, first.Name)
}

// describeStops returns a sentence on which of some brokers were shut down on purpose, or "" if no record shows that.
func (d *diagnosis) describeStops(brokers []kafka.NodeID) string {
	var controlled, failed []kafka.NodeID
	for _, id := range brokers {
		if stop := d.cluster.Stops[id]; stop.wasControlled() {
			controlled = append(controlled, id)
		} else if stop.wasFailure() {
			failed = append(failed, id)
		}
	}
	var clauses []string
	if failed != nil {
		clauses = append(clauses, engine.SomeNodes("broker", failed)+" stopped sending heartbeats")
	}
	if controlled != nil {
		clauses = append(clauses, engine.SomeNodes("broker", controlled)+" requested a controlled shutdown")
	}
	return humanize.Sentence(strings.Join(clauses, ", and "))
}
