package brokerlog

import "slices"

// The formats in this file are from the old coordinator (kafka.coordinator.group, Kafka 3.3 to 3.9), the new one
// (org.apache.kafka.coordinator.group, Kafka 4.0 to 4.4), StandardAuthorizer and AclAuthorizer. They omit the final period.
// If several match a message, the first one counts.

// batchTooLarge names no group. The parser applies it to the failed write that follows it.
const batchTooLarge Kind = "batchTooLarge"

const (
	leaveGroup = " has left group through explicit `LeaveGroup` request; client reason: {reason}"
	fenced     = " fenced from the group because "
)

var messages = byFirstByte(slices.Concat(
	compile(RebalanceStarted,
		"Preparing to rebalance group {group} in state {} with old generation {epoch} (__consumer_offsets-{}) (reason: {trigger})",
		"Preparing to rebalance group {group} in state {} with old generation {epoch} (reason: {trigger})"),
	compile(EpochReached,
		"Stabilized group {group} generation {epoch} (__consumer_offsets-{}) with {} members",
		"Stabilized group {group} generation {epoch} with {} members",
		"Group {group} with generation {epoch} is now empty{}",
		"[GroupId {group}] Bumped group epoch to {epoch} with metadata hash {}",
		"[GroupId {group}] Bumped group epoch to {epoch}",
		"[GroupId {group}][MemberId {}] Bumped streams group epoch to {epoch} with metadata hash {}"),
	compile("", "[GroupId {}] Static {} temporarily left the {} group"), // which would otherwise be read as a departure
	compile(MemberLeft,
		"Member MemberMetadata(memberId={member}, groupInstanceId={}) has left group {group} through explicit `LeaveGroup`; client reason: {reason}",
		"[Group {group}] Member {member}"+leaveGroup,
		"[GroupId {group}] Dynamic member {member}"+leaveGroup,
		"[GroupId {group}] Static member {member} with instance id {instance}"+leaveGroup,
		"[GroupId {group}] Member {member} left the consumer group",
		"[GroupId {group}] Member {member} left the share group",
		"[GroupId {group}][MemberId {}] Member {member} left the streams group",
		"[GroupId {group}] Static member {member} with instance id {instance} left the consumer group",
		"[GroupId {group}] Static Member {member} with instance id {instance} left the consumer group",
		"[GroupId {group}][MemberId {}] Static member {member} with instance id {instance} left the streams group"),
	compile(SessionExpired,
		"Member {member} in group {group} has failed, removing it from the group",
		"[GroupId {group}] Member {member}"+fenced+"the member session expired",
		"[GroupId {group}] Streams member {member}"+fenced+"the member session expired"),
	compile(JoinTimedOut,
		"Group {group} removed dynamic members who haven't joined: {members}",
		"[GroupId {group}] Member {member}"+fenced+"the classic member failed to join within the rebalance timeout"),
	compile(SyncTimedOut, "[GroupId {group}] Member {member}"+fenced+"the member failed to sync within timeout"),
	compile(RevokeTimedOut, "[GroupId {group}] Member {member}"+fenced+"it failed to transition from epoch {} within {}ms"),
	compile(MemberFenced, "[GroupId {group}] Static member {member} with instance id {instance} is fenced by existing member {}"),
	because("another member has the same group.instance.id", compile(JoinRefused,
		"[GroupId {group}] Static member {member} with instance id {instance} cannot join the group because the instance id is owned by member {}")),
	compile(JoinRefused,
		"Cannot join the consumer group {group} with the classic protocol because {reason}",
		"Cannot upgrade classic group {group} to consumer group because {reason}",
		"Cannot upgrade classic group {group} to consumer group: {reason}"),
	compile(WriteFailed,
		"Appending metadata message for group {group} generation {epoch} failed due to {reason}, returning UNKNOWN error code to the client",
		"Appending metadata message for group {group} generation {epoch} failed due to unexpected error: {reason}",
		"Failed to persist metadata for group {group} static member {member} with group instance id {instance} due to {reason}. Reverting to old member id {}",
		"Failed to persist metadata for group {group}: {reason}",
		"Failed to write empty metadata for group {group}: {reason}"),
	compile(batchTooLarge, "Failed to write a batch of {} because it is larger than the maximum batch size of {}",
		"Writing records to {} failed due to: The request included a message larger than the max message size{}"),
	compile(LoadFailed, "Failed to load metadata from {group} with epoch {} due to {reason}", "Error loading offsets from {group}"),
	compile(Denied, "Principal = {principal} is Denied {}peration = {operation} from host = {host} on resource = {type}:LITERAL:{group} "+
		"for request = {request} with resourceRefCount = {}"),
	compile("", aboutGroups...),
	compile("", aboutCoordinator...),
))

// triggers holds the formats of the reason in a RebalanceStarted.
var triggers = slices.Concat(
	compile(MemberJoined, "Adding new member {member} with group instance id {}; client reason: {reason}"),
	compile(MemberRejoined,
		"Leader {member} re-joining group during {}; client reason: {reason}",
		"Member {member} joining group during {}; client reason: {reason}",
		"Updating metadata for member {member} during {}; client reason: {reason}",
		"Updating metadata for static member {member} with instance id {instance}; client reason: {reason}",
		"Group's selectedProtocol will change because static member {member} with instance id {instance} joined with change of protocol; client reason: {reason}"),
	compile(MemberLeft, "Removing member {member} on LeaveGroup; client reason: {reason}", "explicit `LeaveGroup` request for {members} members"),
	compile(SessionExpired, "removing member {member} on heartbeat expiration"),
	compile(SyncTimedOut, "Removing {members} on pending sync request expiration"),
	compile(WriteFailed, "Error {reason} when storing group assignment{}", "Error when storing group assignment{}"),
	compile("", "Freshly-loaded group {}", "Downgrade group {}"),
)

// aboutGroups lists the messages about a group that are ignored, because the records say the same, or because they omit the group.
var aboutGroups = []string{
	"Assignment received from leader {}",
	"Attempt to add rejoining member {}",
	"Cannot downgrade {}",
	"Dynamic Member with unknown member id joins group {}",
	"Dynamic member with unknown member id joins group {}",
	"Failed to parse Consumer Protocol {}",
	"Group leader [member{}",
	"Group {} could not complete rebalance because no members rejoined",
	"Group {} is dead, skipping rebalance stage",
	"Group {} transitioned to Dead in generation {}",
	"Loaded {} with {} members",
	"Loading group metadata for {}",
	"Pending dynamic member with id {}",
	"Pending member {}",
	"Received notification of heartbeat expiration {}",
	"Received unexpected notification of sync expiration {}",
	"Request memberId={} is fenced by {}",
	"Sending empty assignment to member {}",
	"Setting empty assignments for members {}",
	"Static member which joins during Stable stage {}",
	"Static member with groupInstanceId={}",
	"The following {} were deleted: {}",
	"Unloading group metadata for {}",
	"group: {} has received offset commits from consumers as well as transactional producers{}",
	"[Group {}] Pending member {}",
	"[GroupId {}] Assignment configurations changed {}",
	"[GroupId {}] Computed {}",
	"[GroupId {}] Configuring the topology {}",
	"[GroupId {}] Converted the {}",
	"[GroupId {}] Couldn't {} regular expression {}",
	"[GroupId {}] Creating a simple consumer group {}",
	"[GroupId {}] Dynamic member with unknown member id joins {}",
	"[GroupId {}] Member initialized the topology {}",
	"[GroupId {}] Member joined with stale topology epoch {}",
	"[GroupId {}] Member {}joins the {} group{}",
	"[GroupId {}] Member {}updated its {}",
	"[GroupId {}] Member{} new assignment state: {}",
	"[GroupId {}] Scanned {} topics to refresh regular expressions {}",
	"[GroupId {}] Skipping delayed target assignment{}",
	"[GroupId {}] Static {}joins the {} group{}",
	"[GroupId {}] Topic configuration {}",
	"[GroupId {}] Valid topic configuration found {}",
	"[GroupId={}] Unload{}",
}

// aboutCoordinator lists the ignored messages that concern no group.
var aboutCoordinator = []string{
	"Already loading {}", "Closing {}", "Coordinator runtime {}", "Elected as {}", "Event processor {}", "Finished {}", "Generated {}",
	"Ignored {}", "Not loading {}", "Not removing {}", "Removed {}", "Resigned as {}", "Scheduling {}", "Shutdown {}", "Shutting down{}",
	"Skipped the materialization {}", "Start{}", "The coordinator {}", "The write event {}", "Execution of {}", "Principal = {} is Allowed {}",
	"Writing records to {}", "Failed to write records to {}", "Partition end offset fetch failed {}",
	"Failed to write the transaction marker to {}", "Failed to flush the pending records to {}",
	"failAll({}", "Group coordinator is already shutting down{}",
}

func because(reason string, templates []*template) []*template {
	for _, t := range templates {
		t.reason = reason
	}
	return templates
}

func byFirstByte(templates []*template) (index [256][]*template) {
	for _, t := range templates {
		first := t.literals[0][0]
		index[first] = append(index[first], t)
	}
	return index
}
