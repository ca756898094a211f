package safety

import (
	"cmp"
	"slices"
	"strings"

	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/whatif"
	"github.com/kraftside/kraftside/web/api"
)

// These are the verdicts.
const (
	Safe    = "safe"
	Unsafe  = "unsafe"
	Unknown = "unknown"
)

// These are the names of the checks for the invariants.
const (
	availability = "availability"
	messages     = "messages"
	keys         = "keys"
	quorum       = "quorum"
)

// These are the names of the other checks.
const (
	writes       = "writes"
	applications = "applications"
	disks        = "disks"
	completion   = "completion"
	redundancy   = "redundancy"
	problems     = "problems"
	brokers      = "brokers"
	data         = "data"
	settings     = "settings"
)

// These orders decide which check gives the reason.
var (
	verdictOrder = []string{Unsafe, Unknown, Safe}
	nameOrder    = []string{messages, quorum, availability, writes, applications, keys, completion, disks, redundancy, settings, problems, brokers, data}
)

type check = api.SafetyCheck

func safe(name, text string) check {
	return check{Name: name, Verdict: Safe, Text: humanize.Sentence(text)}
}

func unsafe(name, text, advice string) check {
	return check{Name: name, Verdict: Unsafe, Text: humanize.Sentence(text), Advice: humanize.Sentence(advice)}
}

func unknown(name, text, advice string) check {
	return check{Name: name, Verdict: Unknown, Text: humanize.Sentence(text), Advice: humanize.Sentence(advice)}
}

// orSafe returns some results, or one safe result if there are none.
func orSafe(found []check, name, text string) []check {
	if len(found) == 0 {
		return []check{safe(name, text)}
	}
	return found
}

// plan is a list of changes.
type plan []whatif.Change

func (p plan) has(kinds ...whatif.Kind) bool {
	return slices.ContainsFunc(p, func(c whatif.Change) bool { return slices.Contains(kinds, c.Kind) })
}

func (p plan) rolls() bool { return p.has(whatif.Upgrade, whatif.Downgrade) }

func (p plan) stopsBrokers() bool {
	return p.rolls() || p.has(whatif.RestartBroker, whatif.Rack, whatif.UnregisterBroker, whatif.FailRack)
}

func (p plan) changesReplicas() bool { return p.stopsBrokers() || p.has(whatif.Reassign) }

// atStake returns the invariants that a plan can violate.
func (p plan) atStake() []string {
	all := []string{availability}
	if p.changesReplicas() || p.has(whatif.DeleteTopic, whatif.SetConfig, whatif.ResetOffsets) {
		all = append(all, messages)
	}
	if p.has(whatif.AddPartitions) {
		all = append(all, keys)
	}
	if p.stopsBrokers() {
		all = append(all, quorum)
	}
	return all
}

// changesRetention reports whether a plan changes how long, or which, messages are kept.
func (p plan) changesRetention() bool {
	return slices.ContainsFunc(p, func(c whatif.Change) bool {
		return c.Kind == whatif.SetConfig && c.IsModeled() && c.Name != whatif.MinISRSetting && c.Name != whatif.UncleanSetting
	})
}

func stopsBroker(c whatif.Change) bool {
	return c.Kind == whatif.RestartBroker || c.Kind == whatif.Rack || c.Kind == whatif.UnregisterBroker
}

// DependsOnGroups reports whether some changes can stop an application, or destroy its messages.
func DependsOnGroups(changes []whatif.Change) bool {
	return plan(changes).rolls() || plan(changes).has(whatif.DeleteTopic, whatif.AddPartitions, whatif.CreateTopic)
}

// StopsBrokers reports whether some changes take a broker out of service.
func StopsBrokers(changes []whatif.Change) bool { return plan(changes).stopsBrokers() }

// NeedsMeasurements reports whether a verdict depends on lag, traffic or sizes.
func NeedsMeasurements(changes []whatif.Change) bool {
	return plan(changes).has(whatif.Reassign, whatif.DeleteTopic, whatif.ResetOffsets) || plan(changes).changesRetention()
}

// Facts is everything on which a verdict rests.
type Facts struct {
	Changes []whatif.Change
	api.Harm
	api.Completeness
	Deleted  []api.DeletedTopic
	Examined []api.Examined
	Copying  *api.Copying
	// MovedCoordinators is as in api.Whatif.
	MovedCoordinators []int32
	// Shortenings is the result of whatif.Plan.Shortenings. The next fields merge the instances' api.PlanBacklogs.
	Shortenings     []whatif.Shortening
	Backlogs        []api.Backlog
	HasMoreBacklogs bool
	Sizes           api.LeaderSizes
	// Checked holds the results of Cluster.Check, DeletedTopic.Check and Stopped, which only a server can compute.
	Checked []api.SafetyCheck
}

// Decide returns the verdict.
func Decide(f *Facts) *api.Safety {
	ofBacklogs, mostLost := f.lostBacklogs()
	all := slices.Concat(f.unconsumed(), ofBacklogs, f.Checked, f.outages(), f.assumedVoters(), f.durability(), f.space(),
		gaps(DependsOnGroups(f.Changes), &f.Completeness))
	isUnchecked := func(name string) bool {
		return !slices.ContainsFunc(all, func(c check) bool { return c.Name == name || c.Name == data })
	}
	if slices.ContainsFunc(plan(f.Changes).atStake(), isUnchecked) {
		all = append(all, unknown(data, "not everything that the verdict needs was checked", "run kraftside status to see what is missing"))
	} else if DependsOnGroups(f.Changes) {
		all = append(all, safe(applications, "no Kafka Streams application shuts down"))
	}
	s := &api.Safety{Reason: f.reassurance(), Limits: f.limits(), Costs: f.costs(), MaxLostMessages: mostLost}
	conclude(s, all)
	return s
}

// Impossible returns the verdict on a plan that could not be simulated.
func Impossible(why error) *api.Safety {
	s := new(api.Safety)
	conclude(s, []check{unsafe(data, "the change is not possible: "+humanize.Escape(why.Error()), "")})
	return s
}

// conclude sets the checks and the verdict. It keeps the reason of a safe verdict.
func conclude(s *api.Safety, all []check) {
	s.Checks = withoutContradicted(all)
	sorting.StableFunc(s.Checks, func(a, b check) int {
		return cmp.Or(
			cmp.Compare(slices.Index(verdictOrder, a.Verdict), slices.Index(verdictOrder, b.Verdict)),
			cmp.Compare(slices.Index(nameOrder, a.Name), slices.Index(nameOrder, b.Name)))
	})
	if s.Verdict = s.Checks[0].Verdict; s.Verdict != Safe {
		s.Reason = s.Checks[0].Text
	}
}

// AmendForFiles adds the limits of log files to a verdict. has says which files are missing.
func AmendForFiles(s *api.Safety, changes []whatif.Change, has *api.Completeness) {
	s.Limits = append(s.Limits, "The verdict holds for the time at which the files end.")
	if plan(changes).has(whatif.AddPartitions) {
		s.Limits = append(s.Limits, "They do not show whether server.properties makes topics compacted by default.")
	}
	conclude(s, slices.Concat(s.Checks, gaps(DependsOnGroups(changes), has)))
}

// Prefer returns the more telling of two servers' verdicts, each of which may be nil. A server that says safe has seen all that it needs,
// unless the other knows of a further problem.
func Prefer(a, b *api.Safety) *api.Safety {
	rank := func(s *api.Safety) int {
		switch {
		case s == nil:
			return 0
		case slices.ContainsFunc(s.Checks, func(c check) bool { return c == outdated }):
			return 1
		case s.Verdict == Unknown && slices.ContainsFunc(s.Checks, func(c check) bool { return c.Name == problems && c.Verdict != Safe }):
			return 4
		case s.Verdict == Unknown:
			return 2
		case s.Verdict == Safe:
			return 3
		case s.Verdict == Unsafe:
			return 5
		}
		return 0
	}
	if rank(b) > rank(a) {
		return b
	}
	return a
}

// Firsthand returns the results of a sidecar that one with fresher metadata may lack: its own groups, and the problems that it has seen.
func Firsthand(all []api.SafetyCheck) []api.SafetyCheck {
	isCurrent := !slices.Contains(all, outdated)
	return slices.DeleteFunc(slices.Clone(all), func(c check) bool {
		isProblem := isCurrent && c.Name == problems && c.Verdict != Safe
		isOfGroup := c.Name == applications || isCurrent && c.Name == keys && c.Verdict != Safe
		return !isOfGroup && !isProblem
	})
}

// withoutContradicted removes repeated results, and the safe results of the checks that have also found a problem. If data is missing,
// no result is known to be safe.
func withoutContradicted(all []check) (kept []check) {
	for _, c := range all {
		contradicts := func(other check) bool { return other.Verdict != Safe && (other.Name == c.Name || other.Name == data) }
		isContradicted := c.Verdict == Safe && slices.ContainsFunc(all, contradicts)
		if !isContradicted && !slices.Contains(kept, c) {
			kept = append(kept, c)
		}
	}
	return kept
}

func (f *Facts) reassurance() string {
	text := "The change causes no outage, and loses no unconsumed message"
	if at := slices.IndexFunc(f.Checked, func(c check) bool { return c.Name == brokers }); at >= 0 {
		text = f.Checked[at].Text + " The change causes no further outage, and loses no unconsumed message"
	}
	stops := 0
	for _, c := range f.Changes {
		if stopsBroker(c) {
			stops++
		}
	}
	var conditions []string
	if stops > 0 && plan(f.Changes).has(whatif.Reassign) {
		conditions = append(conditions, "each reassignment has finished before the next step")
	}
	if stops > 1 || plan(f.Changes).rolls() {
		conditions = append(conditions, "each broker is in sync again before the next one stops")
	}
	if conditions != nil {
		text += ", if " + strings.Join(conditions, " and ")
	}
	if len(f.DurabilityLosses) > 0 {
		return text + ". It does make some partitions less durable."
	}
	return text + "."
}

var outdated = unknown(data, "the cluster metadata that kraftside has is not current", "run kraftside status to see why")

// gaps reports the missing data that a verdict needs. A restart harms the same partitions whichever groups exist.
func gaps(needsGroups bool, has *api.Completeness) (all []check) {
	for _, m := range has.Missing {
		if m.Hidden && (needsGroups || strings.Contains(m.Error, "topics")) {
			all = append(all, unknown(data, humanize.Escape(m.Error), ""))
		}
	}
	hasGap := len(has.Loading)+len(has.NotCurrent) > 0 || slices.ContainsFunc(has.Missing, func(m api.Missing) bool { return !m.Covered })
	if all == nil && needsGroups && hasGap {
		all = append(all, unknown(data, "some groups could not be read, and the change may harm them", "run kraftside status to see why"))
	}
	return all
}

func (f *Facts) limits() (all []string) {
	p := plan(f.Changes)
	add := func(applies bool, text string) {
		if applies {
			all = append(all, text)
		}
	}
	add(p.stopsBrokers(), "It is not checked whether the other brokers can carry the load.")
	add(p.has(whatif.DeleteTopic), "Consumers without a group, and producers that write rarely, are not visible.")
	add(p.has(whatif.AddPartitions), "Many keys move to another partition, which can break their order. A consumer with "+
		"auto.offset.reset=latest can skip the first messages of a new partition.")
	add(len(f.Shortenings) > 0, "Consumers without a group, or that read a topic again from its start, are not visible. Old timestamps "+
		"are noticed only while a group is behind. Counts omit the messages that are written from now on.")
	add(p.changesRetention() && len(f.Shortenings) == 0, "It is not checked whether the disks have room for a longer retention.")
	add(p.has(whatif.ResetOffsets), "It is not checked whether the application tolerates duplicates. Counts omit the messages that are "+
		"written from now on.")
	add(f.Copying != nil && !f.Copying.IsThrottled, "It is not checked whether copying without a throttle slows the clients.")
	add(f.PolledMetadata != nil, "A DENY ACL can hide a topic from polling.")
	return all
}

func (f *Facts) costs() (all []string) {
	for i := range f.DurabilityLosses {
		if l := &f.DurabilityLosses[i]; unacceptableLosses[whatif.DurabilityKind(l.Kind)] == "" {
			all = append(all, humanize.Sentence(describeLoss(l)))
		}
	}
	if f.Copying != nil {
		all = append(all, describeCopying(f.Copying))
	}
	all = append(all, f.repeats()...)
	groups := 0
	for _, e := range f.Examined {
		if slices.Contains(f.MovedCoordinators, e.OffsetsPartition) {
			groups += e.Groups
		}
	}
	if groups > 0 {
		all = append(all, humanize.Plural(groups, "group moves", "groups move")+" to another coordinator, which briefly delays commits.")
	}
	return all
}

func (f *Facts) isComplete() bool { return len(f.Missing)+len(f.Loading)+len(f.NotCurrent) == 0 }
