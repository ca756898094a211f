package group

// unavailable holds the consumed partitions from which brokers cannot deliver new messages.
type unavailable struct {
	offline, belowMinISR partitions
	minISRUnknown        bool
}

func (d *diagnosis) unavailable() (u unavailable) {
	d.eachConsumedTopic(func(name string) {
		a := d.Availability.Of(d.Topics, name)
		u.offline.Add(name, a.Offline...)
		u.belowMinISR.Add(name, a.BelowMinISR...)
		u.minISRUnknown = u.minISRUnknown || a.MinISRUnknown
	})
	return u
}
