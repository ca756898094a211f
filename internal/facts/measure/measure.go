// Package measure represents ages and counts that may be known only within bounds. A process that has just started,
// for example, knows when it first saw a condition, but not when the condition began.
//
// A lower bound can prove that a threshold was reached, but only an upper bound can prove that it was not.
//
// A Value reaches the severity, the sentence and the JSON as exact, a bound or unknown. If neither bound decides, the condition
// is reported as not checked.
package measure

import "github.com/kraftside/kraftside/internal/text/humanize"

// Value is a non-negative quantity between a lower bound and an optional upper bound. The zero value is unknown.
type Value struct {
	least, most int64
	hasMost     bool
}

// Exact returns a measured quantity. Like the other constructors, it treats a negative argument as 0.
func Exact(n int64) Value { return Between(n, n) }

// AtLeast returns a quantity without an upper bound.
func AtLeast(n int64) Value { return Value{least: max(0, n)} }

// Between returns a quantity in a range. It raises most to least if they contradict each other.
func Between(least, most int64) Value { return Value{max(0, least), max(0, least, most), true} }

// Least returns the lower bound.
func (v Value) Least() int64 { return v.least }

// IsExact reports whether both bounds are equal.
func (v Value) IsExact() bool { return v.hasMost && v.least == v.most }

// Reaches reports whether v is certainly at least the threshold.
func (v Value) Reaches(threshold int64) bool { return v.least >= threshold }

// IsBelow reports whether v is certainly less than the threshold. It is not the negation of Reaches: both are false if
// the bounds do not decide.
func (v Value) IsBelow(threshold int64) bool { return v.hasMost && v.most < threshold }

// Within returns the lower bound as an exact value if the range is no wider than precision, and otherwise v.
func (v Value) Within(precision int64) Value {
	if v.hasMost && v.most-v.least <= precision {
		return Exact(v.least)
	}
	return v
}

// Plus returns the sum of two quantities.
func (v Value) Plus(o Value) Value { return v.combine(o, v.least+o.least, v.most+o.most) }

// Max returns the larger of two quantities.
func (v Value) Max(o Value) Value { return v.combine(o, max(v.least, o.least), max(v.most, o.most)) }

func (v Value) combine(o Value, least, most int64) Value {
	if v.hasMost && o.hasMost {
		return Between(least, most)
	}
	return AtLeast(least)
}

// Min returns the smaller of two quantities.
func (v Value) Min(o Value) Value {
	if !v.hasMost || o.hasMost && o.most < v.most {
		v, o = o, v
	}
	v.least = min(v.least, o.least)
	return v
}

// Seconds formats a duration in milliseconds, such as "5 s" or "at least 5 s".
func (v Value) Seconds() string { return v.format(humanize.Seconds) }

// Plural formats a count like humanize.Plural, such as "at least 2 messages are".
func (v Value) Plural(singular, plural string) string {
	return v.format(func(n int64) string { return humanize.Plural(n, singular, plural) })
}

// Count formats a count of a regular noun, such as "up to 2 messages".
func (v Value) Count(noun string) string { return v.Plural(noun, noun+"s") }

func (v Value) format(number func(int64) string) string {
	switch {
	case v.IsExact():
		return number(v.least)
	case v.hasMost && v.least == 0:
		return "up to " + number(v.most)
	}
	return "at least " + number(v.least)
}
