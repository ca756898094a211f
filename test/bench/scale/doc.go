// Package scale checks that memory and latency grow no faster than the data. Its benchmarks build a synthetic cluster at
// two sizes, one ten times the other, send both the requests of the web UI and of the status and explain commands, and
// print the costs and their ratios. They need no Kafka.
//
//	go test -run - -bench . ./test/bench/scale
//
// Times are the CPU time of the server and the client together, as the median of five runs that alternate between the
// sizes. They exclude garbage collection, because both clusters share one heap; the allocated bytes stand in for it.
//
// BenchmarkGrowth instead measures every route, command and MCP tool at three sizes. See test/bench/README.md.
package scale
