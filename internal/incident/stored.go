package incident

import "github.com/kraftside/kraftside/internal/text/shortanswer"

// relativeTimes follows a stored reason, in which a time such as "2 min ago" would otherwise mislead a later reader.
const relativeTimes = "Any relative time here counts from when the incident was recorded."

// restoreParts gives parts to the findings of a record from release 0.5.0, which stored the text of an answer instead.
func (i *Incident) restoreParts() {
	restore := func(f *Diagnosis) {
		if f.Parts == nil && f.StoredAnswer != nil {
			answer := *f.StoredAnswer
			if answer.Why != "" || answer.Where != "" {
				answer.Why = shortanswer.Join(answer.Why, relativeTimes)
			}
			f.Parts = answer.Parts()
		}
		f.StoredAnswer = nil
	}
	restore(&i.Peak)
	for n := range i.Accounts {
		restore(&i.Accounts[n].Diagnosis)
	}
}
