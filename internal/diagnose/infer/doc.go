// Package infer finds the cause of a finding. Four layers keep its claims true:
//
//   - Facts. A Question is answered once, as true, false or undetermined. Inquiry.Ask turns false into undetermined if the source did not
//     see the whole period.
//   - Hypotheses. They are data, so none can read another.
//   - Verdicts. A cause is supported only by a proof or an event, and excluded only if something that it requires is false. An
//     undetermined fact yields neither.
//   - Text. The leading cause rewrites the finding, so every output has the same answer. Its fix is dropped if a remaining cause is
//     HarmedBy it.
//
// An inquiry never changes a finding's kind or severity, which lets scrapes skip it.
package infer
