package kafka

// firstPolled is the start of the offset range that is reserved for polled data. A log that grows by a million records
// per second reaches it after four years, which neither internal log can sustain. It fits the 48 bits that the change
// history has for an offset.
const firstPolled Offset = 1 << 47

// PolledOffset returns the offset that stands for a poll that ended at the given time, in Unix milliseconds. Polled
// data is in no log, but takes the same path as log records, which are ordered and keyed by offset.
func PolledOffset(ended int64) Offset { return firstPolled + Offset(ended) }

// PollTime is the inverse of PolledOffset.
func PollTime(o Offset) int64 { return int64(o - firstPolled) }

// IsPolled reports whether an offset of the metadata log or __consumer_offsets stands for polled data.
func IsPolled(o Offset) bool { return o >= firstPolled }

// LogOffset returns the offset to show to users, which is UnknownOffset for polled data.
func LogOffset(o Offset) Offset {
	if IsPolled(o) {
		return UnknownOffset
	}
	return o
}
