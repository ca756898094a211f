// Package scenarios holds the table of scenarios that kraftside is graded against: publicly reported group problems,
// further faults, and healthy groups, played by real clients. `make record-score` plays them on real Kafka, and saves one
// recording per batch in testdata. Package score replays the recordings.
package scenarios
