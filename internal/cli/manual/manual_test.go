package manual

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/text/display"
)

func TestRender(t *testing.T) {
	long := strings.Repeat("word ", 15) + "end"
	for name, test := range map[string]struct{ markdown, want string }{
		"heading": {"## <a id=\"old\"></a>The `run` command\n<!-- generated -->\nText", "The run command\n---------------\n\nText\n"},
		"spans":   {"**Bold `a*b`**, *lag*,\n`**[x](y)**` and 10 s\\*", "Bold a*b, lag, **[x](y)** and 10 s*\n"},
		"links": {"![A plot](images/a.png)\n\n[`a[0]`](lag.md#x), [UI](http://127.0.0.1:9463/)",
			"a[0], UI (http://127.0.0.1:9463/)\n"},
		"list":          {"* " + long + "\n  more\n* two", "* " + long + "\n  more\n* two\n"},
		"code in lists": {"1. Run:\n\n       a `b`\n\n   Then\n   wait.", "1. Run:\n\n       a `b`\n\n   Then wait.\n"},
		"fenced code":   {"```sh\n# " + long + "\n\n| x\n```", "    # " + long + "\n\n    | x\n"},
		"narrow table":  {"| a | b |\n|---|---|\n| `x\\|y` | z |", "  a     b\n  x|y   z\n"},
		"wide table": {"| a | b | c |\n|---|---|---|\n| x | – | " + long + " |",
			"  x\n      c: " + long[:69] + "\n        word end\n"},
	} {
		r := renderer{out: display.NewText(new(display.Output))}
		r.render(test.markdown)
		assert.Equal(t, test.want, string(r.out.Bytes()), name)
	}
}

// This fails if a page uses Markdown that the renderer lacks.
func TestNoMarkupRemains(t *testing.T) {
	counts := make(map[category]int)
	for _, topic := range topics() {
		counts[topic.category]++
		r := renderer{out: display.NewText(new(display.Output))}
		for _, b := range parse(topic.markdown) {
			if b.kind != code {
				assert.NotRegexp(t, "`|\\*\\*|\\]\\([\\w./-]*(\\.md|#)|<a |<!--", r.inline(strings.Join(b.lines, " ")), topic.name)
			}
		}
		r.render(topic.markdown)
		assert.NotEmpty(t, r.out.Bytes(), topic.name)
		assert.Regexp(t, `^[A-Za-z-]+$`, topic.name)
	}
	require.Len(t, counts, 5, "a category has no topics")
}
