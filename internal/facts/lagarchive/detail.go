package lagarchive

// Detail is what a lag tracker remembers of a group's last hour besides the total lag. It is never stored.
type Detail struct {
	// Flows is ordered oldest first. The traffic is not known between flows that are not adjacent.
	Flows []Flow
	// HeatFrom is the start of the first step of Heat, which has only the partitions that have lagged or were not measured.
	HeatFrom int64
	Heat     []Heat
	// Measured says for each step whether any partition was measured.
	Measured []bool
}

// Flow holds the messages per second that were produced to a group's partitions, and that it committed, during a period.
type Flow struct {
	From, Until        int64
	Produced, Consumed float64
}

// Heat is one partition's time lag over time.
type Heat struct {
	Topic     string
	Partition int32
	// Levels has one character per HeatStep: the number of HeatLimits that the peak has reached as a digit, or Unmeasured.
	Levels string
}

const (
	HeatStep   = 30 * second
	Unmeasured = '?'
)

// HeatLimits holds the time lags at which a level begins.
var HeatLimits = []int64{10 * second, 30 * second, minute, 5 * minute, 15 * minute, 60 * minute}

// With returns the average of two periods, as a period from 0 with the sum of their lengths. f may be the zero value.
func (f Flow) With(next Flow) Flow {
	length, added := float64(f.Until-f.From), float64(next.Until-next.From)
	if added <= 0 {
		return f
	}
	mean := func(a, b float64) float64 { return (a*length + b*added) / (length + added) }
	return Flow{Until: int64(length + added), Produced: mean(f.Produced, next.Produced), Consumed: mean(f.Consumed, next.Consumed)}
}
