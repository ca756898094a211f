// Package connect holds the states of Kafka Connect's connectors and tasks, as their status topics report them
// (KafkaStatusBackingStore). Times are Unix milliseconds.
package connect

import (
	"cmp"
	"encoding/json"
	"errors"
	"maps"
	"strconv"
	"strings"
	"sync"

	"github.com/kraftside/kraftside/internal/text/secrets"
)

// These are the states that a diagnosis distinguishes.
const (
	Running    = "RUNNING"
	Paused     = "PAUSED"
	Stopped    = "STOPPED"
	Failed     = "FAILED"
	Unassigned = "UNASSIGNED"
)

// Status is the state of a connector or a task. The zero value means that it has none.
type Status struct {
	State, Worker string
	// Exception names the classes of the exception and of its root cause. Their messages are not kept, because they may quote a record
	// or a credential.
	Exception string
	// Since is when the state was entered. Previous is the state before that, if it is known.
	Since    int64
	Previous string

	generation int32 // of the worker group, when the status was written
}

// Connector is the state of a connector and its tasks. It is shared and must not be modified.
type Connector struct {
	Status
	Tasks map[int32]Status
}

const (
	// maxStatuses limits the connectors and tasks of one topic, and maxText each string that is kept.
	maxStatuses = 20_000
	maxText     = 300
	// outdatedAfter is how long after a topic was last read to its end its statuses still count.
	outdatedAfter = 30_000
)

// These errors mean that a topic must not be read any further.
var (
	ErrNoStatusTopic = errors.New("it is not a Kafka Connect status topic")
	ErrTooMany       = errors.New("it has more than " + strconv.Itoa(maxStatuses) + " connectors and tasks")
)

// Statuses holds the content of all status topics. It is safe for concurrent use, and the zero value is empty.
type Statuses struct {
	mu     sync.RWMutex
	topics map[string]*topic
}

type topic struct {
	connectors map[string]*Connector
	count      int
	readAt     int64
	problem    string
}

func (s *Statuses) topic(name string) *topic {
	if s.topics == nil {
		s.topics = make(map[string]*topic)
	}
	if s.topics[name] == nil {
		s.topics[name] = &topic{connectors: make(map[string]*Connector), problem: "it has not been read to its end"}
	}
	return s.topics[name]
}

// Reset forgets the content of a topic.
func (s *Statuses) Reset(name string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.topics, name)
	s.topic(name)
}

// Remove forgets a topic that is no longer read.
func (s *Statuses) Remove(name string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.topics, name)
}

// CaughtUp records that a topic had been read to its end at the given time.
func (s *Statuses) CaughtUp(name string, at int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	t := s.topic(name)
	t.readAt, t.problem = at, "it has not been read to its end recently"
}

// Fail records why a topic cannot be read.
func (s *Statuses) Fail(name string, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.topic(name).problem = err.Error()
}

// wholeConnector stands for a connector where a task number is expected.
const wholeConnector = -1

// parseKey returns an empty name for a record that is not about a connector or a task.
func parseKey(key string) (name string, task int32, err error) {
	if name, isConnector := strings.CutPrefix(key, "status-connector-"); isConnector {
		return name, wholeConnector, nil
	}
	if !strings.HasPrefix(key, "status-") {
		return "", 0, ErrNoStatusTopic
	}
	rest, isTask := strings.CutPrefix(key, "status-task-")
	at := strings.LastIndexByte(rest, '-')
	if number, err := strconv.ParseUint(rest[at+1:], 10, 31); isTask && at > 0 && err == nil {
		return rest[:at], int32(number), nil
	}
	return "", 0, nil
}

func parseValue(value []byte, at int64) (Status, bool) {
	var v struct {
		State, Trace string
		Worker       string `json:"worker_id"`
		Generation   int32
	}
	if value == nil || json.Unmarshal(value, &v) != nil || v.State == "" {
		return Status{}, value == nil
	}
	return Status{State: clip(v.State), Worker: clip(v.Worker), Exception: exceptionOf(v.Trace), Since: at, generation: v.Generation}, true
}

// exceptionOf returns Status.Exception for a stack trace. Kafka Connect wraps most failures, so the root cause says more than the first line.
func exceptionOf(trace string) string {
	classOf := func(text string) string {
		line, _, _ := strings.Cut(text[:min(len(text), maxText)], "\n")
		return strings.Clone(secrets.ExceptionClass(strings.TrimSpace(line)))
	}
	const causedBy = "\nCaused by: "
	outer, root := classOf(trace), ""
	if at := strings.LastIndex(trace, causedBy); at >= 0 {
		root = classOf(trace[at+len(causedBy):])
	}
	if outer == "" || root == "" || root == outer {
		return cmp.Or(outer, root)
	}
	return outer + ", caused by " + root
}

func clip(s string) string {
	if len(s) > maxText {
		return strings.ToValidUTF8(s[:maxText], "") + "..."
	}
	return strings.Clone(s)
}

// Apply adds a record of a status topic, and ignores one that is malformed. It does not look at the value unless the key belongs in
// a status topic.
func (s *Statuses) Apply(topicName string, key, value []byte, at int64) error {
	name, task, err := parseKey(string(key))
	if name == "" || len(name) > maxText {
		return err
	}
	status, isValid := parseValue(value, at)
	if !isValid {
		return nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	t, c := s.topic(topicName), &Connector{Tasks: make(map[int32]Status)}
	if old := t.connectors[name]; old != nil {
		c.Status, t.count = old.Status, t.count-1-len(old.Tasks)
		maps.Copy(c.Tasks, old.Tasks)
	}
	switch {
	case task == wholeConnector:
		c.Status = status.after(c.Status)
	case status.State == "":
		delete(c.Tasks, task)
	default:
		c.Tasks[task] = status.after(c.Tasks[task])
	}
	if c.State == "" && len(c.Tasks) == 0 {
		delete(t.connectors, name)
		return nil
	}
	if t.connectors[name], t.count = c, t.count+1+len(c.Tasks); t.count > maxStatuses {
		return ErrTooMany
	}
	return nil
}

// after returns s as the successor of another status. Workers repeat a state after each rebalance.
// A former worker can report UNASSIGNED after its successor has started, which Kafka Connect ignores too.
func (s Status) after(old Status) Status {
	if isStale := s.State == Unassigned && s.Worker != old.Worker && s.generation <= old.generation; isStale && old.State != "" {
		return old
	}
	if s.Previous = old.State; s.State == old.State {
		s.Since, s.Previous = old.Since, old.Previous
	}
	return s
}

// Lookup returns the current status of a connector. If that is unknown, it returns nil and, if a topic is not current, the reason.
// Of several Kafka Connect clusters that have the name, it picks the one in which the connector changed last. s may be nil.
func (s *Statuses) Lookup(name string, now int64) (found *Connector, problem string) {
	if s == nil {
		return nil, ""
	}
	s.mu.RLock()
	defer s.mu.RUnlock()
	for topicName, t := range s.topics {
		switch c := t.connectors[name]; {
		case now-t.readAt > outdatedAfter:
			problem = max(problem, "cannot use "+topicName+": "+t.problem)
		case c != nil && (found == nil || c.Since > found.Since):
			found = c
		}
	}
	if found != nil {
		return found, ""
	}
	return nil, problem
}
