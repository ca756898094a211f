// Package display lays out output: text with colors and tables, JSON, YAML and progress. The commands, the demo and the
// text of the web UI share it.
package display
