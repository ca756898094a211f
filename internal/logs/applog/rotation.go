package applog

import (
	"regexp"
	"slices"
)

// rotationMark matches what logrotate, Logback and Log4j add to the name of a rotated file: a date, a counter after the extension, or the
// extension of its compression. A number elsewhere may distinguish pods.
var rotationMark = regexp.MustCompile(`[-._]\d{4}-?\d\d-?\d\d(?:[-.]\d+)*|(\.log)\.\d+|\.(?:gz|zst|bz2)$`)

// unrotated returns the name that a file had before it was rotated.
func unrotated(name string) string { return rotationMark.ReplaceAllString(name, "$1") }

// rejoinsAfterRotation reports whether a later file of the same process has a join, which ends whatever the stream last logged.
func (s *stream) rejoinsAfterRotation() bool {
	last := s.covered().Last
	return last != 0 && slices.ContainsFunc(s.Logs.streams, func(other *stream) bool {
		isSameProcess := other.file.name != s.file.name && other.file.unrotated == s.file.unrotated && other.source == s.source
		return isSameProcess && other.lastJoin > 0 && !other.isForeign() && other.covered().First >= last
	})
}
