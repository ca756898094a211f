package applog

import (
	"bytes"
	"cmp"
	"regexp"

	"github.com/kraftside/kraftside/internal/logs/logentry"
	"github.com/kraftside/kraftside/internal/logs/logline"
)

// This file reads the thread dumps of jstack, jcmd, py-spy and Go, which may also be in the middle of a log.

// dump holds a stream's latest thread dump.
type dump struct {
	// threads holds the threads in which the application or a consumer runs. previous is the same for the dump before.
	threads, previous []*thread
	// ids holds the IDs of the first threads. One that repeats starts another dump.
	ids []string
	// current is the thread whose frames are being read, or nil. pendingFunction is the first of a Go frame's two lines.
	current         *thread
	pendingFunction []byte
	// hasHeading and hasEnd are set once those lines of a JVM's dump are read. isReal is set if the dump is more than the stack trace of
	// a running goroutine.
	hasHeading, hasEnd, isReal bool
	// takenAt is the time that a JVM prints before its dump. entriesBefore counts the stream's entries until the dump.
	takenAt       logline.Time
	entriesBefore int64
	// heartbeatGroups holds the groups for which the Java consumer has a heartbeat thread.
	heartbeatGroups []string
	// deadlocks holds the deadlocks that a JVM reports. currentDeadlock is the one whose lines are being read, or nil.
	deadlocks       []*deadlock
	currentDeadlock *deadlock
}

// maxThreads limits the threads that are kept, over all dumps. Further ones are kept only if a consumer runs in them.
const maxThreads = 1000

var (
	javaThread   = regexp.MustCompile(`^(?:"(.*)" (#\d+|(?:daemon )?prio=|Id=\d+)|(#\d+) "(.*)")`)
	pythonThread = regexp.MustCompile(`^Thread (\d+|0x[0-9A-Fa-f]+) \([a-z+]+\)(?:: "(.*)")?$`)
	goroutine    = regexp.MustCompile(`^(goroutine \d+) (?:gp=.* )?\[([^],]*)(.*)\]:$`)
	pythonFrame  = regexp.MustCompile(`^(\S.*) \((.*)\)$`)
)

// takeDumpLine reports whether a line is part of a dump.
func (s *stream) takeDumpLine(l *logline.Line) bool {
	b := l.Body
	if s.current != nil && s.takeFrame(l) {
		return true
	}
	if s.currentDeadlock != nil && l.Time.Form == logline.Absent && s.currentDeadlock.take(b) {
		return true
	}
	switch b[0] {
	case 'F', 'P':
		if logentry.StartsWith(b, "Found one Java-level deadlock") {
			s.beginDeadlock()
			return true
		}
		if s.currentDeadlock != nil && logentry.StartsWith(b, "Found ") && bytes.Contains(b, []byte(" deadlock")) { // the total
			s.currentDeadlock = nil
			return true
		}
		if logentry.StartsWith(b, "Full thread dump ", "Python v") {
			s.beginDump()
			if s.hasHeading = true; b[0] == 'F' && !s.entry.isBound {
				s.takenAt = s.entry.at
			}
			return true
		}
	case 'J':
		if logentry.StartsWith(b, "JNI global ref") {
			s.endThread()
			s.hasEnd = true
			return true
		}
	case '"', '#':
		if m := javaThread.FindSubmatch(b); m != nil {
			name := string(append(m[1], m[4]...))
			s.beginThread(&thread{language: java, name: name, id: name + string(m[2]) + string(m[3])})
			return true
		}
	case 'T':
		if m := pythonThread.FindSubmatch(b); m != nil {
			s.beginThread(&thread{language: python, name: cmp.Or(string(m[2]), string(m[1])), id: string(m[1])})
			return true
		}
	case 'g':
		if m := goroutine.FindSubmatch(b); m != nil && !(s.entry.isOpen && s.entry.IsCrash) {
			s.beginThread(&thread{
				language: golang, name: string(m[1]), id: string(m[1]), waitsFor: string(m[2]), isLasting: bytes.Contains(m[3], []byte(" minutes")),
			})
			return true
		}
	}
	return false
}

func (s *stream) beginDump() {
	s.endThread()
	s.threadCount -= len(s.previous)
	s.dump = dump{previous: s.threads, entriesBefore: s.entries}
}

func (s *stream) beginThread(t *thread) {
	s.endThread()
	s.endEntry()
	s.currentDeadlock = nil
	t.name, t.id, t.waitsFor = clip(t.name, maxName), clip(t.id, maxName), clip(t.waitsFor, maxName)
	for _, id := range s.ids {
		if id == t.id && t.waitsFor != "running" {
			s.beginDump()
			break
		}
	}
	if len(s.ids) == 0 && !s.hasHeading {
		s.entriesBefore = s.entries
	}
	if len(s.ids) < maxNames && t.waitsFor != "running" {
		s.ids = append(s.ids, t.id)
	}
	s.current, s.isReal = t, s.isReal || t.waitsFor != "running"
	const heartbeat = "kafka-coordinator-heartbeat-thread | "
	if logentry.StartsWith([]byte(t.name), heartbeat) && len(s.heartbeatGroups) < maxNames {
		s.heartbeatGroups = append(s.heartbeatGroups, t.name[len(heartbeat):])
		if s.isAnyGroup() {
			s.numberOfGroup([]byte(t.name[len(heartbeat):]))
		}
	} else if t.name == "consumer_background_thread" && len(s.heartbeatGroups) < maxNames { // it does not name its group
		s.heartbeatGroups = append(s.heartbeatGroups, "")
	}
}

// takeFrame reports whether a line continues the current thread.
func (s *stream) takeFrame(l *logline.Line) bool {
	t, text := s.current, bytes.TrimLeft(l.Body, " \t")
	isIndented := len(text) < len(l.Body)
	switch {
	case t.language == golang && !isIndented:
		s.pendingFunction = logentry.Keep(s.pendingFunction, text)
		return l.Time.Form == logline.Absent && (text[len(text)-1] == ')' || logentry.StartsWith(text, "created by ", "..."))
	case !isIndented || l.Time.Form != logline.Absent:
		return false
	case t.language == golang:
		file, _, _ := bytes.Cut(text, []byte(" +0x"))
		if open := bytes.LastIndexByte(s.pendingFunction, '('); open > 0 && !logentry.StartsWith(s.pendingFunction, "created by ") {
			t.addFrame(s.pendingFunction[:open], file)
		}
	case t.language == python:
		if m := pythonFrame.FindSubmatch(text); m != nil {
			t.addFrame(m[1], m[2])
		}
	case text[0] == '-':
		if address, isHeld := parseLock(text); !isHeld && t.awaitedLock == "" {
			t.awaitedLock = address
		}
	default:
		function, file, isFrame := bytes.Cut(bytes.TrimPrefix(text, []byte("at ")), []byte("("))
		if isFrame && !bytes.Contains(function, []byte(" ")) {
			// A module or a class loader precedes the class, and an address follows a lambda's class.
			if !bytes.Contains(function, []byte("$$")) {
				function = function[bytes.LastIndexByte(function, '/')+1:]
			}
			t.addFrame(function, bytes.TrimSuffix(file, []byte(")")))
		}
	}
	return true
}

func (s *stream) endThread() {
	t := s.current
	if s.current = nil; t == nil {
		return
	}
	// The other libraries have threads of their own with the same frames and names.
	isJavaConsumer := t.language == java && (t.isConsumer || isNamedLikeConsumer(t.name))
	if t.isClientInternal() || t.appFrames == 0 && !t.isPolling && !isJavaConsumer {
		return
	}
	if s.threadCount < maxThreads || t.isConsumer && s.threadCount < 2*maxThreads {
		s.threads, s.threadCount = append(s.threads, t), s.threadCount+1
	}
}
