// Package e2e runs scenarios on real Kafka, with real members in real groups, and replays recordings of them.
//
// The live tests need the e2e build tag, Java and Maven. The -kafka flag or $KRAFTSIDE_KAFKA_VERSIONS selects the Kafka
// versions. A scenario starts with the cluster as the previous one left it.
//
//   - TestHashes compares every hash with the broker's own log and with Kafka's own classes. The sidecar's view is
//     sampled continuously, so a scenario knows which verdicts a group had before, during and after an event.
//   - TestCauses runs many scenes concurrently on one cluster. It compares the explanations with testdata/causes, with
//     the logs, and with the explanations from copies of the logs. With -rewrite it regenerates testdata/causes.
//   - TestTraces runs sidecar processes that export to Jaeger. It reads both logs itself to determine which spans must
//     exist.
//
// # Recordings
//
// A scenario that calls recordAs makes its assertions through checks (checks_test.go). With -record, each check that
// passes is saved to testdata/recordings with the offsets that the sidecar had reached, along with the logs. TestReplay
// needs neither Kafka nor a build tag: it feeds those logs to a pipeline and runs the same checks at the same offsets.
//
// The .jsonl files are plain text. After rewording a message that a check quotes, edit the line that TestReplay names,
// along with the live test. After changing a scenario, run make record WHAT=e2e.
package e2e
