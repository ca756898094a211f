// Package groupfilter parses and applies the parameters that select groups from a list.
package groupfilter
