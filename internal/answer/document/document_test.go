package document

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/web/api"
)

func sample() *api.Document {
	d := OfAnswer(&api.Answer{
		State: "critical", What: "g is stalled.", Impact: "9 messages", Where: "In the application.", Why: "It fails:", Quote: []string{"E <1>"},
		Next: "Restart it.", Command: "kubectl delete pod g-0", NotSent: "it is muted",
		Rebalance: &api.RebalanceAnswer{When: "03:04 (epoch 2)", Why: "A member left."},
	}, Extras{RebalanceAge: "1 min ago"})
	d.Sections = append(d.Sections, api.Section{
		Title: "Attempts", Table: &api.Table{Columns: []string{"Member", "Owned for"}, Rows: [][]string{{"a|b", "5 s"}}},
	})
	return &d
}

func TestTerminal(t *testing.T) {
	text := display.NewText(&display.Output{})
	Print(text, sample().Sections...)
	assert.Equal(t, `CRITICAL  g is stalled.

  Lag    9 messages
  Where  In the application.
  Why    It fails:
         > E <1>
  Next   Restart it.
         kubectl delete pod g-0
  Note   Not sent: it is muted.

Last rebalance  03:04 (epoch 2), 1 min ago
  Why    A member left.

Attempts
  MEMBER   OWNED FOR
  a|b      5 s
`, string(text.Bytes()))
}

func TestMarkdown(t *testing.T) {
	got := Markdown(sample())
	assert.Contains(t, got, `- **What happened:** g is stalled.
- **Lag:** 9 messages
- **Where:** In the application.
- **Why:** It fails:

      E <1>

- **Next step:** Restart it.

      kubectl delete pod g-0

`)
	assert.Contains(t, got, "| Member | Owned for |\n|---|---|\n| `a\\|b` | 5 s |\n")
}

func TestParagraphs(t *testing.T) {
	assert.Equal(t, []string{"Why: It fails.", "Next: Run:", "ls"}, Paragraphs(Cause("", "It fails.", "Run:", "ls")))
}
