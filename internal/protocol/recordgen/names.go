package main

import "strings"

// goName converts a Kafka field name to Go style: brokerId becomes BrokerID, topicIds TopicIDs, and isr Isr.
func goName(name string) string {
	words := splitWords(strings.ToUpper(name[:1]) + name[1:])
	for i, w := range words {
		switch w {
		case "Id":
			words[i] = "ID"
		case "Ids":
			words[i] = "IDs"
		}
	}
	return strings.Join(words, "")
}

// splitWords splits s before each uppercase letter that follows a lowercase one, and before the last letter of an
// uppercase run.
func splitWords(s string) []string {
	var words []string
	start := 0
	for i := 1; i < len(s); i++ {
		up := isUpper(s[i])
		if up && !isUpper(s[i-1]) || up && i+1 < len(s) && !isUpper(s[i+1]) {
			words = append(words, s[start:i])
			start = i
		}
	}
	return append(words, s[start:])
}

func isUpper(c byte) bool { return c >= 'A' && c <= 'Z' }

// fileName returns the name of the generated file for a record.
func fileName(record string) string {
	record = strings.Replace(record, "KRaft", "Kraft", 1)
	return strings.ToLower(strings.Join(splitWords(record), "_")) + suffix
}

// lowerFirst lowercases the first word of name, for use as an unexported field.
func lowerFirst(name string) string {
	words := splitWords(name)
	words[0] = strings.ToLower(words[0])
	return strings.Join(words, "")
}
