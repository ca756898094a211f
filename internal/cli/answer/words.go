package answer

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/kafka"
)

// firstNames formats the first few names in list, followed by a count of the rest.
func firstNames(list []string) string {
	return strings.Join(humanize.Limit(humanize.Names(list), humanize.MaxListed), " ")
}

// names formats all names in list, separated by spaces.
func names(list []string) string { return strings.Join(humanize.Names(list), " ") }

// nodes formats a list of broker IDs.
func nodes(ids []kafka.NodeID) string { return strings.Join(idTexts(ids), ",") }

// nodeList lists nodes of one role as "broker 1" or "brokers 1 and 2".
func nodeList(role string, ids []kafka.NodeID) string {
	if len(ids) > 1 {
		role += "s"
	}
	return role + " " + humanize.And(idTexts(ids))
}

func idTexts(ids []kafka.NodeID) []string {
	texts := make([]string, len(ids))
	for i, id := range ids {
		texts[i] = strconv.Itoa(int(id))
	}
	return texts
}

// broker formats an optional broker ID, or returns "-" for nil.
func broker(id *kafka.NodeID) string {
	if id == nil {
		return "-"
	}
	return fmt.Sprintf("broker %d", *id)
}

// number formats an optional number, or returns "-" for nil.
func number[T ~int32 | ~int64](n *T) string {
	if n == nil {
		return "-"
	}
	return strconv.FormatInt(int64(*n), 10)
}

// orDash returns s, or "-" if s is empty.
func orDash(s string) string {
	if s == "" {
		return "-"
	}
	return s
}
