package simquorum

import (
	"time"

	"github.com/kraftside/kraftside/kafka"
)

// Counts records the traffic that a controller has received.
type Counts struct {
	// Requests holds the arrival time of each Fetch and FetchSnapshot request.
	Requests []time.Time
	// Connections holds the time of each connection attempt, including refused ones.
	Connections []time.Time
	// Foreign holds the API keys of requests that the controller does not serve.
	Foreign []int16
}

// Seen returns the traffic that a controller has received so far.
func (q *Quorum) Seen(id kafka.NodeID) Counts {
	q.mu.Lock()
	defer q.mu.Unlock()
	s := q.controllers[id].seen
	return Counts{
		Requests:    append([]time.Time(nil), s.Requests...),
		Connections: append([]time.Time(nil), s.Connections...),
		Foreign:     append([]int16(nil), s.Foreign...),
	}
}

// MostIn returns the largest number of timestamps that fall within any closed interval of length d.
func MostIn(times []time.Time, d time.Duration) int {
	most, first := 0, 0
	for i := range times {
		for times[i].Sub(times[first]) > d {
			first++
		}
		most = max(most, i-first+1)
	}
	return most
}
