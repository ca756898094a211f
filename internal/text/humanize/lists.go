package humanize

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
)

// MaxListed is the usual number of items that a sentence lists before it counts the rest.
const MaxListed = 8

// And joins items as "a, b and c".
func And(items []string) string { return join(items, "and") }

// Or joins items as "a, b or c".
func Or(items []string) string { return join(items, "or") }

// Alternatives is like Or, but separates the items with semicolons if one of them has alternatives of its own.
func Alternatives(items []string) string {
	if last := len(items) - 1; last > 0 && slices.ContainsFunc(items, func(item string) bool { return strings.Contains(item, " or ") }) {
		return strings.Join(items[:last], "; ") + "; or " + items[last]
	}
	return Or(items)
}

func join(items []string, conjunction string) string {
	last := len(items) - 1
	if last <= 0 {
		return strings.Join(items, "")
	}
	return strings.Join(items[:last], ", ") + " " + conjunction + " " + items[last]
}

// Limit returns the first n items, followed by a count of the rest, such as "3 others". If only one item remains, that
// item is listed instead of the count.
func Limit(items []string, n int) []string {
	if len(items) <= n+1 {
		return items
	}
	return append(items[:n:n], Count(len(items)-n, "other"))
}

// Names applies Name to each of the names.
func Names(names []string) []string {
	quoted := make([]string, len(names))
	for i, name := range names {
		quoted[i] = Name(name)
	}
	return quoted
}

// Partition names a partition as Kafka does: "orders-3".
func Partition(topic string, number int32) string {
	return Name(topic + "-" + strconv.Itoa(int(number)))
}

// Partitions lists partitions by topic: "orders 0-2, returns-1".
func Partitions(byTopic map[string][]int32) string {
	var parts []string
	for _, topic := range slices.Sorted(maps.Keys(byTopic)) {
		if numbers := byTopic[topic]; len(numbers) == 1 {
			parts = append(parts, Partition(topic, numbers[0]))
		} else {
			parts = append(parts, Name(topic)+" "+Ranges(numbers))
		}
	}
	return strings.Join(parts, ", ")
}

// PartitionsInBrief is like Partitions, but counts a topic's partitions if their list would not fit a headline.
func PartitionsInBrief(byTopic map[string][]int32) string {
	const maxLength = 30
	var parts []string
	for _, topic := range slices.Sorted(maps.Keys(byTopic)) {
		if numbers := byTopic[topic]; len(Ranges(numbers)) > maxLength {
			parts = append(parts, Count(len(numbers), "partition")+" of "+Name(topic))
		} else {
			parts = append(parts, Partitions(map[string][]int32{topic: numbers}))
		}
	}
	return strings.Join(parts, ", ")
}

// Tasks formats a list of Kafka Streams task IDs, given the partition numbers for each subtopology. It collapses runs
// of three or more tasks, as in "0_0-0_3 1_0".
func Tasks(bySubtopology map[string][]int32) string {
	var parts []string
	for _, id := range slices.Sorted(maps.Keys(bySubtopology)) {
		task := func(partition int32) string { return fmt.Sprintf("%s_%d", Name(id), partition) }
		for rest := slices.Sorted(slices.Values(bySubtopology[id])); len(rest) > 0; {
			n := 1
			for n < len(rest) && rest[n] == rest[n-1]+1 {
				n++
			}
			if n < 3 {
				parts, rest = append(parts, task(rest[0])), rest[1:]
			} else {
				parts, rest = append(parts, task(rest[0])+"-"+task(rest[n-1])), rest[n:]
			}
		}
	}
	return strings.Join(parts, " ")
}

// Host returns a client's host without the slash that Kafka puts in front of it.
func Host(host string) string { return Name(strings.TrimPrefix(host, "/")) }
