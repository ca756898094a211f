package wording

import (
	"fmt"
	"testing"

	"github.com/kraftside/kraftside/web/api"
)

func TestLogLineGolden(t *testing.T) {
	var sentences []any
	for _, l := range []api.LogLine{
		{Sources: []string{"broker 3"}, Novelty: "new", Count: 812, Since: 1000, Last: 9000, Recurs: true, Logger: "kafka.authorizer.logger"},
		{Sources: []string{"broker 1", "broker 2"}, Leader: new(int32(3)), Novelty: "surged", Level: "warning", Count: 40, Since: 1000, Last: 9000, Exception: "IOException"},
		{Sources: []string{"a", "b", "c", "d"}, Novelty: "new", Level: "error", Count: 1, Since: 1000, Last: 1000, Logger: "kafka.Kafka$", Exception: "BindException"},
		{Sources: []string{"app.log"}, Novelty: "unknown", Count: 7},
	} {
		sentences = append(sentences, LogLine(&l, func(at int64) string { return fmt.Sprint("at 03:0", at/1000) }))
	}
	requireGolden(t, "log_line", samples{"LogLine": sentences})
}
