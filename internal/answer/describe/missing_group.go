package describe

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/facts/aclset"
	"github.com/kraftside/kraftside/internal/replay/brokerconfig"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
)

// MissingGroupDetails returns sentences about what a consumer would meet if it tried to join a group that does not exist.
func MissingGroupDetails(v *pipeline.View, id string) []string {
	details := []string{"A client that cannot connect, or that the coordinator refuses, leaves no record. Check its log, its " +
		"group.id and its bootstrap servers."}
	if !v.MetadataKnown() {
		return details
	}
	configs := v.Configs()
	coordinator, text := wouldBeCoordinator(v, configs, id)
	return slices.Concat([]string{text}, groupAccess(v.Image, id), joinLimits(v.Image, configs, coordinator), details)
}

// wouldBeCoordinator returns the broker that would coordinate a group, or kafka.NoNode, and describes it.
func wouldBeCoordinator(v *pipeline.View, configs brokerconfig.Configs, id string) (kafka.NodeID, string) {
	var p image.Partition
	number, _ := v.PartitionOf(id)
	topic, exists := v.Image.Topics().ByName(kafka.OffsetsTopic)
	if !exists || !topic.Partition(number, &p) {
		return kafka.NoNode, withoutOffsetsTopic(v, configs)
	}
	name := humanize.Partition(kafka.OffsetsTopic, number)
	b, isRegistered := v.Image.Cluster().Broker(p.Leader)
	if !isRegistered {
		return kafka.NoNode, "No consumer can join it now, because its partition " + name + " has no leader."
	}
	text := fmt.Sprintf("Its coordinator would be broker %d, the leader of %s.", b.ID, name)
	var listeners []string
	for _, e := range b.EndPoints {
		if v.Image.Provenance().Polled() { // polls show neither the name nor the protocol
			listeners = append(listeners, humanize.Escape(fmt.Sprintf("%s:%d to kraftside", e.Host, e.Port)))
		} else {
			listeners = append(listeners, humanize.Escape(e.Name+" as "+wording.EndPoint(e.SecurityProtocol, e.Host, e.Port)))
		}
	}
	if listeners != nil {
		text += " It advertises " + humanize.And(listeners) + "."
	}
	if needed, known := configs.MinISR().Needed(kafka.OffsetsTopic, &p); known && len(p.Isr) < needed {
		text += " No consumer can join now, because that partition is below min.insync.replicas."
	}
	return b.ID, text
}

func withoutOffsetsTopic(v *pipeline.View, configs brokerconfig.Configs) string {
	if v.Image.Provenance().Polled() && v.NumGroups() > 0 {
		return "Its coordinator is not known, because kraftside may not describe __consumer_offsets."
	}
	text, running, needed := "No group has a coordinator yet, because __consumer_offsets does not exist.", 0, 0
	if v.Image.Provenance().Polled() {
		text = "Its coordinator is not known, because __consumer_offsets does not exist, or kraftside may not describe it."
	}
	for b := range v.Image.Cluster().Brokers() {
		if value, known := configs.Broker(b.ID, "offsets.topic.replication.factor"); known {
			needed, _ = strconv.Atoi(strings.TrimSpace(value)) // Kafka has validated it
		}
		if !b.Fenced {
			running++
		}
	}
	if running < needed {
		text += fmt.Sprintf(" Kafka cannot create it, because offsets.topic.replication.factor is %d, and only %s running.",
			needed, humanize.Plural(running, "broker is", "brokers are"))
	}
	return text
}

// groupAccess says which principals the ACLs allow to join a group.
func groupAccess(m *image.MetadataImage, id string) []string {
	if m.Provenance().Polled() {
		return []string{"Whether ACLs would refuse it is not known, because kraftside does not read the metadata log here."}
	}
	var all []aclset.ACL
	var denied []string
	for a := range m.Acls().All() {
		all = append(all, aclset.ACL(a))
	}
	set := aclset.Of(all...)
	readers := slices.DeleteFunc(set.Readers(aclset.Group, id), func(principal string) bool {
		isDenied := set.Read(principal, "", aclset.Group, id) == aclset.Denied
		if isDenied {
			denied = append(denied, principal)
		}
		return isDenied
	})
	list := func(principals []string) string {
		return humanize.And(humanize.Limit(humanize.Names(principals), humanize.MaxListed))
	}
	text := "ACLs allow READ on this group ID only to " + list(readers) + ", and to super users."
	switch {
	case len(all) == 0:
		text = "The cluster has no ACLs. If it has an authorizer, that may refuse the client all the same."
	case slices.Contains(readers, aclset.Everyone):
		text = "An ACL allows every user to READ this group ID, unless another ACL denies it."
	case !set.Covers(aclset.Group, id):
		text = "No ACL allows READ on this group ID, so only super users can join, unless allow.everyone.if.no.acl.found is set."
	case len(readers) == 0:
		text = "No ACL allows READ on this group ID, so only super users can join."
	}
	if denied != nil {
		text += " An ACL denies it to " + list(denied) + "."
	}
	return []string{text}
}

// joinLimits describes the settings of a coordinator that make it refuse some members.
func joinLimits(m *image.MetadataImage, configs brokerconfig.Configs, coordinator kafka.NodeID) (limits []string) {
	least, hasLeast := configs.Broker(coordinator, "group.min.session.timeout.ms")
	if most, hasMost := configs.Broker(coordinator, "group.max.session.timeout.ms"); hasLeast && hasMost {
		limits = append(limits, "The coordinator refuses classic members whose session.timeout.ms is not between "+humanize.Name(least)+" and "+humanize.Name(most)+".")
	}
	if m.Features().Level("group.version") == 0 && !m.Provenance().Polled() {
		limits = append(limits, "The feature group.version is 0, so Kafka 4 refuses group.protocol=consumer (KIP-848).")
	}
	if overrides, _ := configs.Broker(coordinator, "max.connections.per.ip.overrides"); overrides != "" {
		limits = append(limits, "The coordinator limits the connections of some hosts: max.connections.per.ip.overrides is "+humanize.Name(overrides)+".")
	}
	return limits
}
