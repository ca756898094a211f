package snippet

import (
	"fmt"
	"maps"
	"strings"

	"github.com/kraftside/kraftside/internal/text/nearest"
)

// mergeValues merges values into the map named over, which holds the chart's defaults. Every key must exist in the
// defaults, except inside maps that are empty by default.
func mergeValues(over, values map[string]any, path string) error {
	for key, value := range values {
		was, known := over[key]
		if !known && (path == "" || len(over) > 0) {
			return unknown(path+key, over, path)
		}
		inner, isMap := was.(map[string]any)
		given, giveMap := value.(map[string]any)
		switch {
		case isMap && !giveMap:
			return fmt.Errorf("%s%s must be a map, got %v", path, key, value)
		case isMap && len(inner) > 0:
			if err := mergeValues(inner, given, path+key+"."); err != nil {
				return err
			}
		default:
			over[key] = value
		}
	}
	return nil
}

func unknown(key string, known map[string]any, path string) error {
	if meant := nearest.Of(strings.TrimPrefix(key, path), maps.Keys(known)); meant != "" {
		return fmt.Errorf("unknown chart value %s; did you mean %s%s?", key, path, meant)
	}
	return fmt.Errorf("unknown chart value %s", key)
}
