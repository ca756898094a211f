package display

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func fit(wide bool, rows ...[]string) string {
	text := NewText(&Output{Format: map[bool]Format{false: TextFormat, true: WideFormat}[wide]})
	text.Fit("  ", rows)
	return string(text.Bytes())
}

func TestFit(t *testing.T) {
	head := []string{"GROUP", "TYPE", "STATE", "COORDINATOR", "VERDICT"}
	short := []string{"orders", "consumer", "Stable", "broker 1", "match"}
	require.Equal(t, "  GROUP    TYPE       STATE    COORDINATOR   VERDICT\n"+
		"  orders   consumer   Stable   broker 1      match\n", fit(false, head, short))

	long := append([]string{strings.Repeat("long-", 15)}, short[1:]...)
	require.Equal(t, "  GROUP   TYPE      STATE   COORDINATOR  VERDICT\n"+
		"  orders  consumer  Stable  broker 1     match\n"+
		"  "+long[0]+"  consumer  Stable  broker 1     match\n",
		fit(false, head, short, long), "a single long name shifts only its own row")
	require.Equal(t, 3, strings.Count(fit(false, long, long, long), long[0]+"  consumer  Stable"), "columns stay aligned if most names are long")
	require.Contains(t, fit(true, head, short, long), "  orders"+strings.Repeat(" ", len(long[0])-len("orders")+gap)+"consumer")
}

func TestFitSentences(t *testing.T) {
	require.Equal(t, "  store   nothing is kept: the disk is full, and of what was to be written since\n"+
		"          noon nothing can be\n",
		fit(false, []string{"store", "nothing is kept: the disk is full, and of what was to be written since noon nothing can be"}))
	name := strings.Repeat("n", 40)
	require.Equal(t, "  "+name+"\n      waits for a member that does not answer\n",
		fit(false, []string{name, "waits for a member that does not answer"}), "if little width is left, all the text moves to the next line")
	text := NewText(&Output{Color: true})
	text.Sentence("", text.Red(strings.Repeat("word ", 20)+"end"), 2)
	require.Equal(t, "\x1b[31m"+strings.TrimSuffix(strings.Repeat("word ", 16), " ")+"\n  word word word word end\x1b[0m\n", string(text.Bytes()))
}

func TestWrap(t *testing.T) {
	require.Equal(t, `This is a paragraph whose lines are broken where they were in the source. That
is of no use to readers.

  FILE     a file, about which there is more to say than there is room for in a
           line
  --flag
	code that is left as it is`, Wrap(`This is a paragraph whose lines are broken
where they were in the source. That is of no use to readers.

  FILE     a file, about which there is more to say than there is room for in a line
  --flag
	code that is left as it is`))
}
