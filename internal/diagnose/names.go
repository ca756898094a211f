package diagnose

import (
	"slices"

	"github.com/kraftside/kraftside/internal/diagnose/cluster"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/diagnose/group"
	"github.com/kraftside/kraftside/internal/diagnose/infer"
	"github.com/kraftside/kraftside/internal/facts/subject"
)

// Callers use these names rather than the subpackages, because only importing this package defines every rule.

// These types are documented in their own packages.
type (
	Kind         = engine.Kind
	Severity     = engine.Severity
	Finding      = engine.Finding
	Report       = engine.Report
	SilentTopics = engine.SilentTopics
	ClusterState = cluster.State
	CommitsFunc  = group.CommitsFunc
)

// These are the severities, most urgent first.
const (
	Critical = engine.Critical
	Warning  = engine.Warning
	Info     = engine.Info
)

// GroupKinds returns the kinds of the rules about groups, sorted.
func GroupKinds() []Kind {
	return slices.DeleteFunc(engine.Kinds(), func(k Kind) bool { return k.About() != subject.Group })
}

// CauseTitle returns a noun phrase for the cause with the given name, or "" if this release has no such cause.
func CauseTitle(name string) string { return infer.Title(name) }
