// Package signals holds a small, fixed set of time series per broker, and one detector for all of them. The detector compares a signal
// with its own past and with the other brokers. Its result is an observation, and never a cause. Times are Unix milliseconds.
package signals

// Kind names a signal. Released names are API.
type Kind string

// These are the kinds.
const (
	DiskLatency     Kind = "diskLatency"
	DiskUtilization Kind = "diskUtilization"
	CPUThrottling   Kind = "cpuThrottling"
	Connections     Kind = "connections"
	InboundPackets  Kind = "inboundPackets"
	OpenFiles       Kind = "openFiles"
)

// Unit is the unit of a signal's values. Released names are API.
type Unit string

// These are the units.
const (
	Seconds   Unit = "seconds"
	Ratio     Unit = "ratio"
	Count     Unit = "count"
	PerSecond Unit = "perSecond"
)

// Definition describes a signal. A higher value is always worse.
type Definition struct {
	Kind Kind
	// Title is a noun phrase in lowercase.
	Title string
	Unit  Unit
	// Floor is the value below which the signal is never abnormal, because clients would not notice it on any usual broker.
	Floor float64
}

// Definitions lists all signals, in the order in which they are shown.
var Definitions = []Definition{
	{DiskLatency, "disk latency", Seconds, 0.05}, // several seeks of a hard disk
	{DiskUtilization, "disk utilization", Ratio, 0.8},
	{CPUThrottling, "CPU throttling", Ratio, 0.25},
	{Connections, "connections", Count, 500},
	{InboundPackets, "inbound packets", PerSecond, 5000},
	{OpenFiles, "open files", Count, 1000},
}

// Value is one measurement of a signal.
type Value struct {
	Kind  Kind    `json:"kind"`
	Value float64 `json:"value"`
	// Limit is the value at which the broker runs out of the resource, or 0 if there is none or it is unknown.
	Limit float64 `json:"limit,omitempty"`
	// Source is the client address that contributes the most, which is SourceValue, or the log directory that was measured.
	Source      string  `json:"source,omitempty"`
	SourceValue float64 `json:"sourceValue,omitempty"`
}

// Reading holds the signals of one broker that were measured together.
type Reading struct {
	// At is on the observer's clock.
	At     int64   `json:"at"`
	Values []Value `json:"values"`
}

const (
	second = 1000
	minute = 60 * second
	hour   = 60 * minute

	// MaxAge is how long a reading is current. It covers the interval, two relays between sidecars and a failed request.
	MaxAge = 90 * second
)
