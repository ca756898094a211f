// Package situations reproduces operational incidents on a real Kafka cluster and checks kraftside's reports against
// Kafka's own tools. kraftside reads the cluster from the controllers, from a broker's disk and from files. The tests
// take half an hour, so only make live SUITE=situations runs them.
package situations
