//go:build !race

package sampling

const detectsRaces = false
