package incident

// restoreParts gives parts to the findings of a record from release 0.5.0, which stored the text of an answer instead.
func (i *Incident) restoreParts() {
	restore := func(f *Diagnosis) {
		if f.Parts == nil && f.StoredAnswer != nil {
			f.Parts = f.StoredAnswer.Parts()
		}
		f.StoredAnswer = nil
	}
	restore(&i.Peak)
	for n := range i.Accounts {
		restore(&i.Accounts[n].Diagnosis)
	}
}
