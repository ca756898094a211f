package api

// RelatedFinding is a finding that is reported under another subject, but also concerns the diagnosed one.
type RelatedFinding struct {
	// Group is the ID of the group that has the finding. It is absent if the finding has a subject.
	Group string `json:"group,omitempty"`
	Finding
}

// MaxRelated limits Diagnosis.Related.
const MaxRelated = 10
