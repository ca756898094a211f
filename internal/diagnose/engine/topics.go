package engine

import (
	"slices"
	"strings"
)

// MayHoldState reports whether a topic is named like the internal topics of Kafka Streams, Quix Streams or MirrorMaker, or has the
// leading underscore that products such as Schema Registry give to theirs. Their owners read them again, whatever the groups' lag is.
func MayHoldState(topic string) bool {
	hasPrefix := func(prefix string) bool { return strings.HasPrefix(topic, prefix) }
	hasSuffix := func(suffix string) bool { return strings.HasSuffix(topic, suffix) }
	return slices.ContainsFunc([]string{"_", "changelog__", "repartition__"}, hasPrefix) ||
		slices.ContainsFunc([]string{"-changelog", "-repartition", ".internal"}, hasSuffix)
}
