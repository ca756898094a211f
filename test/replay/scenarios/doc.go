// Package scenarios is the library of scenarios that kraftside is graded against: publicly reported group problems, further
// faults, and healthy groups, played by real clients.
//
// The fault_*_test.go files hold the scenarios by kind of fault, and healthy_*_test.go the other healthy ones. Each scenario
// has its truth, its play function and the name of its batch. The other files are the harness, and remedies_*_test.go holds
// the trials of the remedies.
//
// `make record WHAT=scenarios` plays a batch on real Kafka, and saves its recording in testdata. Package score replays the
// recordings, for the scoreboard and for `make answer`.
package scenarios
