package cli

import (
	"fmt"
	"slices"

	"github.com/kraftside/kraftside/internal/text/nearest"
)

// Nearest returns the choice that s is most likely a misspelling of, or "" if none is similar.
func Nearest(s string, choices []string) string { return nearest.Of(s, slices.Values(choices)) }

// DidYouMean returns a suggestion to append to an error about s, or "" if no choice is similar.
func DidYouMean(s string, choices []string) string {
	if c := Nearest(s, choices); c != "" {
		return fmt.Sprintf("; did you mean %s?", c)
	}
	return ""
}
