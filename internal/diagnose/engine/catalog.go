package engine

import (
	"cmp"
	"slices"

	"github.com/kraftside/kraftside/internal/facts/subject"
)

// Definition is a rule with its check, which sees the facts of type D.
type Definition[D any] struct {
	Rule
	// Check adds each finding to the diagnosis, and reports what it cannot decide as not checked. It should not allocate for a healthy
	// subject.
	Check func(D)
}

// Catalog holds the rules that see the facts of type D. It does not change after package initialization.
type Catalog[D any] struct {
	// PerPartition lists the rules that a finding supersedes only in its own partitions, unless it sets Finding.CoversSubject. Their
	// checks call Diagnosis.IsExplained.
	PerPartition []Kind
	inOrder      []*Definition[D]
}

// defined holds the rules of all catalogs.
var defined = make(map[Kind]*Rule)

// Define adds a rule about one type of subject. It must only be called to initialize a package-level variable.
func (c *Catalog[D]) Define(about subject.Kind, r Definition[D]) Kind {
	if defined[r.Kind] != nil {
		panic("rule " + r.Kind + " is defined twice")
	}
	r.about = about
	defined[r.Kind] = &r.Rule
	at, _ := slices.BinarySearchFunc(c.inOrder, &r, func(a, b *Definition[D]) int { return ByRunOrder(&a.Rule, &b.Rule) })
	c.inOrder = slices.Insert(c.inOrder, at, &r)
	return r.Kind
}

// All returns the rules in the order in which they run. The result must not be modified.
func (c *Catalog[D]) All() []*Definition[D] { return c.inOrder }

// Applies reports whether a rule is about the subject of d, has its inputs, and is not superseded by a finding so far.
func (c *Catalog[D]) Applies(r *Rule, d *Diagnosis, available Input) bool {
	if r.about != d.Subject.Kind || r.Needs&^available != 0 {
		return false
	}
	for i := range d.Findings {
		f := &d.Findings[i]
		if slices.Contains(f.Rule.Supersedes, r.Kind) && (f.CoversSubject || !slices.Contains(c.PerPartition, r.Kind)) {
			return false
		}
	}
	return true
}

// Run checks the rules that apply to d, which is a part of facts.
func (c *Catalog[D]) Run(facts D, d *Diagnosis, available Input) {
	for _, r := range c.inOrder {
		if c.Applies(&r.Rule, d, available) {
			d.Rule = &r.Rule
			r.Check(facts)
		}
	}
}

// BacklogRank is the earliest position at which a rule may read a group's backlog. The rules that can explain a stall in some partitions
// have lower ranks, because the partitions that only wait for their owner can be found only after those.
const BacklogRank = 210

// ByRunOrder orders rules by rank, except that none reads the backlog before BacklogRank.
func ByRunOrder(a, b *Rule) int {
	position := func(r *Rule) int {
		if r.Needs&ReadsBacklog != 0 {
			return max(r.Rank, BacklogRank)
		}
		return r.Rank
	}
	return cmp.Or(cmp.Compare(position(a), position(b)), ByRank(a, b))
}

// ByRank orders rules by rank, and then by kind.
func ByRank(a, b *Rule) int { return cmp.Or(cmp.Compare(a.Rank, b.Rank), cmp.Compare(a.Kind, b.Kind)) }

// MostSevereFirst orders findings by severity and rank, except that a subject's own problem precedes the effect of another subject's.
func MostSevereFirst(a, b Finding) int {
	if order := a.Severity.Compare(b.Severity); order != 0 {
		return order
	}
	switch {
	case a.Cause == nil && b.Cause != nil:
		return -1
	case a.Cause != nil && b.Cause == nil:
		return 1
	}
	return ByRank(a.Rule, b.Rule)
}
