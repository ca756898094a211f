package incident

// restoreParts gives parts to the findings of a record from release 0.5.0, which stored the text of an answer instead.
func (i *Incident) restoreParts() {
	restore := func(f *Finding) {
		if f.Parts == nil {
			f.Parts = f.Answer.Parts()
		}
	}
	restore(&i.Peak)
	for n := range i.Accounts {
		restore(&i.Accounts[n].Finding)
	}
}
