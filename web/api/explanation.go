package api

// Explanation is the response of /v1/explanation: one rebalance and its group, with the text that the CLI prints.
type Explanation struct {
	// Answer is what explain shows by default. It is absent if the request selects a rebalance.
	Answer *Answer `json:"answer,omitempty"`
	// Document lays out [Explanation.Answer], and is absent if that is.
	Document *Document `json:"document,omitempty"`
	// Words holds the text that the explain command prints.
	Words Words `json:"words"`
	// Rebalance is the requested rebalance, by default the newest. It is null if no rebalance is known.
	Rebalance *Rebalance `json:"rebalance"`
	// Episode is the episode that contains the rebalance, or null.
	Episode *Episode `json:"episode"`
	// UnobservedEpoch is the same as [Rebalances.UnobservedEpoch].
	UnobservedEpoch int32 `json:"unobservedEpoch,omitempty"`
	// Group is the group's current state. It is null if the group no longer exists or its instance did not respond.
	Group *Group `json:"group"`
	// Incidents lists the group's incidents, latest start first. It is absent if a particular rebalance was requested.
	Incidents []Incident `json:"incidents,omitempty"`
	// Health is as in [Summary.Health]. It is absent if the group is.
	Health string `json:"health,omitempty"`
	// BrokerLog is absent if no sidecar reads its broker's application log.
	BrokerLog *BrokerLog `json:"brokerLog,omitempty"`
	// FormerTopics maps the IDs of deleted topics, as they appear in the rebalance, to their names.
	FormerTopics map[string]string `json:"formerTopics,omitempty"`
	// TraceURL links to the rebalance's trace. It is null unless http.trace-url is set.
	TraceURL *string `json:"traceUrl"`
	// Now is the instance's current time.
	Now Time `json:"now"`
	Completeness
}

// Words holds the human-readable text of an Explanation. The wording may change between kraftside versions.
type Words struct {
	// Sentence is the headline of the explain command. It is empty if there is nothing to report.
	Sentence string `json:"sentence"`
	// Cost holds the lines about the cost of the rebalance.
	Cost []string `json:"cost"`
	// Members holds the lines about the members in the rebalance.
	Members []string `json:"members"`
	// Verdict holds the lines about the group's current verdict.
	Verdict []string `json:"verdict"`
	// Lag holds the lines about the group's current consumer lag.
	Lag []string `json:"lag"`
	// Remarks holds the lines about the findings, and about rebalances that are missing from the end of the history.
	Remarks []string `json:"remarks"`
}
