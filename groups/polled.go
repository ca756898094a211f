package groups

// Undescribed reports whether g is a polled group that the coordinator has listed but not described. Only its ID and
// type are known, so its lack of members proves nothing.
func (g *Group) Undescribed() bool {
	if g.Classic != nil {
		return g.Polled && g.Classic.StateTimestamp < 0
	}
	return g.Polled && g.Epoch < 0
}
