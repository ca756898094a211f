//go:build unix

package scenarios

import "time"

// batch describes how the scenarios that name it are played: concurrently, on one cluster.
type batch struct {
	cluster cluster
	// asked, if not zero, is the earliest time of a question.
	asked minute
	// ends, if not zero, is when all workloads stop. The play functions then ask their own questions, and can repair their faults.
	ends minute
	// lingers is how long the recording continues after the last workload has stopped.
	lingers time.Duration
	// faultCohort and healthyCohort are the default score.Truth.Cohort of the scenarios with and without a fault.
	faultCohort, healthyCohort string
	// hasClientLogs is set for the batches that are graded in client-logs.txt instead of scoreboard.txt.
	hasClientLogs bool
	// hasOpenQuestions is set if the play functions call question, which names no subject. The client logs are then recorded too.
	hasOpenQuestions bool
	// isErratic is set if brokers fail so often that two replays see different states, depending on which broker each request reaches.
	isErratic bool
}

// batches holds every batch by name. Each is recorded in testdata/NAME.zip. To add a scenario without re-recording others,
// give it a batch of its own.
var batches = withBlind4(map[string]batch{
	"racks":     {cluster: shortTimeouts}, // a rack change affects every group
	"costs":     {cluster: defaultTimeouts},
	"trial":     {cluster: singleReplica},
	"reports":   {cluster: shortTimeouts},
	"findings":  {cluster: production},
	"baselines": {cluster: longRunning, ends: timetableEnds, healthyCohort: "applications"},
	"frameworks": {
		cluster: frameworksCluster, asked: frameworksAsked, faultCohort: "frameworks", healthyCohort: "healthy frameworks",
	},

	"causes-cluster": {cluster: matrixCluster, asked: matrixAsked, faultCohort: "faults"},
	"causes-client":  {cluster: matrixCluster, asked: matrixAsked, faultCohort: "faults"},
	// This third of the matrix was not run while the causes were written: the 13 faults whose names have the lowest SHA-256 hashes.
	"causes-held-out": {cluster: matrixCluster, asked: matrixAsked, faultCohort: "held-out faults"},

	"twins": {cluster: twinsCluster, asked: twinsAsked, lingers: 100 * time.Second, faultCohort: "twins"},

	"fetch-paths": {cluster: fetchPathsCluster, asked: fetchPathsAsked, faultCohort: "fetch paths"},

	"crash-loops": {cluster: crashLoopsCluster, asked: crashLoopsAsked, faultCohort: "crash loops"},

	// These batches have faults whose subject is not a group, so they are also replayed with one sidecar per broker.
	"outages":  {cluster: outageCluster, ends: outagesEnd},
	"blackout": {cluster: outageCluster, ends: blackoutEnds},
	// These also have three voters, and the readings that each sidecar takes of its broker.
	"quorum":      {cluster: quorumCluster, ends: quorumEnds},
	"power-loss":  {cluster: witnessedCluster(everyBroker), ends: powerLossEnds},
	"flapping":    {cluster: witnessedCluster(everyBroker), ends: flappingEnds},
	"isolation":   {cluster: isolationCluster, ends: isolationEnds},
	"listeners":   {cluster: listenersCluster(), ends: listenersEnd},
	"replication": {cluster: replicationCluster, ends: replicationEnds},
	"disks":       {cluster: disksCluster(), ends: disksEnd},
	"routine":     {cluster: operationsCluster(), ends: operationsEnd},

	// These batches have the applications' logs and thread dumps, and their own scoreboard.
	"client-logs": {cluster: loggedCluster(everyService...), asked: loggedAsked, faultCohort: "services", healthyCohort: "healthy services", hasClientLogs: true},

	"client-logs-spring": {cluster: loggedCluster(springKafka), asked: loggedAsked, faultCohort: "services", hasClientLogs: true},
	// This batch repeats some faults of client-logs with services that the log reader has not seen.
	"client-logs-unseen": {
		cluster: loggedCluster(unseenServices...), asked: loggedAsked, faultCohort: "unseen services", hasClientLogs: true,
	},

	// These are the rounds of the blind trial. testdata/NAME.md lists their reports, with the needed answers.
	"blind-1": {cluster: reportCluster(blind1OffsetsPartitions, prepareBlind1), faultCohort: "blind-1", healthyCohort: "blind-1-healthy"},
	"blind-2": {cluster: reportCluster(blind2OffsetsPartitions, prepareBlind2), faultCohort: "blind-2", healthyCohort: "blind-2-healthy"},
	"blind-3": {cluster: blind3Cluster, faultCohort: "blind-3", healthyCohort: "blind-3-healthy", hasClientLogs: true},
})
