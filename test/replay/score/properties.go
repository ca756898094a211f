package score

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/kraftside/kraftside/test/harness/simcluster"
)

// This file compares the replays of one recording with different inputs.

const restartsMode = "restarts"

// variants are the full mode with one difference each. They are not on the board.
var variants = []mode{
	{name: "noHeaders", level: "full", withoutHeaders: true},
	{name: "noLag", level: "full", withoutLag: true},
	{name: "lateStart", level: "full", startsLate: true},
	{name: restartsMode, level: "full", restarts: true},
	{name: "noise", level: "full", addsNoise: true},
}

// PropertyModes returns the names of the modes that the properties compare.
func PropertyModes() (names []string) {
	for _, c := range comparisons {
		names = append(names, c.mode, c.other)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// comparisons lists the modes that may assert nothing that another mode does not.
var comparisons = []struct{ mode, other string }{
	{FullMode, withBrokerLog.name}, {"offsetsTopic", FullMode}, {"polling", FullMode}, {"polling", "offsetsTopic"},
	{"noHeaders", FullMode}, {"noLag", FullMode}, {"lateStart", FullMode}, {restartsMode, FullMode},
	{"noise", FullMode}, {FullMode, "noise"},
}

// skew is how much earlier or later another mode may make the same assertion, because it sees each change at another time.
const skew = 3 * sampleInterval

// assertions returns what a diagnosis asserts about each kind of finding.
func (d *diagnosis) assertions() map[string][]string {
	all := make(map[string][]string)
	for i := range d.Findings {
		f := &d.Findings[i]
		if f.Severity == "info" {
			continue
		}
		said := slices.Concat(all[f.Kind], []string{"a problem"}, f.supportedCauses())
		for _, cause := range f.causes("ruledOut") {
			said = append(said, "not "+cause)
		}
		if f.Differential != nil && f.Differential.Proven {
			said = append(said, "proven "+f.leadingCause())
		}
		if f.hasPlace() {
			said = append(said, "place "+f.Place)
		}
		if f.Place == Application {
			said = append(said, "place applicationOrNetwork")
		}
		if f.ExplainedBy != nil { // a broker is a part of the cluster
			said = append(said, "explained by "+f.ExplainedBy.Subject.String(), "explained by "+WholeCluster.String())
		}
		all[f.Kind] = said
	}
	return all
}

// reconnectTime covers a sidecar's longest back-off, and the controllers' first decisions after they have regained their quorum.
const reconnectTime = 30 * time.Second

// omitReconnects exempts the samples just after a lost quorum from the comparison between modes. They have been graded already, but
// each replay reconnects after a random delay, and so sees different states of the recovery.
func (b Board) omitReconnects(r *simcluster.Recording) {
	isReconnecting := func(s sample) bool {
		before := s.at.Add(-reconnectTime)
		return r.HasReadings() && before.After(r.Start()) && r.HasQuorum(s.at) && !r.HasQuorum(before)
	}
	for _, grades := range b {
		for name, g := range grades {
			g.samples = slices.DeleteFunc(g.samples, isReconnecting)
			grades[name] = g
		}
	}
}

// exceeds returns the assertions in some samples that the other samples lack, each with the time of its first occurrence. More
// input can replace a finding with a more specific one, so only findings of the same kind are compared, unless sameInput is set.
func exceeds(samples, others []sample, sameInput bool) map[string]time.Time {
	found := make(map[string]time.Time)
	var otherAssertions []map[string][]string
	for _, s := range others {
		otherAssertions = append(otherAssertions, s.diagnosis.assertions())
	}
	for _, s := range samples {
		for len(others) > 0 && s.at.Sub(others[0].at) > skew {
			others, otherAssertions = others[1:], otherAssertions[1:]
		}
		for kind, said := range s.diagnosis.assertions() {
			var known []string
			isComparable := false
			for i := 0; i < len(others) && others[i].at.Sub(s.at) <= skew; i++ {
				saidThere, hasKind := otherAssertions[i][kind]
				known = append(known, saidThere...)
				isComparable = isComparable || others[i].at.Sub(s.at).Abs() < sampleInterval && (hasKind || sameInput)
			}
			for _, one := range said {
				if key := kind + ": " + one; isComparable && !slices.Contains(known, one) && found[key].IsZero() {
					found[key] = s.at
				}
			}
		}
	}
	return found
}

// Violation is a false assertion, or an assertion that a mode makes with less input or more noise than another mode that does not make it.
type Violation struct {
	// Row is the scenario, or the broker, topic or cluster that the assertion is about.
	Row string
	// Modes holds the mode that makes the assertion. For a difference between two modes, the other one follows.
	Modes     []string
	Assertion string
	// Details describes the first occurrence. Unlike the other fields, it varies between replays.
	Details string
}

// Key identifies the violation among the replays of its recording.
func (v Violation) Key() string {
	return fmt.Sprintf("%s: %s: %s", v.Row, strings.Join(v.Modes, modeSeparator), v.Assertion)
}

const modeSeparator = ", but not "

// ParseViolation returns the violation that has the given Key, without its details.
func ParseViolation(key string) (Violation, error) {
	parts := strings.SplitN(key, ": ", 3)
	if len(parts) < 3 {
		return Violation{}, fmt.Errorf("%q does not have the form ROW: MODES: ASSERTION", key)
	}
	return Violation{Row: parts[0], Modes: strings.Split(parts[1], modeSeparator), Assertion: parts[2]}, nil
}

// violations returns the violations in the order of their keys.
func (b Board) violations() (all []Violation) {
	for id, grades := range b {
		for name, g := range grades {
			for _, kind := range g.falseAssertions {
				all = append(all, Violation{id, []string{name}, kind, g.errors[kind]})
			}
		}
		for _, c := range comparisons {
			for assertion, at := range exceeds(grades[c.mode].samples, grades[c.other].samples, c.mode == "noise" || c.other == "noise") {
				after := at.Sub(grades[c.mode].origin).Round(time.Second)
				all = append(all, Violation{id, []string{c.mode, c.other}, assertion, fmt.Sprint("after ", after)})
			}
		}
	}
	slices.SortFunc(all, func(a, b Violation) int { return strings.Compare(a.Key(), b.Key()) })
	return all
}
