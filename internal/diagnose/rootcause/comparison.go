package rootcause

// Comparison holds the facts about a stall that are true whatever its cause. Each text consists of complete sentences, and is
// empty if the fact is unknown. Names from Kafka are escaped in it.
type Comparison struct {
	// Scope says which partitions stopped, whether together, and what they share that the advancing partitions lack.
	Scope string
	// Change says whether the members were replaced when the partitions stopped.
	Change string
	// Outcome summarizes the attempts since then.
	Outcome string
	// Attempts lists the owners of the stalled partitions, oldest first. Omitted counts the attempts that a long list lacks
	// after its first entry.
	Attempts []Attempt
	Omitted  int
}

// Attempt is a period in which one member owned a stalled partition. Times are Unix milliseconds.
type Attempt struct {
	MemberID, InstanceID, ClientID, Host string
	// From is when the member was assigned the partition, or 0 if that is unknown. Until is when it was removed from the group,
	// or 0 if it is still a member.
	From, Until int64
	// IsIncumbent is set if the member already owned the partition when it stopped.
	IsIncumbent bool
	// Elsewhere says whether the member committed a new offset in another partition during the stall.
	Elsewhere Progress
}

// Progress says whether a member has committed a new offset. Released names are API.
type Progress string

// These are the values of Progress.
const (
	Advanced        Progress = "yes"
	DidNotAdvance   Progress = "no"
	UnknownProgress Progress = "unknown"
)
