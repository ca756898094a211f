package cli

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/humanize"
)

// ParseFormat parses the value of -o.
func ParseFormat(s string) (display.Format, error) {
	formats := display.Formats()
	if lower := strings.ToLower(s); slices.Contains(formats, lower) {
		return display.Format(lower), nil
	}
	return "",
		fmt.Errorf("unknown output format %s; expected %s%s", humanize.Name(s), humanize.Or(formats), DidYouMean(s, formats))
}
