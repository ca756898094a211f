package groupfilter

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kraftside/kraftside/internal/config/grouprules"
	"github.com/kraftside/kraftside/internal/diagnose"
	"github.com/kraftside/kraftside/internal/text/nearest"
	"github.com/kraftside/kraftside/web/api"
)

// FindingKinds returns the kinds of findings that a Selector accepts.
func FindingKinds() []string { return texts(diagnose.GroupKinds()) }

// Severities returns the severities that a Selector accepts, most urgent first.
func Severities() []string {
	return texts([]diagnose.Severity{diagnose.Critical, diagnose.Warning, diagnose.Info})
}

// Selector selects groups by their findings and labels. Unlike a Filter, it needs a diagnosis.
// A nil Selector selects all groups.
type Selector struct {
	severities, kinds []string
	labels            map[string][]string // the accepted values of each label
}

// ParseSelector parses comma-separated lists of severities, finding kinds and NAME=VALUE labels. It returns nil if all
// lists are empty. The error starts with the name of the invalid parameter.
func ParseSelector(severity, kind, label string) (s *Selector, err error) {
	s = &Selector{labels: make(map[string][]string)}
	if s.severities, err = choices("severity", severity, Severities()); err != nil {
		return nil, err
	}
	for one := range strings.SplitSeq(kind, ",") {
		chosen, err := choices("kind", one, FindingKinds())
		if near := nearest.Of(strings.TrimSpace(one), slices.Values(FindingKinds())); err != nil && near != "" {
			return nil, fmt.Errorf("kind: %q is not a kind of finding; did you mean %s?", one, near)
		} else if err != nil {
			return nil, err
		}
		s.kinds = append(s.kinds, chosen...)
	}
	for pair := range strings.SplitSeq(label, ",") {
		name, value, found := strings.Cut(pair, "=")
		switch name = strings.TrimSpace(name); {
		case name == "" && !found:
		case !found || !grouprules.IsLabelName(name) || strings.HasPrefix(value, "=") || strings.HasPrefix(value, "~"):
			return nil, fmt.Errorf("label: %.100q is not NAME=VALUE, such as team=payments", pair)
		default:
			s.labels[name] = append(s.labels[name], strings.TrimSpace(value))
		}
	}
	if len(s.severities)+len(s.kinds)+len(s.labels) == 0 {
		return nil, nil
	}
	return s, nil
}

// Selects reports whether a group with the given labels and diagnosis matches every list of the selector. A severity
// must be the severity of the most severe finding, and a kind may be the kind of any finding. A label that the group
// lacks has the empty value. d may be nil.
func (s *Selector) Selects(labels map[string]string, d *api.Diagnosis) bool {
	if s == nil {
		return true
	}
	for name, values := range s.labels {
		if !slices.Contains(values, labels[name]) {
			return false
		}
	}
	var all []api.Finding
	if d != nil {
		all = d.Findings
	}
	hasSeverity := s.severities == nil || len(all) > 0 && slices.Contains(s.severities, all[0].Severity)
	return hasSeverity &&
		(s.kinds == nil || slices.ContainsFunc(all, func(f api.Finding) bool { return slices.Contains(s.kinds, f.Kind) }))
}

// NeedsProblem reports whether the selector matches only groups with a warning or a critical finding.
func (s *Selector) NeedsProblem() bool {
	return s != nil && s.severities != nil && !slices.Contains(s.severities, string(diagnose.Info))
}
