package api

// Counts tallies the groups that an instance is responsible for. Zero counts are omitted from the maps.
type Counts struct {
	// Groups is the total number of groups.
	Groups int `json:"groups"`
	// Types is the number of groups by type.
	Types map[string]int `json:"types"`
	// States is the number of groups by state.
	States map[string]int `json:"states"`
	// Verdicts is the number of groups by verdict.
	Verdicts map[string]int `json:"verdicts"`
}

// NoCounts returns the counts of an instance without groups.
func NoCounts() Counts {
	return Counts{Types: make(map[string]int), States: make(map[string]int), Verdicts: make(map[string]int)}
}
