package wording

// These clauses explain why consumer lag is unknown.
const (
	LagCommitsLoading          = "the group's offset commits have not been fully read; see /readyz"
	LagShareOffsetsUnavailable = "share group offsets are only available from brokers, " +
		"and kraftside is not querying any"
	LagNoLeader          = "the partition has no leader"
	LagNoRecentEnd       = "no recent log end offset is available"
	LagMayBeNoMessage    = "the remaining offsets may be transaction markers or aborted records rather than messages"
	LagMayBeAcknowledged = "the coordinator reports only the start offset, and the records after it may have been " +
		"acknowledged"
	LagNoShareStart = "the coordinator reports no start offset: the group has not acknowledged a message yet, " +
		"or its share coordinator is unavailable"
)
