package wording

import "github.com/kraftside/kraftside/internal/text/humanize"

// Verdict explains the verdict on a group's metadata hash. Next and Remedy are empty if they do not apply.
type Verdict struct {
	Meaning string
	Next    string // what will settle the verdict
	Remedy  string // a harmless action; docs/runbooks/KraftsideStale.md has the steps, and TestRunbooks checks them
}

// ExplainVerdict explains a metadata hash verdict and its reason, both given by their names in the HTTP API. topics is
// a phrase that names the group's topics.
func ExplainVerdict(verdict, reason, topics string) Verdict {
	switch verdict {
	case "match":
		return Verdict{Meaning: "the hash that the coordinator stored matches the cluster metadata"}
	case "pending":
		return Verdict{
			Meaning: "the metadata of " + topics + " changed, and there is no sign yet that the coordinator has rechecked the hash",
			Next:    "the coordinator rechecks the hash on the next heartbeat, and the group rebalances if it has changed",
		}
	case "stale":
		return Verdict{
			Meaning: "the coordinator's hash is based on older metadata, and will not be refreshed automatically",
			Next:    "the group will rebalance when the metadata of " + topics + " next changes, or when the coordinator moves",
			Remedy: "to choose the timing, reorder a partition's replicas with kafka-reassign-partitions.sh (no data moves); " +
				"restarting a member rarely helps",
		}
	case "drift":
		return Verdict{
			Meaning: "the stored hash matches no state of the metadata log, so the coordinator and the log disagree",
			Next:    "moving the coordinator makes it recompute the hash; first save the metadata log and __consumer_offsets, and report the problem",
		}
	}
	if v, known := unknownVerdicts[reason]; known {
		return v
	}
	if reason == "" {
		return Verdict{Meaning: "the hash cannot be verified"}
	}
	return Verdict{Meaning: "the hash cannot be verified: " + humanize.Escape(reason)}
}

var unknownVerdicts = map[string]Verdict{
	"noMetadata": {Meaning: "the cluster metadata is not known yet", Next: "the hash is compared once the metadata log has been read"},
	"olderThanHistory": {
		Meaning: "the stored hash may be based on metadata that is older than kraftside's history",
		Next:    "the hash can be verified after the group's topics next change, or after the coordinator moves",
	},
	"behindCoordinator": {
		Meaning: "the hash was stored after the last metadata record that kraftside has read",
		Next:    "the hash can be verified once kraftside catches up with the metadata log",
	},
	"notStoredYet": {Meaning: "no hash has been stored since members joined", Next: "the coordinator will store a hash at the next epoch bump"},
	"noMembers": {
		Meaning: "the group is empty, and the coordinator only checks the hash on a heartbeat",
		Next:    "the coordinator will check the hash when a member joins",
	},
	"notPolled": {Meaning: "the stored hash matches no polled metadata; polls miss brief changes and hidden topics"},
	"notReported": {
		Meaning: "the group is polled, and a coordinator does not report the hash that it stored",
		Next:    "the hash can be verified if kraftside reads __consumer_offsets",
	},
	"tooManyMixes": {Meaning: "the group's topics changed too often to try every combination of their states"},
}

// NoHash explains why a group has no metadata hash. storesZero is true if the coordinator stored a hash of zero.
func NoHash(classic, storesZero bool) string {
	switch {
	case classic:
		return "classic groups have no hash"
	case storesZero:
		return "the coordinator's Kafka version stores a hash of 0 for this group, regardless of the metadata"
	}
	return "the coordinator's Kafka version does not store a hash"
}
