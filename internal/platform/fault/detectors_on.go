//go:build detectors

package fault

import (
	"os"
	"strings"
)

// Detectors is set by the build tag of that name, with which tests enable costly checks.
const Detectors = true

// init reads INJECT_PANICS=POINT[=SUBJECT],..., with which tests inject panics into a child process. Release builds
// ignore the variable.
func init() {
	for entry := range strings.FieldsFuncSeq(os.Getenv("INJECT_PANICS"), func(r rune) bool { return r == ',' }) {
		point, subject, _ := strings.Cut(entry, "=")
		Inject(point, subject, Always)
	}
}
