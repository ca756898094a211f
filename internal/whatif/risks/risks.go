// Package risks lists what will cause an outage or a loss in a cluster that works now.
//
// The risks of replication are not rules of their own: whatif.Prober fails each broker, disk and rack, and reports the invariants that
// break. Their fixes are found with the same Prober, and come with the changes that the caller has whatif judge. The other risks come
// from history, or compare the brokers.
package risks

import (
	"cmp"
	"slices"
	"strconv"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/config/grouprules"
	"github.com/kraftside/kraftside/internal/diagnose"
	"github.com/kraftside/kraftside/internal/facts/health"
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/internal/replay/brokerconfig"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/kafkacmd"
	"github.com/kraftside/kraftside/internal/whatif"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/web/api"
)

const (
	hour = 3_600_000
	day  = 24 * hour
	// maxListed limits the topics and the groups in an api.Risk, and maxNamed those in a sentence.
	maxListed = 50
	maxNamed  = 3
)

// Cluster is everything from which the risks are derived.
type Cluster struct {
	Image   *image.MetadataImage
	Configs brokerconfig.Configs
	// Layout may be from an earlier image, unless the fixes are needed.
	Layout   *Layout
	Quorum   health.Quorum
	Readings readings.Snapshot
	// Findings holds the findings about the cluster, including the informational ones.
	Findings []diagnose.Finding
	// Facts merges what all instances have observed.
	Facts api.RiskFacts
	// Rules may be nil.
	Rules *grouprules.List
	// Connection is how the commands reach the cluster.
	Connection kafkacmd.Connection
	// Now is in Unix milliseconds.
	Now int64

	accepted int
}

// Risk is a risk without its fix, which can take much longer to find.
type Risk struct {
	api.Risk
	// HarmsConsumers is set if the groups that use its topics are its victims.
	HarmsConsumers bool
	// FindFix returns the fix.
	FindFix func() Fix
}

// Fix is a fix that has not been judged yet.
type Fix struct {
	api.RiskFix
	// Changes holds the same steps for whatif. It is nil if whatif does not judge them.
	Changes []whatif.Change
}

// List returns the risks, worst first, and the number of subjects for which a rule accepts one.
func (c *Cluster) List() (all []Risk, accepted int) {
	c.accepted = 0
	all = slices.Concat(c.replication(), c.controllers(), c.disks(), c.certificates(), c.expiringOffsets(), c.pauses(), c.throttle(),
		c.settings(), c.data(), c.leaders())
	sorting.StableFunc(all, func(a, b Risk) int {
		return cmp.Compare(slices.Index(api.RiskKinds, a.Kind), slices.Index(api.RiskKinds, b.Kind))
	})
	return all, c.accepted
}

// NotChecked returns a sentence for each missing fact that may hide a risk.
func (c *Cluster) NotChecked() (all []string) {
	var down, withoutDisks, withoutSettings []kafka.NodeID
	for b := range c.Image.Cluster().Brokers() {
		if b.Fenced {
			down = append(down, b.ID)
			continue
		}
		if readings.DisksOf(c.Readings[b.ID], c.Now) == nil {
			withoutDisks = append(withoutDisks, b.ID)
		}
		if !slices.ContainsFunc(c.Facts.Settings, func(s api.BrokerSettings) bool { return s.Broker == b.ID }) {
			withoutSettings = append(withoutSettings, b.ID)
		}
	}
	add := func(applies bool, sentence string) {
		if applies {
			all = append(all, sentence)
		}
	}
	add(down != nil, "The list assumes that every broker is running, which is not true of "+nameNodes("broker", down)+"; see kraftside status.")
	add(c.Layout.assumesMinISR, "The min.insync.replicas of some topics is not known.")
	add(len(c.Quorum.Voters) == 0, "The voters of the controller quorum are not known.")
	add(withoutSettings != nil, "The settings of "+nameNodes("broker", withoutSettings)+" are not known.")
	add(withoutDisks != nil, "The disks of "+nameNodes("broker", withoutDisks)+" were not measured.")
	return all
}

// accepts reports whether a rule's list of accepted risks has a kind, and counts that.
func (c *Cluster) accepts(accepted []string, kind string) bool {
	isAccepted := slices.Contains(accepted, kind)
	if isAccepted {
		c.accepted++
	}
	return isAccepted
}

// unaccepted returns the nodes for which no rule accepts a risk.
func (c *Cluster) unaccepted(kind string, ids []kafka.NodeID) []kafka.NodeID {
	return slices.DeleteFunc(slices.Clone(ids), func(id kafka.NodeID) bool { return c.accepts(c.Rules.RisksAcceptedFor(id), kind) })
}

func (c *Cluster) step(text string, command kafkacmd.Command) api.FixStep {
	return api.FixStep{Text: text, Command: command.Line(c.Connection)}
}

// advice returns a fix that consists of an instruction.
func advice(text string) Fix {
	return Fix{Steps: []api.FixStep{{Text: text}}}
}

func advising(text string) func() Fix { return func() Fix { return advice(text) } }

// name returns a phrase such as "topic a" or "topics a, b and 4 others".
func name(noun string, names []string) string {
	if len(names) > 1 {
		noun += "s"
	}
	return noun + " " + humanize.And(humanize.Limit(humanize.Names(names), maxNamed))
}

func nameNodes(noun string, ids []kafka.NodeID) string { return name(noun, nodeTexts(ids)) }

// anyOf returns a phrase such as "broker 1, 2 or 3".
func anyOf(noun string, names []string) string {
	if len(names) > maxNamed+1 {
		return "any of " + humanize.Count(len(names), noun)
	}
	return noun + " " + humanize.Or(humanize.Names(names))
}

func nodeTexts(ids []kafka.NodeID) (texts []string) {
	for _, id := range ids {
		texts = append(texts, strconv.Itoa(int(id)))
	}
	return texts
}

func distinct[T cmp.Ordered](all []T) []T {
	slices.Sort(all)
	return slices.Compact(all)
}

func listed(names []string) []string { return names[:min(len(names), maxListed)] }

// AddVictims names the groups that use a risk's topics.
func (r *Risk) AddVictims(groups []string) {
	if groups = distinct(groups); len(groups) > 0 {
		r.Groups = listed(groups)
		r.Effect += " This affects " + name("group", groups) + "."
	}
}
