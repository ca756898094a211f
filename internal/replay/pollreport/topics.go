package pollreport

import "slices"

// Lookup is a broker's response to a request, by name, for a topic that its listing omits.
type Lookup int8

// These are the values of Lookup.
const (
	Pending      Lookup = iota // the topic has not been requested yet
	Inconclusive               // the request failed or was not possible, or the topic has just been created
	Denied                     // the principal may not describe the topic, whether or not it exists
	Absent                     // the topic does not exist
)

// Topics holds the lookups of the topics that groups use, but the last polled listing omits. It must not be modified.
type Topics struct{ Lookups map[string]Lookup }

// Lookup returns the result for a topic. t may be nil.
func (t *Topics) Lookup(name string) Lookup {
	if t == nil {
		return Pending
	}
	return t.Lookups[name]
}

// Denied returns the sorted names of the topics that the principal may not describe. t may be nil.
func (t *Topics) Denied() (names []string) {
	if t == nil {
		return nil
	}
	for name, result := range t.Lookups {
		if result == Denied {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}
