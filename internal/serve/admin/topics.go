package admin

import (
	"fmt"
	"slices"
	"strings"
)

// internalTopic reports whether name is one of Kafka's internal topics (Topic.isInternal).
func internalTopic(name string) bool { return slices.Contains(coordinatorTopics, name) }

// maxTopicLength is the maximum length of a topic name (Topic.MAX_NAME_LENGTH).
const maxTopicLength = 249

// validTopic reports whether name is a valid topic name.
func validTopic(name string) bool { return topicNameError(name) == "" }

// topicNameError returns Kafka's message for an invalid topic name, or "" if the name is valid (Topic.validate).
func topicNameError(name string) string {
	why := ""
	switch {
	case name == "":
		why = "the empty string is not allowed"
	case name == ".", name == "..":
		why = "'" + name + "' is not allowed"
	case len(name) > maxTopicLength:
		why = fmt.Sprintf("the length of '%s' is longer than the max allowed length %d", name, maxTopicLength)
	case strings.ContainsFunc(name, invalidTopicRune):
		why = "'" + name + "' contains one or more characters other than ASCII alphanumerics, '.', '_' and '-'"
	default:
		return ""
	}
	return "Topic name is invalid: " + why
}

func invalidTopicRune(r rune) bool {
	letter := r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' || r >= '0' && r <= '9'
	return !letter && r != '.' && r != '_' && r != '-'
}
