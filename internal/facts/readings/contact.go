package readings

// State is the result of an attempt to reach a listener.
type State string

// These are the states. The empty state means that the attempt showed nothing about the server.
const (
	Responds    State = "responds"    // it answered a Kafka request, even if only to reject kraftside
	Accepts     State = "accepts"     // it accepted a connection or a TLS handshake, which a proxy also does for a dead broker
	Refuses     State = "refuses"     // its host has no process on the port
	UnknownHost State = "unknownHost" // a name server says that its host name does not exist
	Unreachable State = "unreachable" // the connection timed out, or found no route or no name server
	Hangs       State = "hangs"       // it accepted the connection, which the kernel does by itself, and then sent nothing
	Closes      State = "closes"      // it accepted the connection, and closed it without a response
)

// IsFailure reports whether the state shows that a listener does not serve the observer.
func (s State) IsFailure() bool { return s != "" && s != Responds && s != Accepts }

// IsRemote reports whether the state comes from the other side, so that a fault of the observer's own network cannot produce it.
func (s State) IsRemote() bool { return s != "" && s != Unreachable }

// Contact is whether a node responds. An observer has one only while it keeps checking, which it does while something is wrong.
type Contact struct {
	State   State  `json:"state"`
	Address string `json:"address,omitempty"`
	// At is the time of the last check, and Since of the first that had this state, or any other failure if the state is one.
	At    int64 `json:"at"`
	Since int64 `json:"since"`
	// HasWorked is set if the address has responded to the observer before. Otherwise, a firewall may explain any failure.
	HasWorked bool `json:"hasWorked,omitempty"`
	// HasRefused is set if the address has refused or closed a connection since it last responded. A process that listens there is a new one.
	HasRefused bool `json:"hasRefused,omitempty"`
	// OtherListener is another address of the broker, and Bootstrap a bootstrap address, at which Kafka responded while Address failed
	// in the last check. Each is empty if there is none. The bootstrap address may belong to any broker.
	OtherListener string `json:"otherListener,omitempty"`
	Bootstrap     string `json:"bootstrap,omitempty"`
	// InLogSince is since when the observer's metadata log has been current, or 0. Only then do the controllers fence a dead broker.
	InLogSince int64 `json:"inLogSince,omitempty"`

	// Advances is set if the broker has applied metadata between the last two checks. Otherwise, StillSince is the first check that
	// found its present metadata offset, or 0 if there has been only one.
	Advances   bool  `json:"advances,omitempty"`
	StillSince int64 `json:"stillSince,omitempty"`
	// Quorum is Responds or Hangs if the broker was then asked to forward a request to the controllers.
	Quorum State `json:"quorum,omitempty"`
}

// Fails reports whether a node that used to respond no longer does. c may be nil.
func (c *Contact) Fails() bool {
	return c != nil && c.HasWorked && c.State.IsFailure()
}

// Listener is the last check of one of a broker's advertised listeners.
type Listener struct {
	// Name is empty if the metadata is polled.
	Name    string `json:"name,omitempty"`
	Address string `json:"address"`
	State   State  `json:"state,omitempty"`
	At      int64  `json:"at"`
	// HasWorked is as in Contact. ReplacesWorking is set if the listener has responded at an earlier address instead.
	HasWorked       bool `json:"hasWorked,omitempty"`
	ReplacesWorking bool `json:"replacesWorking,omitempty"`
	// Certificate is the last one that the listener has shown. It is zero without TLS.
	Certificate Validity `json:"certificate,omitzero"`
	// RenewedAt is the first check that found a certificate in place of an expired one, or 0.
	RenewedAt int64 `json:"renewedAt,omitempty"`
	// IsRejected is set if kraftside's own connections to the listener fail because that certificate has expired.
	IsRejected bool `json:"isRejected,omitempty"`
}

// Validity is the period in which a server's certificate is valid.
type Validity struct {
	NotBefore int64 `json:"notBefore"`
	NotAfter  int64 `json:"notAfter"`
}

// WarnsFrom returns when a renewal is overdue: a week before the expiry, or after 90% of a shorter lifetime. Strimzi renews 30 days
// ahead, cert-manager after two thirds of the lifetime, and SPIRE after half.
func (v Validity) WarnsFrom() int64 {
	const week = 7 * 24 * 3600_000
	return v.NotAfter - min(week, (v.NotAfter-v.NotBefore)/10)
}

// Victims are the groups of one sidecar that have stopped because they cannot connect to a broker.
type Victims struct {
	// Cause is the name of the root cause that their diagnoses support, and Clause and Fix are its wording.
	Cause  string `json:"cause"`
	Clause string `json:"clause"`
	Fix    string `json:"fix"`
	// Groups lists some of them, and Count counts all.
	Groups []string `json:"groups"`
	Count  int      `json:"count"`
	// Firm counts those for which the broker is also the common factor of the stalled partitions.
	Firm int `json:"firm,omitempty"`
	// Since is when the first one stopped. IsCritical is set if that is critical for any of them.
	Since      int64 `json:"since"`
	IsCritical bool  `json:"isCritical,omitempty"`
}
