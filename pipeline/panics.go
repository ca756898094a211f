package pipeline

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"github.com/kraftside/kraftside/groups/offsetslog"
	"github.com/kraftside/kraftside/internal/platform/fault"
	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/kafka"
)

// A panic can interrupt the writer between any two updates, so nothing in the state is trusted afterwards. The
// pipeline discards the state and the uncommitted effects, loads the last durable state as it would after a crash,
// and has the sources replay from there. If the same subject panics again it is quarantined:
//
//	subject                       effect
//	a partition of the offsets    it is no longer replayed or served; its rows stay in the store
//	the metadata log              the tail stops at the last good image (invariant 6)
//	loading the store             the state is rebuilt from the logs, and nothing is persisted
//	anything else                 the pipeline stops, and serves the last durable state
//
// A whole partition is quarantined rather than one group, because skipping a group's records would leave a gap in
// the store that no later version could repair. A stopped partition resumes where it was after a restart.

// errRolledBack is returned by sinks that were created before the pipeline rolled back. The source that feeds such a
// sink has read further than the restored state.
var errRolledBack = errors.New("the pipeline was rolled back to the last durable state after an internal error")

// input identifies the data that the pipeline's writer is processing. A panic is attributed to this input, unless
// fault.Blame named a more specific subject.
type input struct {
	subject fault.Subject
	offset  kafka.Offset // the last offset of the batch or snapshot, or kafka.UnknownOffset
}

// noInput is the input for work that no log record caused, such as a tick.
var noInput = input{fault.Subject{Component: fault.Writer}, kafka.UnknownOffset}

func metadataInput(offset kafka.Offset) input {
	return input{fault.Subject{Component: fault.Metadata}, offset}
}

func groupsInput(partition int32, offset kafka.Offset) input {
	return input{fault.Subject{Component: fault.Groups, Partition: partition}, offset}
}

func (in input) origin() (fault.Subject, string) {
	if in.offset == kafka.UnknownOffset {
		return in.subject, ""
	}
	return in.subject, fmt.Sprintf("batch ending at offset %d", in.offset)
}

// quarantine holds the inputs that the writer no longer accepts because they caused panics. It outlives rollbacks.
type quarantine struct {
	partitions map[int32]*offsetslog.Problem
	metadata   error        // why the metadata log is refused from metadataAt on, or nil
	metadataAt kafka.Offset // the last offset of the offending batch or snapshot
	store      bool
	writer     *offsetslog.Problem // why the pipeline has stopped, or nil
}

func (q *quarantine) add(bug *fault.Panic, in input) {
	problem := &offsetslog.Problem{
		Kind: offsetslog.Unreadable, Node: kafka.NoNode, Err: bug.Redacted(),
		Since: time.Now(), Attempts: 1, Advice: fault.Advice,
	}
	switch bug.Subject.Component {
	case fault.Groups:
		if q.partitions == nil {
			q.partitions = make(map[int32]*offsetslog.Problem)
		}
		q.partitions[bug.Subject.Partition] = problem
	case fault.Metadata:
		q.metadata, q.metadataAt = problem.Err, in.offset
	case fault.Store:
		q.store = true
	default:
		q.writer = problem
	}
}

// refuses returns the reason why a metadata batch or snapshot that ends at the given offset must not be replayed, or
// nil if it is not quarantined.
func (q *quarantine) refuses(offset kafka.Offset) error {
	if offset >= q.metadataAt {
		return q.metadata
	}
	return nil
}

// show adds the quarantined inputs to a view. A quarantined partition is presented as permanently loading, so that no
// reader concludes that its groups do not exist.
func (q *quarantine) show(v *View) {
	for number, problem := range q.partitions {
		p := v.notStarted(number)
		p.Problem = problem
		v.Partitions = append(v.Partitions, p)
	}
	if len(q.partitions) > 0 {
		sorting.Func(v.Partitions, func(a, b Partition) int { return cmp.Compare(a.Partition, b.Partition) })
	}
	if q.writer != nil {
		v.Refused, v.Assignment.Problem = q.writer.Err, q.writer
	}
}

// sinkBase holds the state common to the metadata log sink and the __consumer_offsets sink. A sink is valid for a
// single run of a log source, and a rollback invalidates the sink.
type sinkBase struct {
	p          *Pipeline
	rolledBack <-chan struct{}
}

func (p *Pipeline) newSinkBase() sinkBase { return sinkBase{p, p.guard.NextRollback()} }

// consume runs f as the pipeline's single writer, unless the pipeline has rolled back since the sink was created.
func (e sinkBase) consume(in input, f func(*state) error) error {
	e.p.mu.Lock()
	defer e.p.mu.Unlock()
	select {
	case <-e.rolledBack:
		return errRolledBack
	default:
		return e.p.slice(in, f)
	}
}

// guarded runs f on the pipeline's state. If f panics, guarded rolls back to the last durable state and returns
// errRolledBack. The caller must hold p.mu.
func (p *Pipeline) guarded(in input, f func(*state) error) (err error) {
	if p.guard == nil {
		return f(p.state)
	}
	if stopped := p.quarantine.writer; stopped != nil {
		return stopped.Err
	}
	bug := fault.Catch(func() { err = f(p.state) })
	if bug == nil {
		return err
	}
	p.abandon(bug, in)
	_ = p.load(p.state) // a store that cannot be read reports that in its status
	p.guard.RolledBack()
	return errRolledBack
}

// abandon records a panic, and discards the uncommitted store writes that were made before the panic.
func (p *Pipeline) abandon(bug *fault.Panic, in input) {
	if p.guard.Record(bug.Attribute(in.origin())) {
		p.quarantine.add(bug, in)
	}
	if p.options.Store != nil {
		p.options.Store.Discard()
	}
}

// load replaces the pipeline's state with the durable state, and publishes the result. previous is the state being
// replaced and may be nil. lost is the reason why the store could not be read, if any. Loading also runs the analysis,
// so it can panic, in which case load retries. The retries are finite, because every second panic quarantines a
// partition or the store.
func (p *Pipeline) load(previous *state) (lost error) {
	attempt := func() {
		if p.quarantine.store {
			p.options.Store = nil
		}
		p.state, lost = openState(*p.options, p.quarantine)
		p.viewBuilder.Store(p.state.viewBuilder)
		if previous != nil {
			p.state.inherit(previous)
		}
		p.state.showAll()
		p.publish()
	}
	for p.guard != nil && p.options.Store != nil {
		bug := fault.Catch(attempt)
		if bug == nil {
			return lost
		}
		p.abandon(bug, input{fault.Subject{Component: fault.Store}, kafka.UnknownOffset})
	}
	attempt()
	return lost
}

// inherit copies from the previous state the values that neither the logs nor the store would restore after a rollback.
// These values are immutable or are counters, so a panic cannot have left them half updated.
func (s *state) inherit(previous *state) {
	s.now, s.stats, s.brokerConfigErr = previous.now, previous.stats, previous.brokerConfigErr
	s.metadata.progress.Replaying = previous.metadata.progress.Replaying // the stored image is partial too
	s.ends = nil
	if brokerConfigs := previous.verdicts.brokerConfigs; brokerConfigs != nil {
		s.setBrokerConfigs(brokerConfigs)
		for _, b := range brokerConfigs.All() {
			s.storeBroker(b.ID)
		}
	}
}
