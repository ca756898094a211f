package storm

import "github.com/kraftside/kraftside/internal/platform/rowvalue"

// These are the names of the store rows. The hourly counts have their own row, because they are large and change rarely.
const (
	metersRow = "storms"
	hoursRow  = "storm-hours"
)

// Save passes the rows that have changed since the last call to put, or all rows.
func (m *Meters) Save(all bool, put func(name string, row []byte)) {
	if all || m.isUnsaved {
		put(metersRow, rowvalue.Encode(m))
	}
	if all || m.hasUnsavedHours {
		put(hoursRow, rowvalue.Encode(&[][]hourlyCount{m.ProducerIDs.hours, m.Topics.hours, m.Partitions.hours}))
	}
	m.isUnsaved, m.hasUnsavedHours = false, false
}

// Restore returns the meters in the stored rows. If a row is missing or unreadable, the normal is learned again.
func Restore(rows map[string][]byte) Meters {
	var m Meters
	if rowvalue.Decode(rows[metersRow], &m) != nil {
		return Meters{}
	}
	var hours [][]hourlyCount
	if rowvalue.Decode(rows[hoursRow], &hours) == nil && len(hours) >= 3 {
		m.ProducerIDs.hours, m.Topics.hours, m.Partitions.hours = hours[0], hours[1], hours[2]
	}
	return m
}
