// Package nearest finds the closest match for a misspelled name, so that an error message can suggest it.
package nearest

import (
	"iter"
	"slices"
	"strings"
)

// Of returns the choice closest to s, ignoring case, or "" if none is similar. Ties go to the earliest choice. It scans
// every choice and retains only the best.
func Of(s string, choices iter.Seq[string]) string {
	best, least := "", max(2, len(s)/3)+1
	s = strings.ToLower(s)
	for c := range choices {
		if apart := len(s) - len(c); apart >= 4*least || apart <= -4*least {
			continue // a character has at most four bytes
		}
		if d := distance(s, strings.ToLower(c)); d < least {
			best, least = c, d
		}
	}
	return best
}

// Several returns up to n choices that resemble s: first the closest, and then those that contain s or are contained in it, as a
// name with a prefix or a version does.
func Several(s string, choices []string, n int) (similar []string) {
	const minLength = 4 // shorter names occur in others by chance
	if closest := Of(s, slices.Values(choices)); closest != "" {
		similar = append(similar, closest)
	}
	s = strings.ToLower(s)
	for _, c := range choices {
		lower := strings.ToLower(c)
		overlaps := min(len(s), len(lower)) >= minLength && (strings.Contains(lower, s) || strings.Contains(s, lower))
		if overlaps && len(similar) < n && !slices.Contains(similar, c) {
			similar = append(similar, c)
		}
	}
	return similar
}

// distance returns the optimal string alignment distance between a and b: the number of insertions, deletions,
// substitutions and adjacent transpositions needed to turn one into the other.
func distance(a, b string) int {
	x, y := []rune(a), []rune(b)
	rows := [3][]int{make([]int, len(y)+1), make([]int, len(y)+1), make([]int, len(y)+1)}
	for j := range rows[1] {
		rows[1][j] = j
	}
	for i := 1; i <= len(x); i++ {
		before, last, row := rows[0], rows[1], rows[2]
		row[0] = i
		for j := 1; j <= len(y); j++ {
			replace := last[j-1]
			if x[i-1] != y[j-1] {
				replace++
			}
			row[j] = min(last[j]+1, row[j-1]+1, replace)
			if i > 1 && j > 1 && x[i-1] == y[j-2] && x[i-2] == y[j-1] {
				row[j] = min(row[j], before[j-2]+1)
			}
		}
		rows = [3][]int{last, row, before}
	}
	return rows[1][len(y)]
}
