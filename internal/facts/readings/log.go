package readings

// Log is what a broker's application log says about the broker itself. Any client can forge lines in a text log, so none of this
// may raise a severity.
type Log struct {
	// StartedAt is when the latest run began, and ReadyAt when it had finished starting. Each is 0 if no line shows it.
	StartedAt int64 `json:"startedAt,omitempty"`
	ReadyAt   int64 `json:"readyAt,omitempty"`
	// Failure belongs to the latest run, or to the one before.
	Failure Failure `json:"failure,omitzero"`
	// Recovery is zero unless the latest run is recovering its logs, or was when it ended.
	Recovery Recovery `json:"recovery,omitzero"`
	// InterruptedRecoveries counts the runs that ended during their recovery without logging a failure, since the logs were last loaded.
	InterruptedRecoveries int `json:"interruptedRecoveries,omitempty"`
	// Uncleanable lists the first partitions that the latest run's log cleaner has given up on.
	Uncleanable []Uncleanable `json:"uncleanable,omitempty"`
	Rejected    Rejections    `json:"rejected,omitzero"`
	// RefusedWrites lists the latest kinds of produce requests that the broker has refused.
	RefusedWrites []RefusedWrite `json:"refusedWrites,omitempty"`
}

// RefusedWrite describes the produce requests for one topic that a broker has refused for one reason. No text is escaped.
type RefusedWrite struct {
	Topic string `json:"topic"`
	// Principal is set if the authorizer has denied it WRITE. Otherwise an append has failed, and Exception is as in Failure.
	Principal string `json:"principal,omitempty"`
	Exception string `json:"exception,omitempty"`
	// Since is the time of the first line, and At of the last.
	Since int64 `json:"since"`
	At    int64 `json:"at"`
}

// FailureKind classifies an error that can stop a broker.
type FailureKind string

// These are the kinds of failures.
const (
	NoSpace     FailureKind = "noSpace"     // a volume or its quota is full
	DiskError   FailureKind = "diskError"   // any other IOException in a log directory
	OutOfMemory FailureKind = "outOfMemory" // an OutOfMemoryError
	OpenFiles   FailureKind = "openFiles"   // the process has run out of file descriptors
	OtherError  FailureKind = "otherError"
)

// Failure is an error that has stopped a broker, or may have.
type Failure struct {
	Kind FailureKind `json:"kind"`
	At   int64       `json:"at"`
	// IsFatal is set if the broker has logged that it exits, and IsAtStartup if it had not finished starting.
	IsFatal     bool `json:"isFatal,omitempty"`
	IsAtStartup bool `json:"isAtStartup,omitempty"`
	// Exception is the root cause, without its package. It is short and masked, but not escaped, and is empty if the layout omits it.
	Exception string `json:"exception,omitempty"`
}

// Recovery is the progress of loading the logs after an unclean shutdown.
type Recovery struct {
	// Since is the time of the first line, and At of the last.
	Since int64 `json:"since"`
	At    int64 `json:"at"`
	// Done of Total logs are loaded. Total is 0 if it is not known yet.
	Done  int `json:"done"`
	Total int `json:"total"`
}

// Uncleanable is a partition that is no longer compacted. Exception is as in Failure.
type Uncleanable struct {
	Partition string `json:"partition"`
	At        int64  `json:"at"`
	Exception string `json:"exception,omitempty"`
}

// Rejections describes the connections that a broker has refused because of max.connections.per.ip, without a pause of 10 min.
type Rejections struct {
	// Since is the time of the first one. At, Address and Limit describe the last. Address is an IP address.
	Since   int64  `json:"since"`
	At      int64  `json:"at"`
	Address string `json:"address"`
	Limit   int    `json:"limit"`
}

// LogOf returns the reading of a broker's log, which is empty if there is none.
func LogOf(observers []Node) Log {
	if log := Best(observers, func(n *Node) *Log { return n.Log }); log != nil {
		return *log
	}
	return Log{}
}

// OOMKills holds the last few times at which the kernel of a broker's host killed any process for lack of memory, oldest first.
type OOMKills struct {
	Times []int64 `json:"times"`
	// Since is the time from which Times is complete.
	Since int64 `json:"since,omitempty"`
}
