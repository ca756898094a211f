package lag

// WakeAll makes the next round visit every group.
func (t *Tracker) WakeAll() {
	for _, g := range t.groups {
		t.lockAndWake(g)
	}
}

// NumSkipped returns the number of groups that the last round has skipped, and that nothing has read since.
func (t *Tracker) NumSkipped() (n int) {
	for _, g := range t.groups {
		if g.round < t.round {
			n++
		}
	}
	return n
}
