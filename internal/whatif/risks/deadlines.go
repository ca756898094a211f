package risks

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/kafkacmd"
	"github.com/kraftside/kraftside/internal/whatif"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/web/api"
)

// This file finds what runs out with time: disks, certificates, offsets and retention periods.

// deadline is when something of a broker runs out. what names that thing.
type deadline struct {
	broker kafka.NodeID
	at     int64
	what   string
}

// soonest returns the first of some deadlines for which no rule accepts a risk, and the brokers of all of those.
func (c *Cluster) soonest(kind string, all []deadline) (first deadline, brokers []kafka.NodeID) {
	for _, d := range all {
		brokers = append(brokers, d.broker)
	}
	if brokers = c.unaccepted(kind, distinct(brokers)); len(brokers) == 0 {
		return first, nil
	}
	all = slices.DeleteFunc(all, func(d deadline) bool { return !slices.Contains(brokers, d.broker) })
	return slices.MinFunc(all, func(a, b deadline) int { return cmp.Compare(a.at, b.at) }), brokers
}

// also returns a sentence about the brokers other than the first, or "".
func also(first kafka.NodeID, brokers []kafka.NodeID) string {
	others := slices.DeleteFunc(slices.Clone(brokers), func(id kafka.NodeID) bool { return id == first })
	if len(others) == 0 {
		return ""
	}
	return " The same risk applies to " + nameNodes("broker", others) + "."
}

func (c *Cluster) timeUntil(at int64) string {
	if days := (at - c.Now) / day; days > 1 {
		return humanize.Count(days, "day")
	}
	return humanize.Seconds(max(0, at-c.Now))
}

func (c *Cluster) disks() []Risk {
	const kind = "diskRunningOut"
	var all []deadline
	for b := range c.Image.Cluster().Brokers() {
		disks := readings.DisksOf(c.Readings[b.ID], c.Now)
		for i := 0; disks != nil && i < len(disks.Dirs); i++ {
			d := &disks.Dirs[i]
			at := d.TrendFullAt
			if d.Filling != nil {
				at = cmp.Or(d.Filling.FullAt, at)
			}
			if at != 0 {
				all = append(all, deadline{b.ID, at, humanize.Escape(d.Dir)})
			}
		}
	}
	first, brokers := c.soonest(kind, all)
	if brokers == nil {
		return nil
	}
	return []Risk{{
		Kind: kind, Count: len(brokers), Brokers: brokers, Trigger: "It keeps growing at that rate.",
		Summary: fmt.Sprintf("At its recent rate, the disk of broker %d at %s is full in about %s.%s",
			first.broker, first.what, c.timeUntil(first.at), also(first.broker, brokers)),
		Effect: "The broker stops, or takes that directory offline.",
		FindFix: advising("Enlarge the volume, or shorten a retention. Find the large topics with kraftside topics --sort size, " +
			"and check the change with kraftside whatif --set-config."),
	}}
}

// isDue reports whether a certificate expires within three weeks, and in the last quarter of its lifetime. Strimzi and cert-manager
// renew before that.
func isDue(v readings.Validity, at int64) bool {
	return v.NotAfter != 0 && v.NotAfter-at <= min(21*day, (v.NotAfter-v.NotBefore)/4)
}

func (c *Cluster) certificates() []Risk {
	const kind = "certificateRunningOut"
	var all []deadline
	for b := range c.Image.Cluster().Brokers() {
		for _, l := range engine.ListenersOf(c.Readings[b.ID]) {
			if isDue(l.Certificate, l.At) { // it may have been renewed since that check
				all = append(all, deadline{b.ID, l.Certificate.NotAfter, engine.NameOf(&l)})
			}
		}
	}
	first, brokers := c.soonest(kind, all)
	if brokers == nil {
		return nil
	}
	expires := "expires in " + c.timeUntil(first.at)
	if first.at <= c.Now {
		expires = "has expired"
	}
	return []Risk{{FindFix: advising(engine.RenewCertificate),
		Kind: kind, Count: len(brokers), Brokers: brokers, Trigger: "It is not renewed.", Effect: "Clients fail when they reconnect.",
		Summary: fmt.Sprintf("The certificate of broker %d's %s %s.%s", first.broker, first.what, expires, also(first.broker, brokers))}}
}

func (c *Cluster) expiringOffsets() []Risk {
	const kind = "offsetsRunningOut"
	groups := slices.DeleteFunc(distinct(slices.Clone(c.Facts.ExpiringGroups)), func(id string) bool {
		return c.accepts(c.Rules.For(id).AcceptedRisks, kind)
	})
	if len(groups) == 0 {
		return nil
	}
	return []Risk{{
		Kind: kind, Count: len(groups), Groups: listed(groups),
		Summary: "Committed offsets of " + name("group", groups) + " expire within a day.", Trigger: "No consumer returns before then.",
		Effect: "The next consumer follows auto.offset.reset, and skips or repeats messages.",
		FindFix: advising("Start a consumer of each group that is still needed. For the exact time, run kraftside explain " +
			humanize.ShellWord(groups[0]) + "."),
	}}
}

func (c *Cluster) pauses() []Risk {
	const kind = "pauseNearRetention"
	all := slices.DeleteFunc(slices.Clone(c.Facts.Pauses), func(p api.LongPause) bool {
		return c.accepts(slices.Concat(c.Rules.For(p.Group).AcceptedRisks, c.Rules.ForTopic(p.Topic).AcceptedRisks), kind)
	})
	if len(all) == 0 {
		return nil
	}
	var groups, topics []string
	for _, p := range all {
		groups, topics = append(groups, p.Group), append(topics, p.Topic)
	}
	groups, topics = distinct(groups), distinct(topics)
	worst := slices.MinFunc(all, func(a, b api.LongPause) int {
		return cmp.Or(cmp.Compare(float64(a.RetentionMs)/float64(a.PauseMs), float64(b.RetentionMs)/float64(b.PauseMs)),
			cmp.Compare(a.Group, b.Group), cmp.Compare(a.Topic, b.Topic))
	})
	return []Risk{{FindFix: func() Fix { return c.extendRetention(all, topics) },
		Kind: kind, Count: len(groups), Groups: listed(groups), Topics: listed(topics),
		Summary: fmt.Sprintf("Group %s has paused for %s, and topic %s keeps messages for %s.",
			humanize.Name(worst.Group), humanize.Seconds(worst.PauseMs), humanize.Name(worst.Topic), humanize.Millis(worst.RetentionMs)),
		Trigger: "A pause outlasts the retention, as after a failed run.",
		Effect:  "Messages are deleted unread. This affects " + name("group", groups) + "."}}
}

// extendRetention leaves room for two runs that fail, in whole hours.
func (c *Cluster) extendRetention(pauses []api.LongPause, topics []string) (fix Fix) {
	const maxCommands = 5
	for _, topic := range topics[:min(len(topics), maxCommands)] {
		var longest int64
		for _, p := range pauses {
			if p.Topic == topic {
				longest = max(longest, p.PauseMs)
			}
		}
		retention := (3*longest/hour + 1) * hour
		fix.Steps = append(fix.Steps, c.step("Keep the messages of topic "+humanize.Name(topic)+" for "+humanize.Millis(retention)+":",
			kafkacmd.SetTopicConfig("retention.ms", fmt.Sprint(retention), []string{topic})))
		fix.Changes = append(fix.Changes, whatif.Change{Kind: whatif.SetConfig, Topic: topic, Name: "retention.ms", Value: new(fmt.Sprint(retention))})
	}
	fix.addRest(len(topics) > maxCommands)
	return fix
}
