// Package rules is the catalog of findings, and the driver that checks a group against it.
//
//	rule.go          what a rule declares
//	rule_*.go        one kind each: its declaration, manual section, check and wording
//	facts_*.go       what several rules derive from the inputs
//	checker.go       gathers the inputs
//	inputs.go        which inputs are available, and what goes unchecked without them
//	driver.go        the order of the checks, suppression, and the confidence of polled data
//	inquiry.go       the scope and the onset of a finding whose cause is sought
//	fact.go          questions, and their three-valued answers
//	evidence_*.go    the questions
//	hypothesis.go    what a candidate cause declares, and the verdict on it
//	hypotheses_*.go  the candidate causes
//	place.go         where the fault lies
//	conclusion.go    the sentences about causes
//
// A rule never looks at the findings of another rule. It declares which rules it explains or replaces, and the driver
// does the rest. The package keeps no state, reads no clock and does no I/O. Times are Unix milliseconds, and durations
// are milliseconds.
package diagnose
