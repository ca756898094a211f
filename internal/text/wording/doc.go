// Package wording turns plain values into the sentences that kraftside shows to people. The analysis packages decide
// the facts, and fill their text fields from here. No code may inspect or edit a sentence after it is built.
//
// Unless its comment says otherwise, a function returns a clause without a capital letter or a final period, so that
// callers can embed it.
//
// testdata/*.txt lists every sentence with sample values, for proofreading. Run go test -rewrite to regenerate it.
package wording
