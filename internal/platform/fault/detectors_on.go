//go:build detectors

package fault

import (
	"os"
	"strings"
)

const detectors = true

// init reads INJECT_PANICS=POINT[=SUBJECT],..., with which tests inject panics into a child process. Release builds
// ignore the variable.
func init() {
	for entry := range strings.FieldsFuncSeq(os.Getenv("INJECT_PANICS"), func(r rune) bool { return r == ',' }) {
		point, subject, _ := strings.Cut(entry, "=")
		Inject(point, subject, Always)
	}
}
