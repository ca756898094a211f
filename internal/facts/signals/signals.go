// Package signals holds a small, fixed set of time series per broker and per busy topic, and one detector for all of them. The detector
// compares a signal with its own past and with the other brokers. Its result is an observation, and never a cause. Times are Unix
// milliseconds.
package signals

// Kind names a signal. Released names are API.
type Kind string

// These are the kinds.
const (
	ResponseTime      Kind = "responseTime"
	LocalResponseTime Kind = "localResponseTime"
	ReplicationDelay  Kind = "replicationDelay"
	FollowerLag       Kind = "followerLag"

	DiskLatency     Kind = "diskLatency"
	DiskUtilization Kind = "diskUtilization"
	CPUThrottling   Kind = "cpuThrottling"
	Connections     Kind = "connections"
	InboundPackets  Kind = "inboundPackets"
	OpenFiles       Kind = "openFiles"

	WrittenBytes   Kind = "writtenBytes"
	WrittenBatches Kind = "writtenBatches"
	BatchSize      Kind = "batchSize"
	NewProducers   Kind = "newProducers"
	BatchAge       Kind = "batchAge"
)

// Unit is the unit of a signal's values. Released names are API.
type Unit string

// These are the units.
const (
	Seconds        Unit = "seconds"
	Ratio          Unit = "ratio"
	Count          Unit = "count"
	PerSecond      Unit = "perSecond"
	Bytes          Unit = "bytes"
	BytesPerSecond Unit = "bytesPerSecond"
)

// Origin is where a signal is read.
type Origin uint8

// These are the origins.
const (
	Host Origin = iota
	Protocol
	Batches
	numOrigins
)

// Definition describes a signal. A higher value is always worse.
type Definition struct {
	Kind Kind
	// Title is a noun phrase in lowercase.
	Title  string
	Origin Origin
	Unit   Unit
	// Floor is the value below which the signal is never abnormal, because clients would not notice it on any usual broker.
	Floor float64
}

// SlowFrom is the floor of the delays that producers wait for, in seconds. A healthy cluster stays below it even across regions.
const SlowFrom = 0.5

// Definitions lists all signals, in the order in which they are shown.
var Definitions = []Definition{
	{ResponseTime, "response time", Protocol, Seconds, SlowFrom},
	{LocalResponseTime, "local response time", Protocol, Seconds, SlowFrom},
	{ReplicationDelay, "replication delay", Protocol, Seconds, SlowFrom},
	{FollowerLag, "lag as a follower", Protocol, Seconds, SlowFrom},

	{DiskLatency, "disk latency", Host, Seconds, 0.05}, // several seeks of a hard disk
	{DiskUtilization, "disk utilization", Host, Ratio, 0.8},
	{CPUThrottling, "CPU throttling", Host, Ratio, 0.25},
	{Connections, "connections", Host, Count, 500},
	{InboundPackets, "inbound packets", Host, PerSecond, 5000},
	{OpenFiles, "open files", Host, Count, 1000},

	{WrittenBytes, "written bytes", Batches, BytesPerSecond, 10 << 20},
	{WrittenBatches, "written batches", Batches, PerSecond, 2000},
	{BatchSize, "batch size", Batches, Bytes, 512 << 10}, // half of the default max.message.bytes
	{NewProducers, "new producer IDs", Batches, PerSecond, 10},
	{BatchAge, "batch age", Batches, Seconds, 5}, // which allows for linger.ms, and for the producers' clocks
}

// Family names some related signals together.
type Family struct {
	// Title is a noun phrase in lowercase.
	Title string
	Kinds []Kind
}

// Families covers all signals.
var Families = []Family{
	{"response times", []Kind{ResponseTime, LocalResponseTime}},
	{"replication delays", []Kind{ReplicationDelay, FollowerLag}},
	{"disk I/O", []Kind{DiskLatency, DiskUtilization}},
	{"CPU throttling", []Kind{CPUThrottling}},
	{"connections", []Kind{Connections, InboundPackets}},
	{"open files", []Kind{OpenFiles}},
	{"written batches", []Kind{WrittenBytes, WrittenBatches, BatchSize, NewProducers, BatchAge}},
}

// isHarm reports whether the signal is a delay that clients experience. Such a signal is abnormal from its floor on until it has a usual
// value, and a fault never becomes its new normal.
func (d *Definition) isHarm() bool { return d.Origin == Protocol }

// IsDelay reports whether a kind, which may be unknown, is a delay that the probes measure.
func (k Kind) IsDelay() bool { return indexOf(k) >= 0 && Definitions[indexOf(k)].isHarm() }

// IsAdditive reports whether the signal of a whole is the sum of its parts, rather than the highest of them.
func (d *Definition) IsAdditive() bool { return d.Unit == PerSecond || d.Unit == BytesPerSecond }

const (
	second = 1000
	minute = 60 * second
	hour   = 60 * minute

	// MaxAge is how long a reading is current. It covers the interval, two relays between sidecars and a failed request.
	MaxAge = 90 * second
)
