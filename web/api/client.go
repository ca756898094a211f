package api

// Framework is the framework that runs a group's members.
type Framework struct {
	// Name is "Kafka Connect worker", "Kafka Connect sink", "Kafka Streams", "Spring Kafka" or "Quix Streams". Later releases
	// may add names.
	Name string `json:"name"`
	// Confidence is "certain" if the group's protocol identifies the framework, and "likely" if only names do.
	Confidence string `json:"confidence"`
}
