package wording

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/kafka"
)

// This file holds text that depends on the client library.

// SettingName is the name that some client libraries give to a setting.
type SettingName struct {
	Name      string
	Libraries []string
}

// ClientSetting formats the name of a client setting. Unless all candidate libraries use the same name, it lists the
// name for each library, and the libraries that lack the setting. It returns "" if there are no names.
func ClientSetting(names []SettingName, lacking []string) string {
	switch {
	case len(names) == 0:
		return ""
	case len(names) == 1 && len(lacking) == 0:
		return names[0].Name
	}
	notes := []string{"in " + humanize.And(names[0].Libraries)}
	for _, n := range names[1:] {
		notes = append(notes, n.Name+" in "+humanize.And(n.Libraries))
	}
	if len(lacking) > 0 {
		notes = append(notes, "not available in "+humanize.Or(lacking))
	}
	return names[0].Name + " (" + strings.Join(notes, "; ") + ")"
}

// Discovery describes how the candidate libraries of a classic group discover new partitions.
type Discovery struct {
	// Library refreshes its metadata periodically, as configured by Setting. Both are empty if no candidate does.
	// Several is set if other candidates do too. DefaultMs is the longest default period of any candidate.
	Library, Setting string
	Several          bool
	DefaultMs        int64
	// OptInLibrary discovers new partitions only if OptInSetting is enabled. Both are empty if it is not a candidate.
	OptInLibrary, OptInSetting string
	// Slower lists the candidates that can take two periods to react.
	Slower []string
}

// PartitionDiscovery returns a clause that says when a classic group discovers new partitions.
func PartitionDiscovery(d Discovery) string {
	const refreshes = " discovers new partitions when it refreshes its metadata, "
	optIn := "only if " + d.OptInSetting + " is enabled, or at the next rebalance"
	var text string
	switch {
	case d.Library == "":
		return d.OptInLibrary + " discovers new partitions " + optIn
	case d.Several:
		text = "the client" + refreshes + "by default within " + humanize.Millis(d.DefaultMs) +
			" (" + d.Setting + " in " + d.Library + ")"
	default:
		text = "the " + d.Library + " client" + refreshes + "every " + d.Setting +
			" (" + humanize.Millis(d.DefaultMs) + " by default)"
	}
	if d.OptInLibrary != "" {
		text += "; " + d.OptInLibrary + " does so " + optIn
	}
	return text + twoIntervals(d.Slower)
}

// twoIntervals returns a clause, with its leading separator, for libraries that can take two metadata refresh intervals
// to react to a change. It returns "" if there are none.
func twoIntervals(libraries []string) string {
	if len(libraries) == 0 {
		return ""
	}
	return "; " + humanize.And(libraries) + " can take two refresh intervals to react"
}

// ClientLibrary describes a group's client library, given the names of the candidates.
func ClientLibrary(candidates []string) string {
	if len(candidates) == 1 {
		return candidates[0] + " (likely)"
	}
	return "unknown; consistent with " + humanize.Or(candidates)
}

// StillClassic returns a message stating which of a consumer group's members still use the classic protocol.
func StillClassic(classic []GroupMember, total int) string {
	verb := " still use"
	if len(classic) == 1 {
		verb += "s"
	}
	return strconv.Itoa(len(classic)) + " of " + humanize.Count(total, "member") + verb + " the classic protocol: " +
		humanize.And(humanize.Limit(MembersInBrief(classic...), humanize.MaxListed))
}

// MigrationBlocked returns a message stating that Kafka would refuse to convert a classic group to a consumer group.
// reason is a value of the API's migrationBlockers field.
func MigrationBlocked(reason string) string {
	const refused = "members with group.protocol=consumer cannot join while classic members are running, because "
	switch reason {
	case "assignmentUserData":
		return refused + "the assignments carry user data; switch to the range assignor or stop all members first"
	case "malformedProtocolData":
		return refused + "Kafka cannot fully parse a member's protocol data; stop all members first"
	case "migrationPolicy":
		return refused + "group.consumer.migration.policy does not allow upgrades"
	}
	return refused + "of " + humanize.Name(reason)
}

// BrokerChangedVisibleRacks returns a message stating that a broker went down or came back, and that clients with a
// rack rejoined because of it.
func BrokerChangedVisibleRacks(broker kafka.NodeID, down bool, topic string) string {
	event := "came back"
	if down {
		event = "went down"
	}
	return fmt.Sprintf("broker %d %s, which changed the replica racks of topic %s for clients that set client.rack",
		broker, event, humanize.Name(topic))
}

// PlanClientRejoins returns a clause stating that a classic group rebalances at its next metadata refresh. setting is
// the client's name for the refresh interval, and slower is as in Discovery.
func PlanClientRejoins(setting string, slower []string) string {
	return "the group leader rejoins when it sees the change, within " + setting + twoIntervals(slower)
}

// PlanLibraryUnconfirmed qualifies a prediction for a library that was recognized only by the shape of its protocol data.
const PlanLibraryUnconfirmed = "this assumes a client library that kraftside has a profile for"

// PlanClientMayNotRejoin returns a clause stating that the given libraries may ignore a change. known is set if the
// group certainly uses one of them.
func PlanClientMayNotRejoin(libraries []string, known bool) string {
	if known {
		return "the group appears to use " + humanize.Or(libraries) + ", which may not rejoin for this change"
	}
	return "whether the group rebalances depends on its client library, which is unknown: " + humanize.And(libraries) +
		" may not rejoin for this change"
}
