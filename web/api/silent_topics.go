package api

// SilentTopics describes the topics of a group that receive no messages. It is no problem of the group.
type SilentTopics struct {
	// Topics is sorted. It lists all of the group's topics if [SilentTopics.IsAll] is true, and otherwise those with a finding.
	Topics []string `json:"topics"`
	// IsAll is true if the group has no lag and all its topics are silent, so that it has nothing to consume.
	IsAll bool `json:"isAll,omitempty"`
	// Summary names the topics and the time, as a clause. Its wording may change.
	Summary string `json:"summary"`
	// Reported is the topic with the most severe finding, if there is one.
	Reported string `json:"reported,omitempty"`
	// Why gives the cause of that finding, if it is known. Its wording may change.
	Why string `json:"why,omitempty"`
}
