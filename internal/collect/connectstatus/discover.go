package connectstatus

import (
	"regexp"
	"slices"
	"strings"

	"github.com/kraftside/kraftside/image"
)

// statusName splits a topic's name around its last "status" or "statuses".
var statusName = regexp.MustCompile(`^(.*)status(?:es)?(.*)$`)

// Discover returns the sorted names of the topics that look like status topics. Every Kafka Connect cluster has three topics, which
// are conventionally named alike, and its config topic must have exactly one partition.
func Discover(topics *image.TopicsImage) (names []string) {
	for topic := range topics.All() {
		if !strings.Contains(topic.Name(), "status") {
			continue
		}
		parts := statusName.FindStringSubmatch(topic.Name())
		if parts == nil {
			continue
		}
		// partitionsOf returns 0 if the status topic has no such sibling.
		partitionsOf := func(word string) int {
			for _, form := range []string{word + "s", word} {
				if sibling, exists := topics.ByName(parts[1] + form + parts[2]); exists {
					return sibling.NumPartitions()
				}
			}
			return 0
		}
		if partitionsOf("config") == 1 && partitionsOf("offset") > 0 {
			names = append(names, topic.Name())
		}
	}
	slices.Sort(names)
	return names
}
