// Package diagnose finds what is wrong with the groups, brokers and topics of one view, and why. A message is processed once and on time
// only if a chain of conditions holds, and each finding reports a condition that fails. A condition that cannot be checked is reported as
// such, and never counts as holding. docs/findings.md describes the findings.
//
// This package combines the subjects. The rules are in a package for each, which cannot import the others:
//
//	group    consumer, share and streams groups
//	cluster  brokers, controllers and the cluster as a whole
//	topic    topics and their traffic
//	engine   what a rule and a finding are, the facts that all subjects share, and how findings explain each other
//	infer    questions, hypotheses and verdicts, with which an inquiry finds the cause of a finding
//
// In each, rule_*.go declares one kind of finding with its manual section, check and wording. facts_*.go has what several rules derive,
// hypotheses_*.go the candidate causes, and evidence_*.go the questions that decide them.
//
// A finding is reported under one subject, but can concern others: its groups, its brokers, the topics within its reach, and whatever it
// involves. A subject without a problem of its own lists these findings as Report.Related, so that its answer does not reassure. Related
// findings never open an incident or an alert.
//
// No package here keeps state of its own, reads a clock or does I/O. Times are Unix milliseconds, and durations are milliseconds.
package diagnose
