package sidecar

import (
	"context"

	"github.com/kraftside/kraftside/internal/collect/schedule"
)

// measurer creates a measurement, or returns nil if it does not apply to the instance. It is called again after a panic.
type measurer func(*Sidecar, context.Context) *schedule.Measurement

// phase says when a one-shot query starts a measurement. Other instances start all of them immediately.
type phase uint8

const (
	// withSources is for a measurement that the first answer needs.
	withSources phase = iota
	// afterAnswer is for one that only ui and mcp need, which keep running.
	afterAnswer
)

// measurers holds all measurements, by the name under which their panics are reported.
var measurers = [...]map[string]measurer{withSources: {}, afterAnswer: {}}

// declare adds a measurement. It must only be called to initialize a package-level variable.
func declare(name string, p phase, m measurer) struct{} {
	if measurers[p][name] != nil {
		panic("two measurements are named " + name)
	}
	measurers[p][name] = m
	return struct{}{}
}

// measurementTasks returns a task for each measurement of a phase.
func (s *Sidecar) measurementTasks(p phase) tasks {
	all := make(tasks)
	for name, create := range measurers[p] {
		all[name] = func(ctx context.Context) { s.measure(ctx, create) }
	}
	return all
}

// measure takes a measurement until ctx is done.
func (s *Sidecar) measure(ctx context.Context, create measurer) {
	if m := create(s, ctx); m != nil {
		s.scheduler.Run(ctx, m)
	}
}
