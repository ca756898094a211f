package findings

import (
	"cmp"
	"slices"
	"sort"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/sentence"
	"github.com/kraftside/kraftside/lag"
	"github.com/kraftside/kraftside/rebalance"
)

const (
	// activeCommits is how recently a group without members must have committed to count as running. Flink commits
	// only at checkpoints.
	activeCommits = 10 * minute
	// A stall is a warning after stallWarning, and critical after stallCritical, the default max.poll.interval.ms. A
	// shorter stall may be a long commit interval that the lag tracker has not learned yet.
	stallWarning  = 90 * second
	stallCritical = 5 * minute
	// behindWarning is the time lag above which a growing lag is a warning rather than a burst.
	behindWarning = minute
	// backlogWarning is the time lag above which a constant lag is a warning.
	backlogWarning = 5 * minute
)

// checkProgress checks that the group commits, and that its commits advance as fast as producers write.
func (d *diagnosis) checkProgress() {
	d.checkCommits()
	switch {
	case !d.tracksLag:
		d.Unchecked = append(d.Unchecked, sentence.UncheckedLag(sentence.LagNotTracked))
	case d.lag == nil && (len(d.uncommitted) == 0 || len(d.Members) == 0):
		d.Unchecked = append(d.Unchecked, sentence.UncheckedLag(sentence.LagNoOffsets))
	case d.lag != nil && (d.lag.Incomplete() || d.lag.Problem != ""):
		d.Unchecked = append(d.Unchecked, d.uncheckedLag())
	default:
		if unmeasured := d.unmeasured(); unmeasured != nil {
			d.Unchecked = append(d.Unchecked, sentence.UncheckedLagIn(unmeasured, sentence.LagNoOffset))
		}
	}
	d.findStarved()
	if !d.checkOneShort() {
		d.checkStall()
	}
	d.checkRate()
}

// uncheckedLag says why lag is unknown or outdated, and names the partitions unless that applies to all of them.
func (d *diagnosis) uncheckedLag() string {
	var affected partitions
	others := false
	for p := range d.lagging {
		if p.Problem != "" {
			affected.add(p.Topic, p.Number)
		} else {
			others = true
		}
	}
	if others && affected != nil {
		return sentence.UncheckedLagIn(affected, d.lag.Problem)
	}
	return sentence.UncheckedLag(d.lag.Problem)
}

// lagging yields the lag of each partition that the group consumes.
func (d *diagnosis) lagging(yield func(*lag.PartitionLag) bool) {
	if d.lag == nil {
		return
	}
	for i := range d.lag.Partitions {
		if p := &d.lag.Partitions[i]; p.Note != lag.Unsubscribed && !yield(p) {
			return
		}
	}
}

// eachAssigned calls f with each partition that a member owns, and its lag. The lag is nil if there is no committed offset.
func (d *diagnosis) eachAssigned(m *groups.Member, f func(lag.Partition, *lag.PartitionLag)) {
	var measured []lag.PartitionLag
	if d.lag != nil {
		measured = d.lag.Partitions
	}
	for i := range m.Assigned {
		topic := topicName(d.topics, &m.Assigned[i])
		if topic == "" {
			continue
		}
		for _, number := range m.Assigned[i].Partitions {
			partition := lag.Partition{Topic: topic, Number: number}
			at := sort.Search(len(measured), func(i int) bool { return measured[i].Compare(partition) >= 0 })
			if at < len(measured) && measured[at].Partition == partition {
				f(partition, &measured[at])
			} else {
				f(partition, nil)
			}
		}
	}
}

// checkCommits reports members that do not commit, and commits that do not come from members.
func (d *diagnosis) checkCommits() {
	switch {
	case d.OffsetsProblem() != "":
		d.Unchecked = append(d.Unchecked, sentence.UncheckedOffsets(d.OffsetsProblem()))
	case !d.knowsCommits:
		d.Unchecked = append(d.Unchecked, sentence.UncheckedCommits)
	case len(d.Members) == 0:
		if last := d.lastCommit(); d.commitsWithoutMembers() {
			d.add(Finding{Kind: commitsWithoutMembers, Severity: Info}, sentence.CommitsWithoutMembers(d.ID, max(0, d.now-last)))
		}
	default:
		d.checkFirstCommit()
	}
}

func (d *diagnosis) lastCommit() (at int64) {
	for i := range d.offsets {
		at = max(at, d.offsets[i].CommitTimestamp)
	}
	return at
}

// commitsWithoutMembers reports whether a group that has never had members has committed recently.
func (d *diagnosis) commitsWithoutMembers() bool {
	return d.isSimple() && len(d.offsets) > 0 && d.now-d.lastCommit() <= activeCommits
}

// isSimple reports whether the group exists only because offsets were committed for its ID.
func (d *diagnosis) isSimple() bool {
	return d.Type == groups.Classic && len(d.Members) == 0 && (d.Classic == nil || d.Classic.ProtocolType == "")
}

// stall is a set of partitions in which messages are waiting and the committed offset does not advance.
type stall struct {
	partitions partitions
	at         []sentence.Position
	messages   int64
	// since is the time from which the longest-stalled partition has certainly had a message waiting without a commit,
	// and lasted is how long that was at the last measurement.
	since, lasted int64
}

// stalled returns the stalled partitions that match. It omits a partition whose whole backlog has been deleted.
func (d *diagnosis) stalled(matches func(*lag.PartitionLag) bool) (s stall) {
	for p := range d.lagging {
		if p.State == lag.Stalled && (p.Lost == 0 || p.Age.Likely > 0) && matches(p) {
			s.partitions.add(p.Topic, p.Number)
			s.at = append(s.at, sentence.Position{Topic: p.Topic, Partition: p.Number, Offset: p.Committed})
			s.messages += p.Messages
			s.lasted = max(s.lasted, min(d.lag.At-p.CommittedAt, p.Age.Least))
			s.since = d.lag.At - s.lasted
		}
	}
	return s
}

func (s *stall) severity() Severity { return byDuration(s.lasted, stallWarning, stallCritical) }

// checkOneShort reports a group that commits the offset of the last processed message instead of the next offset. It
// reports whether that explains the group's stall.
func (d *diagnosis) checkOneShort() bool {
	s := d.stalled(func(p *lag.PartitionLag) bool { return p.Messages == 1 && p.Note == "" })
	if len(d.Members) == 0 || d.Type == groups.Share || len(s.at) < 2 || len(s.at) < len(slices.Collect(d.lagging)) {
		return false
	}
	d.add(Finding{
		Kind: commitsOneShort, Severity: byDuration(s.lasted, stallWarning, never), Confidence: rebalance.Likely,
		Partitions: s.partitions, Since: s.since,
	}, sentence.CommitsOneShort(d.ID, len(s.at)))
	return true
}

// isUnexplained reports whether no finding so far accounts for a stall in partition p.
func (d *diagnosis) isUnexplained(p lag.Partition) bool {
	return !slices.ContainsFunc(d.Findings, func(f Finding) bool {
		return f.Kind != underMinISR && partitions(f.Partitions).contains(p.Topic, p.Number)
	})
}

func (d *diagnosis) hasUnexplainedStall() bool {
	return d.stalled(func(p *lag.PartitionLag) bool { return d.isUnexplained(p.Partition) }).partitions != nil
}

// findStarved finds the stalled partitions whose owner is working through a backlog in another partition, and revises
// the lag of that owner's partitions. It omits stalls that an earlier finding accounts for.
func (d *diagnosis) findStarved() {
	if d.Type == groups.Share || !d.hasUnexplainedStall() {
		return
	}
	revised := *d.lag
	revised.Partitions = slices.Clone(revised.Partitions)
	d.lag = &revised
	for _, m := range d.Members {
		var owned []*lag.PartitionLag
		d.eachAssigned(m, func(_ lag.Partition, p *lag.PartitionLag) {
			if p != nil && (p.State != lag.Stalled || d.isUnexplained(p.Partition)) {
				owned = append(owned, p)
			}
		})
		for _, p := range lag.ReviseStarved(owned) {
			d.starved.add(p.Topic, p.Number)
		}
	}
	d.starved.sorted()
}

// checkStall reports the stalled partitions that no earlier finding accounts for.
func (d *diagnosis) checkStall() {
	if d.has(coordinatorUnavailable) || d.Rebalancing != nil {
		return
	}
	mayBeEmpty := false
	s := d.stalled(func(p *lag.PartitionLag) bool {
		inDoubt := p.Note == lag.MayBeMarker || p.Note == lag.MayBeAborted
		mayBeEmpty = mayBeEmpty || inDoubt
		return !inDoubt && d.isUnexplained(p.Partition)
	})
	if mayBeEmpty && d.lag.Problem == "" {
		d.Unchecked = append(d.Unchecked, sentence.UncheckedLag(sentence.LagMayBeNoMessage))
	}
	if s.partitions == nil {
		return
	}
	f := Finding{Kind: stuck, Severity: s.severity(), Partitions: s.partitions, Since: s.since}
	if len(d.Members) > 0 {
		members := d.owners(s.partitions)
		ids, owners := describeMembers(members)
		f.Members = ids
		d.add(f, sentence.Stuck(d.ID, sentence.Stall{
			At: s.at, Messages: s.messages, LastedMs: s.lasted, Owners: owners, Share: d.Type == groups.Share,
			Brief: f.Severity == Info, Recommits: d.recommits(&s), AdvancesElsewhere: d.advances(members, s.since),
		}))
		return
	}
	// A stopped application may be stopped on purpose, so this never reaches Critical.
	f.Kind, f.Severity = noConsumers, Warning
	if d.lag.Dormant || s.lasted < stallWarning || d.commitsWithoutMembers() && s.lasted < activeCommits {
		f.Severity = Info
	}
	if d.commitsWithoutMembers() && f.Severity == Info {
		d.add(f, sentence.BetweenCommits(d.ID, s.messages, s.lasted))
		return
	}
	d.add(f, sentence.NoConsumers(d.ID, s.messages, s.lasted, d.isSimple(), d.lastMemberTimedOut()))
}

func (d *diagnosis) lastMemberTimedOut() bool {
	return len(d.rebalances) > 0 && slices.ContainsFunc(d.rebalances[0].Pauses, func(p rebalance.Pause) bool {
		return p.Timeout > 0 && p.Epoch == d.rebalances[0].Epoch
	})
}

// recommits reports whether a stalled partition's unchanged offset was committed again well after the stall began.
func (d *diagnosis) recommits(s *stall) bool {
	return slices.ContainsFunc(d.offsets, func(o groups.CommittedOffset) bool {
		return s.partitions.contains(o.Topic, o.Partition) && o.CommitTimestamp > max(o.UnchangedSince, s.since+s.lasted/2)
	})
}

// advances reports whether each of the members has committed a new offset well after the given time.
func (d *diagnosis) advances(members []*groups.Member, since int64) bool {
	for _, m := range members {
		advanced := false
		d.eachAssigned(m, func(_ lag.Partition, p *lag.PartitionLag) {
			advanced = advanced || p != nil && p.State != lag.Stalled && p.CommittedAt > (since+d.lag.At)/2
		})
		if !advanced {
			return false
		}
	}
	return len(members) > 0
}

// checkRate reports partitions whose lag is growing although the group commits.
func (d *diagnosis) checkRate() {
	falling, rates, count := d.inState(lag.FallingBehind)
	if falling == nil {
		d.checkBacklog()
		return
	}
	f := Finding{Kind: fallingBehind, Severity: byDuration(rates.AgeMs, behindWarning, never), Partitions: falling}
	f.Members, _ = describeMembers(d.owners(falling))
	if count == 1 && d.Type != groups.Share && d.isHot(falling, rates.Produced) {
		f.Kind = hotPartition
		d.add(f, sentence.HotPartition(d.ID, falling, rates))
		return
	}
	canScale := d.Type == groups.Share || len(d.Members) < len(slices.Collect(d.lagging))
	d.add(f, sentence.FallingBehind(d.ID, falling, rates, canScale))
}

// isHot reports whether a partition receives at least twice as many messages as each other partition of its topic. That
// is unknown, and the result is false, unless the topic has other partitions and all of their rates are known.
func (d *diagnosis) isHot(partition partitions, writeRate float64) bool {
	siblings, name := 0, ""
	for p := range d.lagging {
		if partition[p.Topic] == nil || partition.contains(p.Topic, p.Number) {
			continue
		}
		if p.State == lag.Unknown || 2*p.WriteRate > writeRate {
			return false
		}
		siblings, name = siblings+1, p.Topic
	}
	topic, exists := d.topics.ByName(name)
	return exists && siblings == topic.NumPartitions()-1
}

// checkBacklog reports a backlog that is not growing. It is a warning only if it is old and is not shrinking either.
func (d *diagnosis) checkBacklog() {
	if steady, rates, _ := d.inState(lag.Behind); steady != nil {
		severity := Info
		if rates.Consumed > 0 { // otherwise, the rate is not known yet
			severity = byDuration(rates.AgeMs, backlogWarning, never)
		}
		d.add(Finding{Kind: behind, Severity: severity, Partitions: steady}, sentence.Behind(d.ID, steady, rates, false))
	} else if shrinking, rates, _ := d.inState(lag.CatchingUp); shrinking != nil {
		d.add(Finding{Kind: behind, Severity: Info, Partitions: shrinking}, sentence.Behind(d.ID, shrinking, rates, true))
	}
}

// inState returns the partitions that are in a lag state, their combined rates, and their number.
func (d *diagnosis) inState(state lag.State) (found partitions, rates sentence.Rates, count int) {
	for p := range d.lagging {
		if p.State == state {
			count++
			found.add(p.Topic, p.Number)
			if d.starved.contains(p.Topic, p.Number) {
				(*partitions)(&rates.Starved).add(p.Topic, p.Number)
			}
			rates.Consumed, rates.Produced = rates.Consumed+p.ReadRate, rates.Produced+p.WriteRate
			// For a group that commits rarely, the current age mostly measures the commit interval.
			rates.AgeMs = max(rates.AgeMs, cmp.Or(p.AgeAtCommit, p.Age.Likely))
		}
	}
	return found, rates, count
}
