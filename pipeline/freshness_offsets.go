package pipeline

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/groups/offsetslog"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/internal/replay/pollreport"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/kafka"
)

const retryAdvice = "wait; kraftside keeps retrying"

// checkpointDelay is how long a replica's high watermark takes to reach a sidecar that reads from disk. By default, the
// broker checkpoints it every 5 s. The file is read once a second, and the last second allows for the replay.
const checkpointDelay = 7 * time.Second

// offsetsObstacles returns the reasons why the groups are not caught up with __consumer_offsets.
func (v *View) offsetsObstacles(now time.Time) (all Freshness) {
	if a := &v.Assignment; a.Problem != nil || !a.Known {
		o := Obstacle{What: "the partitions of " + kafka.OffsetsTopic + " are not known yet", Do: retryAdvice}
		if a.Problem != nil {
			o = problemObstacle(a.Problem, now)
			if a.Polled {
				o.What = "poll the groups: " + o.What
			} else {
				o.What = kafka.OffsetsTopic + ": " + o.What
			}
		}
		if !a.Known {
			o.Effect, o.Since = Unknown, time.Time{}
			if len(v.Partitions) > 0 { // restored from the store
				o.Effect = Outdated
			}
		}
		all = append(all, o)
	}
	partitions := v.followedPartitions()
	if o, loading := loadingObstacle(partitions, now); loading {
		if v.Assignment.Polled {
			o.What, o.Do = "the first poll of the groups has not finished", "wait"
		}
		all = append(all, o)
	}
	return append(all, v.partitionObstacles(partitions, now)...)
}

func (v *View) notStarted(number int32) Partition {
	leader := groups.Coordinator(v.Image, number)
	return Partition{
		Partition: number, Leader: kafka.NoNode, Next: kafka.UnknownOffset, End: kafka.UnknownOffset, Loading: true,
		Problem:     v.unstarted[number],
		Answers:     v.owns(number, leader),
		Coordinator: leader,
		Hidden:      true,
	}
}

// problemObstacle converts an error reading __consumer_offsets to an Obstacle. Most errors make the data outdated
// immediately. An error that a leader election or a broker restart can cause does so only after gracePeriod.
func problemObstacle(p *offsetslog.Problem, now time.Time) Obstacle {
	o := Obstacle{
		Effect: Outdated, Since: p.Began(), What: withoutAdvice(p, p.Advice), Do: cmp.Or(p.Advice, retryAdvice),
	}
	transient := p.Kind == offsetslog.Unreachable || p.Kind == offsetslog.NoLeader || p.Kind == offsetslog.BadAnswer
	if transient && now.Sub(o.Since) <= gracePeriod {
		o.Effect = Current
	}
	return o
}

// loadingEffect returns how up to date a partition's groups are, based only on the partition's loading state.
func (p *Partition) loadingEffect() Currency {
	switch {
	case p.Hidden:
		return Unknown
	case p.Loading:
		return Outdated
	}
	return Current
}

// loadingObstacle returns a single Obstacle that summarizes the partitions that are still loading, or false if there
// are none. It skips partitions that cannot be read because of a problem, since waiting will not make them load.
func loadingObstacle(partitions []Partition, now time.Time) (o Obstacle, found bool) {
	loading := 0
	for i := range partitions {
		p := &partitions[i]
		if !p.Loading || p.Problem != nil {
			continue
		}
		loading++
		if p.Answers {
			o.Partitions, o.Effect = append(o.Partitions, p.Partition), max(o.Effect, p.loadingEffect())
		}
	}
	if loading == 0 {
		return o, false
	}
	percent, left := loadProgress(partitions, now)
	o.What = fmt.Sprintf("%d of %d partitions of %s are loading: %d%% read",
		loading, len(partitions), kafka.OffsetsTopic, percent)
	if left >= 0 {
		o.What += fmt.Sprintf(", about %s left", humanize.Seconds(left.Milliseconds()))
	}
	o.Do = "wait; until then their groups are omitted or shown in their last known state"
	return o, true
}

// partitionObstacles returns one Obstacle per distinct cause, each listing the partitions that it affects.
func (v *View) partitionObstacles(partitions []Partition, now time.Time) (all Freshness) {
	type cause struct{ what, do string }
	merged, numbers := make(map[cause]Obstacle), make(map[cause][]int32)
	for i := range partitions {
		p := &partitions[i]
		o, found := v.partitionObstacle(p, now)
		if !found {
			continue
		}
		c := cause{o.What, o.Do}
		numbers[c] = append(numbers[c], p.Partition)
		m := merged[c]
		if p.Answers && o.Effect != Current {
			m.Effect, m.Partitions = max(m.Effect, o.Effect), append(m.Partitions, p.Partition)
			if m.Since.IsZero() || o.Since.Before(m.Since) {
				m.Since = o.Since
			}
		}
		merged[c] = m
	}
	for c, o := range merged {
		o.What, o.Do = fmt.Sprintf("%s, partitions %v: %s", kafka.OffsetsTopic, numbers[c], c.what), c.do
		if v.Assignment.Polled { // the partitions may be only an assumption
			o.What = "poll the groups: " + c.what
		}
		all = append(all, o)
	}
	sorting.Func(all, func(a, b Obstacle) int { return cmp.Compare(a.What, b.What) })
	return all
}

func (v *View) partitionObstacle(p *Partition, now time.Time) (o Obstacle, found bool) {
	hasOldBacklog := p.hasOldBacklog(now)
	switch {
	case p.Problem != nil:
		o = problemObstacle(p.Problem, now)
		if hasOldBacklog { // a new problem does not start another grace period
			o.Effect, o.Since = Outdated, p.unreadSince
		}
		o.Effect = max(o.Effect, p.loadingEffect())
		return o, true
	case !p.ReadAt().IsZero() && now.Sub(p.ReadAt()) > pollreport.MaxAge:
		return Obstacle{
			Effect: Outdated, Since: p.ReadAt(), What: "the last update is more than " + humanize.Seconds(pollreport.MaxAge.Milliseconds()) + " old",
			Do: "raise poll.max-connections or poll.max-requests-per-second, if they are set",
		}, true
	case !p.Loading && !p.leaderReplaced.IsZero() && now.Sub(p.leaderReplaced) > gracePeriod:
		// A broker that was frozen or cut off keeps serving its old log until it learns of the election.
		return Obstacle{
			Effect: Outdated, Do: retryAdvice,
			What: fmt.Sprintf("kraftside still reads from broker %d, which is no longer the leader", p.Leader),
		}, true
	case p.OnDisk && p.Answers && !v.replicaInSync(p):
		return Obstacle{
			Effect: Outdated,
			What: fmt.Sprintf("kraftside reads the log directory of broker %d, "+
				"but that broker is down or its replica is out of sync", p.Replica),
			Do: "check that broker, or set offsets.source to kafka",
		}, true
	case p.Answers && !p.replicaJoined.IsZero() && now.Sub(p.replicaJoined) < checkpointDelay:
		return Obstacle{
			Effect: Outdated, Do: "wait a few seconds",
			What: fmt.Sprintf("broker %d has just joined the ISR, "+
				"and may not have checkpointed its high watermark yet", p.Replica),
		}, true
	case hasOldBacklog:
		return Obstacle{
			Effect: Outdated, Since: p.unreadSince, What: "kraftside has not caught up with the latest records",
			Do: "wait; if this persists, check groups.max-bytes-per-second, kraftside's CPU limit and its consumer_byte_rate quota",
		}, true
	}
	return o, false
}

func (p *Partition) hasOldBacklog(now time.Time) bool {
	return p.Answers && !p.unreadSince.IsZero() && now.Sub(p.unreadSince) > gracePeriod
}

// IsBehindOnGroups reports whether some groups are outdated only because the sidecar reads __consumer_offsets too slowly.
func (v *View) IsBehindOnGroups(now time.Time) bool {
	for i := range v.Partitions {
		p := &v.Partitions[i]
		if isReadable := p.Problem == nil && !p.Loading; isReadable && p.hasOldBacklog(now) {
			return true
		}
	}
	return false
}

// HasLatestRecords reports whether the view has a __consumer_offsets partition's records up to the last few seconds. Unlike
// Freshness, it judges a partition that the sidecar only follows as strictly as one that it is responsible for.
func (v *View) HasLatestRecords(number int32, now time.Time) bool {
	p, isFollowed := v.Partition(number)
	if !isFollowed || v.Metadata.Offline {
		return isFollowed
	}
	p.Answers = true
	o, _ := v.partitionObstacle(&p, now)
	// Only current metadata shows that a replica on disk is still in sync.
	mayBeOutOfSync := p.OnDisk && v.metadataObstacles(now).Metadata() != Current
	mayBeOld := mayBeOutOfSync || !v.suspendedAt.IsZero()
	return !p.Loading && o.Effect == Current && !mayBeOld
}

// replicaInSync reports whether the broker whose log files are being read still receives the partition's records. On
// disk, a stopped broker looks exactly like an idle broker, so only the metadata can show the difference.
func (v *View) replicaInSync(p *Partition) bool {
	topic, ok := v.Image.Topics().ByName(kafka.OffsetsTopic)
	var state image.Partition
	if !v.MetadataKnown() || !ok || !topic.Partition(p.Partition, &state) {
		return true // there is no evidence to the contrary
	}
	return state.Leader != kafka.NoNode && slices.Contains(state.Isr, p.Replica)
}
