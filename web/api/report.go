package api

// Report is the response of /v1/report.
type Report struct {
	// Since is the start of the period. For one incident, the period includes some time before and after it.
	Since Time `json:"since"`
	// Until is the end of the period.
	Until Time `json:"until"`
	// Incidents lists the incidents of groups that the report describes, critical ones first and then oldest first.
	Incidents []Incident `json:"incidents"`
	// ClusterIncidents lists the other incidents that it describes, in the same order. It is absent if there are none.
	ClusterIncidents []Incident `json:"clusterIncidents,omitempty"`
	// Markdown is the report. Its wording may change.
	Markdown string `json:"markdown"`
	// Document is what [Report.Markdown] renders. The report command omits it.
	Document *Document `json:"document,omitempty"`
	// Story is present for one incident. It lists what happened, oldest first, including the members' departures and returns.
	Story []StoryEvent `json:"story,omitempty"`
	Completeness
}

// StoryEvent is one step of an incident.
type StoryEvent struct {
	// At is when it happened.
	At Time `json:"at"`
	// Kind says what it happened to: incident, member, group or cluster.
	Kind string `json:"kind"`
	// Text describes it. Its wording may change.
	Text string `json:"text"`
}
