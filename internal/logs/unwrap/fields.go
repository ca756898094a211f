package unwrap

import (
	"slices"
	"strings"
)

// This file finds out what a column or a JSON field holds. test/harness/logforms has the layouts that the names come from.

// role is what a field holds.
type role uint8

const (
	ignored role = iota
	message
	timestamp
	level
	// instance is a pod, a log stream or a host, and process is a container or a service in it.
	instance
	process
	errorClass
	errorMessage
	stackTrace
	// detail is a field of a structured log that can identify the consumer or its position.
	detail
	roleCount
)

// names holds the names of each role's fields, the preferred one first. They are in lowercase, and have only letters.
var names = [roleCount][]string{
	message:    {"textpayload", "message", "msg", "log", "line", "content", "raw", "body", "logmessage", "logentry", "text"},
	timestamp:  {"timestamp", "time", "date", "datetime", "ts", "timestamputc", "timegenerated", "timegeneratedutc", "realtimetimestamp"},
	level:      {"level", "loglevel", "levelname", "lvl", "severitytext", "severity", "status"},
	instance:   {"podname", "pod", "tags", "logstreamname", "logstream", "hostname", "host"},
	process:    {"containername", "container", "servicename", "service", "syslogidentifier"},
	errorClass: {"type", "kind", "exceptionclass", "errorname", "errname", "thrownname"},
	// The last ones are the whole error, in a field of its own.
	errorMessage: {"message", "exceptionmessage", "error", "err", "exception"},
	stackTrace:   {"stacktrace", "stack", "excinfo"},
	detail: {
		"topic", "partition", "offset", "group", "groupid", "consumergroup", "clientid", "memberid", "logger", "loggername", "thread", "threadname",
	},
}

var (
	// errorParents are the objects that describe an exception.
	errorParents = []string{"error", "err", "exception", "thrown"}
	// collectorParents are the objects that a collector adds. Nothing in them is the application's.
	collectorParents = []string{"kubernetes", "resource", "labels", "agent", "cloud", "highlight"}
	// exportNames occur only in the records of a log service.
	exportNames = []string{"kubernetes", "jsonpayload", "textpayload", "logstreamname", "realtimetimestamp"}
)

// field is the meaning of a column, or of a path in a JSON record.
type field struct {
	role role
	// rank orders the fields of one role. The lowest is preferred.
	rank int
	// name is the last part of the path, as it is written.
	name string
	// isOfExport is set if an application would not log such a field itself.
	isOfExport bool
}

// classify takes a path whose parts are separated by periods.
func classify(path string) field {
	parts := strings.Split(path, ".")
	f := field{name: parts[len(parts)-1]}
	for i := range parts {
		parts[i] = strings.Map(keepLetter, parts[i])
	}
	name, parents := parts[len(parts)-1], parts[:len(parts)-1]
	if name == "name" && len(parents) > 0 {
		name = parents[len(parents)-1] + name
	}
	f.isOfExport = containsAny(parts, exportNames) || path == "_index" || strings.HasPrefix(path, "_source.")
	roles := []role{message, timestamp, level, instance, process, errorMessage, stackTrace, detail}
	switch {
	case containsAny(parents, errorParents):
		roles = []role{errorClass, errorMessage, stackTrace}
	case containsAny(parents, collectorParents):
		roles = []role{instance, process}
	case name == "offset" && slices.Contains(parents, "log"): // Filebeat's position in the file
		roles = nil
	}
	for _, r := range roles {
		if i := slices.Index(names[r], name); i >= 0 {
			const maxDepth = 100
			f.role, f.rank = r, i*maxDepth+len(parents)
			break
		}
	}
	return f
}

func keepLetter(r rune) rune {
	if lower := r | 0x20; 'a' <= lower && lower <= 'z' {
		return lower
	}
	return -1
}

func containsAny(list, wanted []string) bool {
	return slices.ContainsFunc(list, func(s string) bool { return slices.Contains(wanted, s) })
}
