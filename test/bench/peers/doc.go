// Package peers measures the queries and the background traffic of 100 sidecars with 50,000 groups. Each sidecar has its
// own pipeline, lag tracker, HTTP server and peer client. They run in one process, connect over loopback without TLS, and
// read synthetic logs. The benchmark needs no Kafka, but 4 GB of memory and 20,000 file descriptors.
//
//	go test -run - -bench . ./test/bench/peers
//
// Each figure is the median of three runs. Times cover the work of all sidecars and the client, which a real cluster
// spreads over 100 hosts. They exclude garbage collection, because the sidecars share one heap. Bytes include HTTP headers.
package peers
