// Package manygroups tests what the pager and the command line say when many groups stop together, and benchmarks what that costs.
// The groups, the broker and the clock are simulated. The diagnosis, the alerts, the HTTP API and the printed answers are real.
package manygroups
