package departure

import "github.com/kraftside/kraftside/internal/text/wording"

// Match is the strength of the evidence that two members are the same client. A greater value is stronger.
type Match uint8

// These are the values of Match.
const (
	// Unrelated means that the members have nothing in common.
	Unrelated Match = iota
	// SameClientID suggests the same application. A restarted container may have a different address.
	SameClientID
	// SameClientOnHost suggests the same process or its successor. Consumers on one host can share a client ID.
	SameClientOnHost
	// SameInstance proves the same static member, on any host (KIP-345).
	SameInstance
	// SameMember proves that the process kept running, because a restarted client gets a new member ID.
	SameMember
)

// Key is a comparable value that is equal for the members that have one Match.
type Key struct {
	match      Match
	name, host string
}

// keyOf returns m's key for a Match. ok is false if m lacks the required ID.
func keyOf(m wording.GroupMember, match Match) (k Key, ok bool) {
	switch match {
	case SameMember:
		return Key{match: match, name: m.ID}, true
	case SameInstance:
		return Key{match: match, name: m.InstanceID}, m.InstanceID != ""
	case SameClientOnHost:
		return Key{match, m.ClientID, m.Host}, true
	}
	return Key{match: match, name: m.ClientID}, true
}

// Keys returns all keys of m, strongest first.
func Keys(m wording.GroupMember) []Key {
	keys := make([]Key, 0, SameMember)
	for match := SameMember; match > Unrelated; match-- {
		if k, ok := keyOf(m, match); ok {
			keys = append(keys, k)
		}
	}
	return keys
}

// Compare returns the strongest Match of two members.
func Compare(a, b wording.GroupMember) Match {
	for match := SameMember; match > Unrelated; match-- {
		keyA, ok := keyOf(a, match)
		if keyB, _ := keyOf(b, match); ok && keyA == keyB {
			return match
		}
	}
	return Unrelated
}

// Client returns the key under which m's repeated departures are counted: its strongest key that survives a restart, and
// its host. A failing process restarts in place, while a new host suggests a deployment. A host alone does not identify
// a client, so a member with neither an instance ID nor a client ID counts only as itself.
func Client(m wording.GroupMember) Key {
	switch {
	case m.InstanceID != "":
		return Key{SameInstance, m.InstanceID, m.Host}
	case m.ClientID != "":
		return Key{SameClientOnHost, m.ClientID, m.Host}
	}
	return Key{SameMember, m.ID, m.Host}
}
