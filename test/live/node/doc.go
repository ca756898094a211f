// Package node tests the Helm chart on a one-node Kubernetes cluster with a real kubelet and containerd, and three Kafka
// brokers. It also breaks the consumers of test/harness/podfaults there. The tests have the build tag node, and need root, Debian, micromamba, Java and Maven.
//
// The test binary runs twice. The first run prepares the files, creates a cgroup, and starts testdata/node.sh in new
// namespaces. That script starts the cluster and runs the test binary again, inside it. The cluster has no route out and
// changes no machine-wide setting, and everything in it ends with the script.
package node
