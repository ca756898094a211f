// Package humanize formats values for people: names, counts, lists, sizes, durations and times. It also parses the
// durations and times that people type.
package humanize
