package whatif

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog/record"
)

// These metadata.version levels are used to infer a broker's Kafka version from the highest level that the broker
// supports.
const (
	newest39   = 21 // 3.9-IV0
	newest40   = 25 // 4.0-IV3
	supports41 = 26 // 4.1-IV0
	supports42 = 28 // 4.2-IV0
	newest43   = 30 // 4.3-IV0
	// newest41 is 4.2-IV1. Kafka 4.1 brokers support it when unstable.feature.versions.enable is set, which streams
	// groups require in that release. Such brokers can be distinguished from 4.2 brokers only by a group's records.
	newest41 = 29
)

// kafka3Levels maps each Kafka 3.x release to the range of the highest metadata.version level that its brokers support.
var kafka3Levels = map[string][2]int16{
	"3.3": {4, 7}, "3.4": {8, 8}, "3.5": {9, 11}, "3.6": {12, 14}, "3.7": {15, 19}, "3.8": {20, 20}, "3.9": {21, newest39},
}

// laterLevels is like kafka3Levels, for the releases after which coordinators store the same records.
var laterLevels = map[string][2]int16{"4.2": {supports42, newest41}, "4.3": {newest43, newest43}, "4.4": {newest43 + 1, math.MaxInt16}}

// oldestIn4 is 3.3-IV3, the lowest finalized metadata.version level with which Kafka 4.x starts.
const oldestIn4 = 7

// supported returns the highest metadata.version that a broker supports, or 0 if it advertises none.
func supported(broker *image.Broker) int16 { return highestLevel(broker.Features) }

func highestLevel(features []image.SupportedFeature) int16 {
	for _, f := range features {
		if f.Name == image.MetadataVersionFeature {
			return f.Max
		}
	}
	return 0
}

// upgrade adds a rolling upgrade of the brokers that run Kafka version c.From to a later version.
func (b *builder) upgrade(c *Change) error {
	if levels, ok := kafka3Levels[c.From]; ok {
		if err := b.allows4(); err != nil {
			return err
		}
		return b.roll("Kafka "+c.From, levels[0], levels[1], newest40, wording.PlanCoordinatorRuns("4.0", true))
	}
	if levels, ok := laterLevels[c.From]; ok {
		return b.roll("Kafka "+c.From, levels[0], levels[1], 0, wording.PlanBrokersUpgraded)
	}
	switch c.From {
	case "4.0":
		return b.roll("Kafka 4.0", newest39+1, newest40, supports41, wording.PlanCoordinatorRuns("4.1", true))
	case "4.1":
		return b.roll("Kafka 4.1", supports41, newest41, newest41+1, wording.PlanCoordinatorRuns("4.2", true))
	}
	return invalid("cannot predict an upgrade from %.20q: specify a release from 3.3 to 4.4", c.From)
}

// allows4 returns an error unless the brokers of a Kafka 3.x cluster would be able to start on Kafka 4.x.
func (b *builder) allows4() error {
	kraft := false
	for broker := range b.image().Cluster().Brokers() {
		if broker.IsMigratingZkBroker {
			return invalid("%s", wording.PlanUpgradeDuringMigration(broker.ID))
		}
		kraft = kraft || supported(broker) > 0
	}
	if !kraft {
		return invalid("%s", wording.PlanUpgradeUnknownVersion)
	}
	if level := b.image().Features().MetadataVersion(); level > 0 && level < oldestIn4 {
		return invalid("%s", wording.PlanUpgradeNeedsMetadataVersion)
	}
	return nil
}

// downgrade adds a rolling downgrade to Kafka 4.0 of the brokers that run a later version.
func (b *builder) downgrade(c *Change) error {
	if c.To != "4.0" {
		return invalid("cannot predict a downgrade to %.20q: "+
			"the version change itself bumps group epochs only when downgrading to 4.0",
			c.To)
	}
	if err := b.allows40(); err != nil {
		return err
	}
	return b.roll("a Kafka version later than 4.0", supports41, math.MaxInt16, newest40,
		wording.PlanCoordinatorRuns("4.0", false))
}

// roll adds a rolling restart of the brokers whose highest supported metadata.version level is in [first, last]. The
// restarted brokers support the level given by next, which is 0 if it makes no difference. version names their current Kafka version in error messages, and
// the after argument describes the plan step. The restart order is unknown, but affects only a few groups; see
// mayReturn.
func (b *builder) roll(version string, first, last, next int16, after string) error {
	restarts := make(map[kafka.NodeID]*image.Broker)
	for broker := range b.image().Cluster().Brokers() {
		if level := supported(broker); level >= first && level <= last {
			restarts[broker.ID] = broker
		}
	}
	if len(restarts) == 0 {
		return invalid("no registered broker runs %s", version)
	}
	moved := make(map[int32]struct{})
	if t, ok := b.image().Topics().ByName(kafka.OffsetsTopic); ok {
		for number, p := range t.Partitions() {
			if restarts[p.Leader] != nil {
				moved[number] = struct{}{}
			}
		}
	}
	err := b.step(step{after: after, rolls: true, restarts: len(restarts)}, func(r *recorder) {
		for _, broker := range restarts {
			r.add(inRelease(broker, cmp.Or(next, supported(broker))))
		}
	})
	b.plan.steps[len(b.plan.steps)-1].moved = moved
	return err
}

// inRelease returns the registration record of a broker that restarts with a Kafka version whose highest supported
// metadata.version is level.
func inRelease(broker *image.Broker, level int16) *record.RegisterBrokerRecord {
	r := image.BrokerRecord(broker)
	r.BrokerEpoch++
	for i := range r.Features {
		if f := &r.Features[i]; f.Name == image.MetadataVersionFeature {
			f.MaxSupportedVersion = level
		}
	}
	return r
}

// supportedBy40 maps each feature that Kafka 4.0 knows to the highest level that Kafka 4.0 supports.
var supportedBy40 = map[string]int16{
	image.MetadataVersionFeature:       newest40,
	"eligible.leader.replicas.version": 1,
	"group.version":                    1,
	"kraft.version":                    1,
	"transaction.version":              2,
}

// lastLowered is the highest metadata.version level from which a cluster can be downgraded, 4.2-IV1. Controllers refuse
// to downgrade from any higher level, because metadata would be lost (MetadataVersion.checkIfMetadataChanged).
const lastLowered = 29

// allows40 returns an error unless the cluster's brokers and group coordinators would be able to start on Kafka 4.0.
func (b *builder) allows40() error {
	if level := b.image().Features().MetadataVersion(); level > lastLowered {
		return invalid("%s", wording.PlanDowngradeImpossible(image.MetadataVersionText(level)))
	}
	var first []string
	if _, used := b.image().Topics().ByName(kafka.ShareStateTopic); used {
		first = append(first, wording.PlanDowngradeShareGroups(kafka.ShareStateTopic))
	}
	if above, options := b.above40(); len(above) > 0 {
		first = append(first, wording.PlanDowngradeFeatures(above, options))
	}
	if features := b.image().Features(); features.Level("share.version") > 0 || features.Level("streams.version") > 0 {
		first = append(first, wording.PlanDowngradeStopsClients)
	}
	if b.image().Features().MetadataVersion() > newest40 {
		first = append(first, wording.PlanDowngradeNeedsSnapshot)
	}
	if len(first) > 0 {
		return invalid("%s", strings.Join(first, "; "))
	}
	return nil
}

// above40 lists the features whose level Kafka 4.0 does not support, and the kafka-features.sh options that downgrade
// them.
func (b *builder) above40() (above, options []string) {
	for f := range b.image().Features().All() {
		if most := supportedBy40[f.Name]; f.Level > most {
			level := fmt.Sprint(f.Level)
			if f.Name == image.MetadataVersionFeature {
				level = image.MetadataVersionText(f.Level)
			}
			above, options = append(above, f.Name+" "+level), append(options, fmt.Sprintf("--feature %s=%d", f.Name, most))
		}
	}
	return above, options
}

// mayReturn reports whether the coordinator of a __consumer_offsets partition may temporarily move back to a broker
// that has not restarted yet. That broker is the preferred replica, which regains leadership as soon as it is in sync.
// Otherwise, the coordinator's Kafka version changes exactly once, whatever the restart order.
func (p *Plan) mayReturn(partition int32) bool {
	if len(p.steps) == 0 || !p.steps[0].rolls || !p.leadersReturn {
		return false
	}
	var state image.Partition
	if topic, ok := p.Start().Topics().ByName(kafka.OffsetsTopic); !ok ||
		!topic.Partition(partition, &state) || len(state.Replicas) == 0 {
		return false
	}
	preferred := state.Replicas[0]
	return preferred != state.Leader && p.changesRelease(preferred) &&
		!(p.changesRelease(state.Leader) && slices.Contains(state.Isr, preferred))
}

// changesRelease reports whether the rolling restart gives a broker a release that may store other records.
func (p *Plan) changesRelease(id kafka.NodeID) bool {
	before, ok := p.Start().Cluster().Broker(id)
	after, _ := p.End().Cluster().Broker(id)
	return ok && supported(before) != supported(after)
}
