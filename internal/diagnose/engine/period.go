package engine

// Period is a closed interval of time. The zero value is an unknown period.
type Period struct{ From, Until int64 }

func (p Period) Has(at int64) bool { return p.From <= at && at <= p.Until }
