package applog

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestThreads(t *testing.T) {
	load := func(name string) string {
		content, err := os.ReadFile("testdata/" + name + ".txt")
		require.NoError(t, err)
		return string(content)
	}
	jstack, spy, goroutines := load("jstack"), load("py-spy"), load("goroutines")
	worker := regexp.MustCompile(`(?s)"worker-1".*?\n\n`).FindString(jstack)
	polling := strings.NewReplacer("org.postgresql.jdbc.PgPreparedStatement.executeUpdate", "org.apache.kafka.clients.consumer.KafkaConsumer.poll").Replace
	const inLedger = "worker-1 Ledger.store (Ledger.java:40) PgPreparedStatement.executeUpdate"
	for name, c := range map[string]struct{ dump, want string }{
		"jstack":                      {jstack, "[blocked " + inLedger + "]"},
		"twice":                       {jstack + jstack, "[blocked lasting " + inLedger + "]"},
		"within a log":                {started + jstack + once(now, "INFO x"), "[blocked " + inLedger + "]"},
		"polling":                     {polling(jstack), "[polling worker-1 Ledger.store (Ledger.java:40) KafkaConsumer.poll]"},
		"gone":                        {strings.Replace(jstack, worker, "", 1), "[gone]"},
		"cut off":                     {jstack[:strings.Index(jstack, `"worker-1`)], "[]"},
		"an event loop":               {strings.Replace(jstack, worker, "\"vert.x-kafka-consumer-thread-0\" #9 prio=5\n\tat java.lang.Object.wait(Native Method)\n", 1), "[busy vert.x-kafka-consumer-thread-0 Object.wait]"},
		"a Go server":                 {"goroutine 1 [IO wait, 9 minutes]:\nnet/http.ListenAndServe()\n\t/go/a.go:1\nmain.serveConsumers()\n\t/a.go:1\nmain.main()\n\t/a.go:2", "[busy lasting goroutine 1 main.serveConsumers (a.go:1) http.ListenAndServe]"},
		"hours old in the log's zone": {fmt.Sprintln(joinedAt.Format(time.DateTime), joinOf("1", "billing")) + strings.Replace(jstack, "01-02 00:", "01-01 23:", 1), "[]"},
		"an excerpt":                  {jstack[strings.Index(jstack, `"kafka-`):], "[]"},
		"two candidates":              {jstack + strings.Replace(worker, "#15", "#17", 1), "[busy " + inLedger + "]"},
		"another group":               {strings.Replace(jstack, "| billing", "| audit", 1), "[]"},
		"a day old":                   {strings.Replace(jstack, "2027-01-02", "2027-01-01", 1), "[]"},
		"before a join":               {jstack + once(now, joinOf("1", "billing")), "[]"},
		"jcmd of Java 21":             {"#15 \"billing\"\n      java.base/sun.nio.ch.Net.poll(Native Method)\n      shop.Ledger.store(Ledger.java:40)\n      shop.Main.run(Main.java:33)", "[blocked billing Ledger.store (Ledger.java:40) Net.poll]"},
		"py-spy":                      {spy, "[blocked MainThread store (ledger.py:12) post]"},
		"maybe librdkafka":            {regexp.MustCompile(`(?s)    readinto.*115\)\n`).ReplaceAllString(spy, ""), "[busy MainThread store (ledger.py:12)]"},
		"sarama": {goroutines, "[blocked lasting goroutine 41 ledger.(*Store).Add (store.go:40) sql.(*DB).conn " +
			"polling goroutine 42 main.handler.ConsumeClaim (main.go:53)]"},
		"sarama at work": {strings.Replace(goroutines, ", 6 minutes", "", 1), "[busy goroutine 41 ledger.(*Store).Add (store.go:40) sql.(*DB).conn " +
			"polling goroutine 42 main.handler.ConsumeClaim (main.go:53)]"},
		"a recovered panic": {"ERROR recovered\n" + strings.NewReplacer("select, 6 minutes", "running", "chan receive", "running").Replace(goroutines), "[]"},
	} {
		var got []string
		for _, o := range read(t, billing(), c.dump).Finish(nil).observations {
			if th := o.thread; o.Kind.IsThreadState() {
				got = append(got, strings.Fields(fmt.Sprintln(th.State, map[bool]string{true: "lasting"}[th.IsLasting], th.Name, th.Frame, th.Callee))...)
			}
		}
		assert.Equal(t, c.want, fmt.Sprint(got), name)
	}
}
