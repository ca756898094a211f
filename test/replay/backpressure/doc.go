// Package backpressure checks that late, large and failed responses never make a sidecar send more. It replays recordings
// with stalled groups through a proxy that injects one fault into one kind of response. With -v, it prints the traffic.
package backpressure
