package api

// Attention summarizes the groups that have a critical finding or a warning.
type Attention struct {
	// Count is the number of such groups.
	Count int `json:"count"`
	// Critical is the number of groups with a critical finding.
	Critical int `json:"critical,omitempty"`
	// Warning is the number of groups whose most severe finding is a warning.
	Warning int `json:"warning,omitempty"`
	// Explained is the number of groups whose leading finding has [Finding.ExplainedBy]. Within a severity, they are listed last.
	Explained int `json:"explained,omitempty"`
	// Groups lists the 10 most urgent groups. Up to a total of 50, it also lists every group with a critical finding, and up to
	// 10 groups with a warning whose lag is growing. Within a severity, groups that have lost messages come first. Next are
	// warnings about a growing lag, the groups with the most affected messages, and the oldest problems. Of a [Cohort], it lists
	// only the example.
	Groups []GroupFinding `json:"groups"`
	// Onsets lists the 100 largest sets of groups whose problems began together, however small. It is present only with `local=true`.
	Onsets []Cohort `json:"onsets,omitempty"`
}

// GroupFinding is a group with its most severe finding.
type GroupFinding struct {
	// Group is the group ID.
	Group string `json:"group"`
	// Labels is the same as [Group.Labels].
	Labels map[string]string `json:"labels,omitempty"`
	// LagMessages is the group's consumer lag in messages. It is absent if it is 0 or unknown.
	LagMessages int64 `json:"lagMessages,omitempty"`
	// LagIsGrowing is true if the group is stalled or falling behind while producers write.
	LagIsGrowing bool `json:"lagIsGrowing,omitempty"`
	// Cohort is present if the group is the example of many groups whose problems began together.
	Cohort *Cohort `json:"cohort,omitempty"`
	Finding
}
