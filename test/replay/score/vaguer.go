package score

import (
	"fmt"
	"maps"
	"slices"
)

// VaguerWithLogs describes the scenarios whose answer is right, but no longer once a client's files are added.
func (b Board) VaguerWithLogs() (all []string) {
	for _, id := range slices.Sorted(maps.Keys(b)) {
		without := b[id][FullMode]
		for _, m := range clientLogModes {
			if with := b[id][m.name]; without.verdict == right && with.verdict != right {
				all = append(all, fmt.Sprintf("%s in %s: %q replaces %q", id, m.name, with.cause, without.cause))
			}
		}
	}
	return all
}
