package applog

import (
	"cmp"
	"slices"
	"strings"

	facts "github.com/kraftside/kraftside/internal/facts/clientfacts"
)

// This file finds the consumer's threads in a dump, and says what they are doing.

// Thread is the state of a consumer's thread.
type Thread struct {
	// Source names the file, and the process if the file has several.
	Source string `json:"source"`
	// State is polling, blocked, busy or gone.
	State facts.Kind `json:"state"`
	// Name is the thread's name, Frame the application's top frame, and Callee the library function that the frame has called.
	Name   string `json:"name,omitempty"`
	Frame  string `json:"frame,omitempty"`
	Callee string `json:"callee,omitempty"`
	// IsLasting is set if the thread was in the same call in the previous dump, or has waited for at least a minute.
	IsLasting bool `json:"lasting,omitempty"`
	// Similar counts the further threads in the same state and frame.
	Similar int `json:"similar,omitempty"`
	// IsUncertain is set if another thread may be the consumer's, or if the dump cannot show whether it is polling.
	IsUncertain bool `json:"uncertain,omitempty"`
	// Deadlock names the threads that wait for each other in a deadlock that the JVM reports. IsDeadlocked is set if this thread is
	// one of them, or waits for one of them.
	Deadlock     []string `json:"deadlock,omitempty"`
	IsDeadlocked bool     `json:"deadlocked,omitempty"`
}

// isForeignDump reports whether the Java consumers in the dump all belong to other groups.
func (s *stream) isForeignDump() bool {
	mayBeOwn := func(group string) bool { return group == s.group || group == "" }
	mayHaveMembers := s.hasMembers || s.isAlone && s.group != ""
	return len(s.heartbeatGroups) > 0 && !slices.ContainsFunc(s.heartbeatGroups, mayBeOwn) && mayHaveMembers
}

func (s *stream) dumpNamesGroup() bool {
	return slices.Contains(s.heartbeatGroups, s.group) || slices.ContainsFunc(s.threads, s.isNamedForGroup)
}

func (s *stream) isNamedForGroup(t *thread) bool {
	hasGroupsName := s.group != "" && t.name == s.group
	// Kafka Streams and Kafka Connect derive the names of threads and of clients from each other.
	return hasGroupsName || s.byClientID[t.name] != nil || s.byClientID[t.name+"-consumer"] != nil ||
		s.byClientID[strings.Replace(t.name, "task-thread-", "connector-consumer-", 1)] != nil
}

// consumers returns the threads that run the group's consumers, and whether they certainly do. A thread that has left the poll loop for a
// handler has no frame of the library, unless a framework calls the handler.
func (s *stream) consumers() (found []*thread, isCertain bool) {
	where := func(matches func(*thread) bool) []*thread {
		return slices.DeleteFunc(slices.Clone(s.threads), func(t *thread) bool { return !matches(t) })
	}
	if found = where(s.isNamedForGroup); len(found) > 0 {
		return found, true
	}
	if found = where(func(t *thread) bool { return s.isConsumerThread(t.name) }); len(found) > 0 {
		return found, true
	}
	hasOtherGroups := !s.isAnyGroup() && slices.ContainsFunc(s.heartbeatGroups, func(group string) bool { return group != s.group && group != "" })
	if found = where(func(t *thread) bool { return t.isConsumer }); len(found) > 0 {
		return found, !hasOtherGroups
	}
	if found = where(func(t *thread) bool { return t.soundsLikeConsumer || soundsLikeConsumer([]byte(t.name)) }); len(found) > 0 {
		return found, len(found) == 1 && !hasOtherGroups
	}
	if found = where(func(t *thread) bool { return !t.isIdle() || s.deadlockOf(t) != nil }); len(found) > 0 {
		// It does not matter which thread is the consumer's if none of them can continue.
		areAllDeadlocked := !slices.ContainsFunc(found, func(t *thread) bool { return s.deadlockOf(t) == nil })
		isOnlyChoice := len(found) == 1 || areAllDeadlocked && len(s.heartbeatGroups) > 0
		// Go programs have many goroutines that wait for something in a library.
		return found, isOnlyChoice && !hasOtherGroups && found[0].language != golang
	}
	// An idle thread may be a consumer that sleeps between polls, but not if the log names another thread, or if it only awaits the end.
	return where(func(t *thread) bool {
		return t.language != java || len(s.consumerThreads) == 0 && !containsAny(t.callee, []string{".join", ".await"})
	}), false
}

// consumerStates returns the distinct states of the consumer's threads, the most telling first.
func (s *stream) consumerStates() (all []Thread) {
	found, isCertain := s.consumers()
	if len(found) == 0 && s.hasHeading && s.hasEnd {
		// A reactive framework polls on any thread of a pool, so only the log can say that one is missing.
		return []Thread{{State: facts.Gone, IsUncertain: len(s.consumerThreads) == 0}}
	}
	somePoll := slices.ContainsFunc(found, (*thread).polls)
	for _, t := range found {
		state := Thread{State: facts.Busy, Name: t.name, Frame: t.appFrame, Callee: t.callee, IsUncertain: !isCertain}
		state.IsLasting = t.isLasting || slices.ContainsFunc(s.previous, func(before *thread) bool {
			return before.id == t.id && before.appFrame == t.appFrame && before.callee == t.callee
		})
		// py-spy omits native frames, so a function without a callee may be in librdkafka's poll.
		hidesPoll := t.language == python && t.callee == "" && !t.isConsumer
		// One of several consumers is likely to be processing a message at any time.
		maySample := somePoll && !state.IsLasting
		if d := s.deadlockOf(t); d != nil {
			state.Deadlock, state.IsDeadlocked, state.IsLasting = d.cycle(), true, true
		} else if len(s.deadlocks) > 0 {
			state.Deadlock = s.deadlocks[0].cycle()
		}
		switch isInCall := t.appFrames > 0 && !t.isInConsumer && !t.isIdle(); {
		case state.IsDeadlocked && isCertain:
			state.State = facts.Blocked
		case state.IsDeadlocked:
		case t.polls():
			state.State, state.IsLasting = facts.Polling, false
		case hidesPoll:
			state.IsUncertain = true
		case isInCall && isCertain && !maySample:
			state.State = facts.Blocked
		}
		if i := slices.IndexFunc(all, state.isSimilarTo); i >= 0 {
			all[i].Similar++
		} else if len(all) < maxNames {
			all = append(all, state)
		}
	}
	slices.SortStableFunc(all, func(a, b Thread) int { return cmp.Compare(a.rank(), b.rank()) })
	return all
}

func (t *Thread) isSimilarTo(other Thread) bool {
	return other.State == t.State && other.Frame == t.Frame && other.IsDeadlocked == t.IsDeadlocked
}

// rank is lowest for the most telling state.
func (t *Thread) rank() int {
	if t.IsDeadlocked {
		return -1
	}
	return slices.Index([]facts.Kind{facts.Blocked, facts.Busy, facts.Polling}, t.State)
}

// polls reports whether the thread waits for messages. With sarama, the application's ConsumeClaim receives them from a channel.
func (t *thread) polls() bool {
	receives := t.waitsFor == "chan receive" || t.waitsFor == "select"
	return t.isPolling || receives && strings.HasSuffix(t.appFunction, ".ConsumeClaim") && (t.callee == "" || strings.HasPrefix(t.callee, "runtime."))
}
