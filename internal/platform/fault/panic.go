// Package fault contains panics, so that a bug in the analysis does not crash the sidecar. A crash-looping sidecar
// makes its broker's pod NotReady, and replay would reach the same record again after every restart.
//
// Catch turns a panic into a value, Blame attributes it to the input being processed, and a Guard records it and
// decides when that input is quarantined. The caller of Catch must discard whatever state the panic interrupted.
//
// In test binaries, and in binaries built with the detectors tag, a panic that Inject did not cause ends the process.
package fault

import (
	"errors"
	"fmt"
	"os"
	"runtime/debug"
	"sync/atomic"
	"testing"

	"github.com/kraftside/kraftside/kafka"
)

// Component is a part of the sidecar that can fail independently. The names are metric label values, and are stable.
type Component string

// These are the components that can be quarantined. The comment on each states what is disabled during its quarantine.
const (
	Metadata Component = "metadata" // the metadata tail, from the offending batch on
	Groups   Component = "groups"   // one partition of __consumer_offsets
	Store    Component = "store"    // use of the store
	Writer   Component = "writer"   // all updates: the panic could not be attributed to an input
	Lag      Component = "lag"      // lag tracking, for one group or for all
	Health   Component = "health"   // the cluster health check
	Export   Component = "export"   // traces, log lines and events, for one group or for all
	Task     Component = "task"     // one background loop
	Request  Component = "request"  // nothing: requests keep no state, so only the request fails
)

// Components lists every Component.
var Components = []Component{Metadata, Groups, Store, Writer, Lag, Health, Export, Task, Request}

// Subject is the part of the sidecar that a panic is attributed to, and that can be quarantined: a component,
// optionally narrowed to one partition, group, loop or server.
type Subject struct {
	Component Component
	Partition int32  // of __consumer_offsets, for Groups
	Name      string // the group for Lag and Export (empty for all groups), the loop for Task, the server for Request
}

// String describes the subject without naming a group.
func (s Subject) String() string {
	ofGroup := ""
	if s.Name != "" {
		ofGroup = " for one group"
	}
	switch s.Component {
	case Metadata:
		return "metadata log replay"
	case Groups:
		return fmt.Sprintf("the analysis of %s partition %d", kafka.OffsetsTopic, s.Partition)
	case Store:
		return "loading the store"
	case Writer:
		return "the pipeline"
	case Lag:
		return "lag tracking" + ofGroup
	case Health:
		return "the cluster health check"
	case Export:
		return "rebalance export" + ofGroup
	}
	return s.Name
}

// Panic is a recovered panic.
type Panic struct {
	Subject Subject // zero until the panic is attributed
	Input   string  // the record being processed, such as "offset 42"; may be empty
	Value   any
	Stack   []byte
}

// ErrInternal is wrapped by every error that Redacted returns.
var ErrInternal = errors.New("internal error")

// Redacted returns an error that names the panic's subject but omits the panic value and group names. Only this form
// may appear in responses, because /readyz needs no authentication.
func (p *Panic) Redacted() error { return fmt.Errorf("%w in %s", ErrInternal, p.Subject) }

// Error returns the full, unredacted description of the panic, for the log.
func (p *Panic) Error() string {
	text := "internal error"
	if p.Subject != (Subject{}) {
		text += " in " + p.Subject.String()
	}
	if p.Input != "" {
		text += " (" + p.Input + ")"
	}
	return fmt.Sprintf("%s: %.300q", text, fmt.Sprint(p.Value))
}

// Attribute records the subject that panicked and the input that it was processing, unless code closer to the panic has
// already done so. It returns p.
func (p *Panic) Attribute(s Subject, input string) *Panic {
	if p.Subject == (Subject{}) {
		p.Subject, p.Input = s, input
		if s.Name != "" && (s.Component == Lag || s.Component == Export) {
			_, p.Input = InGroup(0, s.Name, kafka.UnknownOffset)
		}
	}
	return p
}

// capture wraps a recovered value. It must run in the deferred call, while the panicking frames are on the stack.
func capture(value any) *Panic {
	if p, ok := value.(*Panic); ok {
		return p
	}
	return &Panic{Value: value, Stack: debug.Stack()}
}

// Catch calls f and returns its panic, or nil.
func Catch(f func()) (p *Panic) {
	defer func() {
		if value := recover(); value != nil {
			p = capture(value)
			failTest(p)
		}
	}()
	f()
	return nil
}

// failTest exits the process to make a test fail on p. It does not panic again, because net/http would swallow a second
// panic.
func failTest(p *Panic) {
	if _, expected := p.Value.(injected); !expected && (Detectors || testing.Testing()) {
		fmt.Fprintf(os.Stderr, "panic: %v\n\n%s", p, p.Stack)
		os.Exit(2)
	}
}

// Blame attributes a panic in the calling function to the subject that origin returns, and lets the panic continue to
// unwind. It must be deferred directly. origin is called only after a panic, so that the normal path formats nothing.
func Blame(origin func() (s Subject, input string)) {
	if value := recover(); value != nil {
		panic(capture(value).Attribute(origin()))
	}
}

// InGroup returns the subject and input for a panic in the analysis of a group. offset is the offset of the record
// being analyzed, or kafka.UnknownOffset.
func InGroup(partition int32, group string, offset kafka.Offset) (s Subject, input string) {
	input = fmt.Sprintf("group %.300q", group)
	if offset != kafka.UnknownOffset {
		input += fmt.Sprintf(", offset %d", offset)
	}
	return Subject{Component: Groups, Partition: partition}, input
}

// Relay carries a panic from worker goroutines to the goroutine that waits for them, where it can be caught.
type Relay struct{ first atomic.Pointer[Panic] }

// Recover recovers from a panic in a worker goroutine, and keeps the panic if it is the first. It must be deferred
// directly.
func (r *Relay) Recover() {
	if value := recover(); value != nil {
		r.first.CompareAndSwap(nil, capture(value))
	}
}

// Repanic re-raises the first panic that Recover caught in a worker, if there was any.
func (r *Relay) Repanic() {
	if p := r.first.Swap(nil); p != nil {
		panic(p)
	}
}
