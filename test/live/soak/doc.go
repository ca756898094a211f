// Package soak runs three sidecars on a real Kafka cluster while it injects random faults, and checks that every
// response either agrees with Kafka or says that it is stale or incomplete. It also checks the lag history, and the
// incidents and notifications of consumer outages. The test needs the e2e build tag; run it
// with make live SUITE=soak.
//
// The seed determines the faults and each client's sequence of actions, but not how they interleave.
package soak
