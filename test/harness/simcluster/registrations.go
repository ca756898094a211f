package simcluster

import (
	"time"

	"github.com/kraftside/kraftside/internal/protocol/recordbatch"
	"github.com/kraftside/kraftside/metadatalog/record"
)

// Registration says what the metadata log has recorded about a broker since it was last unfenced.
type Registration struct {
	// WasShutDown is set if the broker has requested a controlled shutdown, and IsStarting if it has registered again.
	WasShutDown, IsStarting bool
	// WasFenced is set if the controller has fenced it.
	WasFenced bool
	// Fencings counts how often the broker has been fenced since the cluster started.
	Fencings int
}

// registrationChange is a broker's Registration from one time on.
type registrationChange struct {
	Registration
	at     int64
	broker int32
}

func (r *Recording) registrationsAt(at int64) map[int32]Registration {
	all := make(map[int32]Registration)
	for _, c := range r.registrations {
		if c.at <= at {
			all[c.broker] = c.Registration
		}
	}
	return all
}

// RegistrationChanges returns the times in a period at which a Registration changed. Some last for less than a second.
func (r *Recording) RegistrationChanges(from, until time.Time) (times []time.Time) {
	for _, c := range r.registrations {
		if at := time.UnixMilli(c.at); at.After(from) && at.Before(until) {
			times = append(times, at)
		}
	}
	return times
}

func readRegistrations(log []batch) (changes []registrationChange, err error) {
	const unfences, fences, shutsDown = -1, 1, 1
	current := make(map[int32]Registration)
	err = eachMetadataRecord(log, func(at int64, m record.Message) {
		var id int32
		var r Registration
		switch m := m.(type) {
		case *record.RegisterBrokerRecord:
			id, r = m.BrokerID, current[m.BrokerID]
			r.IsStarting = m.Fenced
		case *record.BrokerRegistrationChangeRecord:
			id = m.BrokerID
			r.Fencings = current[id].Fencings
			if m.Fenced != unfences {
				r = current[id]
				r.WasShutDown = r.WasShutDown || m.InControlledShutdown == shutsDown
			}
			if m.Fenced == fences {
				r.WasFenced = true
				r.Fencings++
			}
		default:
			return
		}
		current[id], changes = r, append(changes, registrationChange{r, at, id})
	})
	return changes, err
}

// eachMetadataRecord calls visit with each record and the time at which it was written. The record is valid only during the call.
func eachMetadataRecord(log []batch, visit func(at int64, m record.Message)) error {
	var records recordbatch.Decoder
	var messages record.Decoder
	for _, written := range log {
		b, _, _ := recordbatch.Split(written.bytes) // readLog has split it before
		if b.IsControl() {
			continue
		}
		if err := records.Start(&b); err != nil {
			return err
		}
		for one := new(recordbatch.Record); records.Next(one); {
			m, _, err := messages.Decode(one.Value)
			if err != nil {
				return err
			}
			visit(written.at, m)
		}
		if err := records.Err(); err != nil {
			return err
		}
	}
	return nil
}
