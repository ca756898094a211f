package fields

import (
	"maps"
	"slices"

	"github.com/fxamacker/cbor/v2"
)

// Names returns the sorted paths of all fields in a CBOR value.
func Names(row []byte) []string {
	var v any
	if err := cbor.Unmarshal(row, &v); err != nil {
		return []string{err.Error()}
	}
	all := make(map[string]bool)
	addNames(all, "", v)
	return slices.Sorted(maps.Keys(all))
}

func addNames(all map[string]bool, path string, v any) {
	switch v := v.(type) {
	case map[any]any:
		for key, value := range v {
			if name, ok := key.(string); ok { // other keys are Kafka identifiers, not field names
				all[path+"."+name] = true
				addNames(all, path+"."+name, value)
			} else {
				addNames(all, path, value)
			}
		}
	case []any:
		for _, value := range v {
			addNames(all, path, value)
		}
	}
}
