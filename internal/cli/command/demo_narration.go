package command

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/kraftside/kraftside/internal/app/demo"
	"github.com/kraftside/kraftside/internal/platform/pause"
	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/humanize"
)

// demoScenario describes one thing that test/live/node did to the recorded cluster. The answers are computed from the recording.
type demoScenario struct {
	title   string
	queries []demoQuery
}

// demoQuery is a command, and the text that introduces it.
type demoQuery struct {
	narration, command string
	// isEarly is set if the command queries the moment whileStale instead of the end of the recording.
	isEarly   bool
	needsPods bool
}

// whileStale is a moment at which broker 3 has changed its rack and is out of sync, before any other fault begins.
const whileStale = 4 * time.Minute

var demoScenarios = []demoScenario{{
	title: "A group stops, although its application has not changed",
	queries: []demoQuery{{
		narration: "An operator deletes mailer's READ ACL. Kafka still reports the group as Stable.",
		command:   "explain mailer",
	}},
}, {
	title: "A rollout ends in a crash loop",
	queries: []demoQuery{{
		narration: "A new image of billing needs an environment variable that is not set. The brokers see only that the members " +
			"have left, so --pods looks in Kubernetes.",
		command: "explain billing", needsPods: true,
	}},
}, {
	title: "A broker restarts, and does not catch up",
	queries: []demoQuery{{
		narration: "Earlier, broker 3 restarted under a replication throttle. The next two answers are from three minutes later " +
			"(kraftside demo --until 4m).",
		command: "explain --broker 3", isEarly: true,
	}},
}, {
	title: "A rack change rebalances a group ten minutes later",
	queries: []demoQuery{{
		narration: "Broker 3 also moved to another rack. Kafka's hash of a group's topics includes their replica racks (KIP-1101), " +
			"but the coordinator still uses a cached hash. kraftside computes the hash itself, and so predicts a rebalance.",
		command: "verify", isEarly: true,
	}, {
		narration: "The throttle is removed, and the prediction comes true.",
		command:   "explain payments",
	}},
}}

// readingPause is the delay between scenarios on a terminal, which lets the user start reading before the output scrolls.
const readingPause = 4 * time.Second

// demoServers holds the addresses that serve the moment whileStale and the end of the recording.
type demoServers struct{ early, end string }

// narrateDemo prints each scenario with its answers.
func narrateDemo(ctx context.Context, out *display.Output, kafkaVersion string, servers demoServers) error {
	text := display.NewText(out)
	text.Sentence("", "This demo replays a recording of Apache Kafka "+kafkaVersion+" with consumers on Kubernetes. "+
		"kraftside computes each answer from that recording.", 0)
	for i, s := range demoScenarios {
		if i > 0 && out.Terminal {
			if err := pause.For(ctx, readingPause); err != nil {
				return err
			}
		}
		text.Printf("\n%s\n", text.Bold(fmt.Sprintf("%d. %s", i+1, s.title)))
		for _, q := range s.queries {
			if err := q.run(ctx, out, text, servers); err != nil {
				return err
			}
		}
	}
	return nil
}

// run prints the pending text, the query's introduction and its answer.
func (q demoQuery) run(ctx context.Context, out *display.Output, text *display.Text, servers demoServers) error {
	line := q.introduce(text, out.Wide())
	if _, err := out.Out.Write(text.Bytes()); err != nil {
		return err
	}
	text.Reset()
	server := servers.end
	if q.isEarly {
		server = servers.early
	}
	_, err := executeNested(ctx, append(line, "--server", server), "", *out)
	return err
}

// introduce adds the narration and the command line to text, and returns the command's arguments.
func (q demoQuery) introduce(text *display.Text, isWide bool) []string {
	text.Printf("\n")
	text.Sentence("", q.narration, 0)
	line := strings.Fields(q.command)
	if q.needsPods && hasKubernetes {
		line = append(line, "--pods")
	} else if q.needsPods {
		text.Printf("\n")
		text.Sentence("", "This binary is the sidecar build, which has no Kubernetes client, so this answer comes from the brokers alone.", 0)
	}
	if isWide {
		line = append(line, "-o", "wide")
	}
	text.Printf("\n%s\n", text.Bold("$ kraftside "+strings.Join(line, " ")))
	return line
}

// narrateSteps lists the steps of the scenario up to the time at which the replay stopped.
func narrateSteps(out *display.Output, steps []demo.Step, stopped time.Time) error {
	text := display.NewText(out)
	happened := "This has happened so far:"
	if len(steps) == 0 || stopped.UnixMilli() < steps[0].At {
		happened = "Nothing has happened yet."
	}
	text.Sentence("", "The replay stopped early, as requested. "+happened, 0)
	text.Printf("\n")
	for _, s := range steps {
		if age := stopped.Sub(time.UnixMilli(s.At)); age >= 0 {
			text.Printf("  %s ago: %s\n", humanize.Duration(age), s.Text)
		}
	}
	_, err := out.Out.Write(text.Bytes())
	return err
}

// nextSteps suggests what to try on the recording. isPartial means that the replay stopped before the end.
func nextSteps(l demoListeners, isPartial bool) string {
	address, server := l.http.Addr().String(), ""
	if address != defaultListen {
		server = " --server http://" + address
	}
	var text strings.Builder
	text.WriteString("\nThe demo keeps running until you press Ctrl-C. Try these in another terminal:\n\n")
	commands := []string{"status", "evidence", "risks"}
	if isPartial {
		commands = []string{"status", "verify", "topics"}
	}
	for _, command := range commands {
		text.WriteString(fmt.Sprintf("  kraftside %s%s\n", command, server))
	}
	text.WriteString(fmt.Sprintf("\nThe web UI is at http://%s/\n", address))
	if l.admin != nil {
		text.WriteString(fmt.Sprintf("Kafka's own tools can use %s as the bootstrap server.\n", l.admin.Addr()))
	}
	return text.String()
}
