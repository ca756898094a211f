// Package engine defines rules and findings, and holds the facts and the steps that the diagnoses of all subjects share.
//
// A subject's package embeds a Diagnosis, adds its own facts, and runs a Catalog on them. A rule never reads the findings of another
// rule. Everything else follows from what it declares:
//
//   - It runs only if all inputs that it Needs are available. Missing or incomplete inputs are reported as not checked.
//   - Its findings remove the findings of the rules that it Supersedes. Rule says which finding then leads.
//   - Polled data makes its findings at most likely.
//   - Findings with the same Problem share an incident. A rule that LooksBack also runs for past times.
//   - A rule with a Symptom gets an inquiry into its cause: see package infer.
//
// A finding about a broker or the cluster has a Reach: the partitions and the other findings that it accounts for. If several findings
// reach the same effect, the most severe one explains it. An explained finding keeps its kind, severity and incident. It has no alert,
// and lists show it as the impact of its cause.
//
// Advice that deletes, skips or replays data passes through Offer, with its cause and its preconditions. TestDestructiveAdviceIsGated
// scans the source for sentences and commands that bypass it.
package engine
