package command

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/kraftside/kraftside/demo"
	"github.com/kraftside/kraftside/internal/answer/humanize"
	"github.com/kraftside/kraftside/internal/output/display"
	"github.com/kraftside/kraftside/internal/process/pause"
)

// demoScenarios describes what test/node did to the recorded cluster. The answers are computed from the recording.
var demoScenarios = []struct {
	title, narration, group string
	needsPods               bool
}{{
	title: "A group stops, although its application has not changed",
	narration: "An operator deletes the ACL that lets mailer read its topic. The consumers keep running, and Kafka still reports the " +
		"group as Stable. kraftside finds the deletion in the KRaft metadata log.",
	group: "mailer",
}, {
	title: "A rollout ends in a crash loop",
	narration: "A new image of billing needs an environment variable that is not set. The brokers see only that the members " +
		"have left, so --pods follows the group to Kubernetes.",
	group: "billing", needsPods: true,
}, {
	title: "A rack change rebalances a group ten minutes later",
	narration: "Broker 3 restarts in another rack, and a replication throttle keeps it out of the ISR for ten minutes. Then payments " +
		"rebalances, although no member has joined or left. Kafka's hash of a group's topics includes their replica racks (KIP-1101), " +
		"but the coordinator caches it, and a rack change does not evict it. kraftside recomputes the hash to find the cause.",
	group: "payments",
}}

// readingPause is the delay between scenarios on a terminal, which lets the user start reading before the output scrolls.
const readingPause = 4 * time.Second

// narrateDemo prints each scenario, with the answer of the server.
func narrateDemo(ctx context.Context, out *display.Output, kafkaVersion, server string) error {
	text := display.NewText(out)
	text.Sentence("", "This demo replays a recording of Apache Kafka "+kafkaVersion+" with consumers on Kubernetes. "+
		"kraftside computes each answer from that recording.", 0)
	for i, s := range demoScenarios {
		if i > 0 && out.Terminal {
			if err := pause.For(ctx, readingPause); err != nil {
				return err
			}
		}
		text.Printf("\n%s\n\n", text.Bold(fmt.Sprintf("%d. %s", i+1, s.title)))
		text.Sentence("", s.narration, 0)
		line := []string{"explain", s.group}
		if s.needsPods && hasKubernetes {
			line = append(line, "--pods")
		} else if s.needsPods {
			text.Printf("\n")
			text.Sentence("", "This binary is the sidecar build, which has no Kubernetes client, so this answer comes from the brokers alone.", 0)
		}
		if out.Wide() {
			line = append(line, "-o", "wide")
		}
		text.Printf("\n%s\n", text.Bold("$ kraftside "+strings.Join(line, " ")))
		if _, err := out.Out.Write(text.Bytes()); err != nil {
			return err
		}
		text.Reset()
		line = append(line, "--server", server)
		if _, err := executeNested(ctx, line, "", *out); err != nil {
			return err
		}
	}
	return nil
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
	text := "\nThe demo keeps running until you press Ctrl-C. Try these in another terminal:\n\n"
	commands := []string{"status", "report mailer", "whatif --add-partitions orders=6"}
	if isPartial {
		commands = []string{"status", "verify", "topics"}
	}
	for _, command := range commands {
		text += fmt.Sprintf("  kraftside %s%s\n", command, server)
	}
	text += fmt.Sprintf("\nThe web UI is at http://%s/\n", address)
	if l.admin != nil {
		text += fmt.Sprintf("Kafka's own tools can use %s as the bootstrap server.\n", l.admin.Addr())
	}
	return text
}
