// Package group holds the rules about consumer, share and streams groups, and their causes.
//
// Before any rule runs, applyBaseline revises the lag states that are normal for the group. Rules pass their stalls to judge, so they all
// use the same limits. Every output takes its lag states from Checker.Lag, and therefore cannot contradict the findings.
//
// For each warning and critical finding with a symptom, an inquiry splits the partitions into affected and healthy ones, and determines
// the period in which the problem began. A place needs evidence that clears the other places (place.go). A rule can use probeCause to
// ask whether a doubtful symptom has a cause. Past ACLs, quotas and configs are rebuilt by undoing the change history.
//
// For a stall, the inquiry also finds the partitions that stopped first, and rebuilds their owners from the retained rebalances
// (comparison*.go). Such support shows only which partitions a fault affected. It therefore ranks last, and is withdrawn if the
// application's log or its pods show a cause, unless it explains what they show.
//
// A group's problems are effects of an outage if they began with it, and have no cause of their own (links.go).
//
// A framework's findings and causes are ordinary rules and causes. Other rules know of it only through two hooks (framework.go): a delay
// that is by design, and a revision of finished findings.
package group
