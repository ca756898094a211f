package api

import (
	"time"

	"github.com/kraftside/kraftside/kafka"
)

// BusyGroup is a group that rebalanced recently.
type BusyGroup struct {
	// Group is the group ID.
	Group string `json:"group"`
	// Type is the group type.
	Type string `json:"type"`
	// Bumps is the number of epoch bumps in the last 15 minutes.
	Bumps int `json:"bumps"`
}

// RecentChange summarizes a metadata change.
type RecentChange struct {
	// Offset is the offset of the change's last record, or -1 for a polled change.
	Offset kafka.Offset `json:"offset"`
	// Timestamp is when the records were written.
	Timestamp Time `json:"timestamp"`
	// Polled is present if the change is the difference between two polls.
	Polled *Polled `json:"polled,omitempty"`
	// Summary describes the first difference.
	Summary string `json:"summary"`
	// More is the number of other differences.
	More int `json:"moreChanges"`
	// MoreSummary describes up to two significant ones among the other differences. It is absent for a burst.
	MoreSummary string `json:"moreSummary,omitempty"`
	// MoreSummarized is the number of differences that [RecentChange.MoreSummary] describes.
	MoreSummarized int `json:"moreSummarized,omitempty"`
	// Groups is the number of groups that rebalanced as a result.
	Groups int `json:"groups"`
	// Burst is present if the change stands for many similar ones. The other fields then describe the newest, except that
	// [RecentChange.More] and [RecentChange.Groups] cover all of them.
	Burst *ChangeBurst `json:"burst,omitempty"`
}

// ChangeBurst describes a series of similar metadata changes.
type ChangeBurst struct {
	// Kind is the kind of the changes, as in [MetadataChange.Kind].
	Kind string `json:"kind"`
	// Since is when the oldest change was written.
	Since Time `json:"since"`
	// TopicPattern is the pattern of most of the latest topic names, such as `tmp-<uuid>`. It is absent if there is none.
	TopicPattern string `json:"topicPattern,omitempty"`
}

// BusyPeriod is the time window that Status.Busiest covers.
const BusyPeriod = 15 * time.Minute
