package display

import (
	"bytes"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

type listItem struct {
	Name  string  `json:"name"`
	Lists [][]int `json:"lists"`
}

type listRest struct {
	Missing []string `json:"missing"`
}

func TestListIsPrintedAsTheWhole(t *testing.T) {
	items := []listItem{{"a", [][]int{{1, 2}, {}}}, {"[\n\n  ]\n}\n\u009b", nil}, {strings.Repeat("long words ", 30), [][]int{}}}
	rest, text := listRest{[]string{"{\n"}}, func(t *Text) { t.Printf("a table\n") }
	for _, format := range Formats() {
		for n := range len(items) + 1 {
			var want, got bytes.Buffer
			require.NoError(t, (&Output{Out: &want, Format: Format(format), Now: time.Now}).Print(struct {
				Items []listItem `json:"items"`
				listRest
			}{items[:n], rest}, text))
			require.NoError(t, PrintList(t.Context(), &Output{Out: &got, Format: Format(format), Now: time.Now}, "items", slices.Values(items[:n]), rest, text))
			require.Equal(t, want.String(), got.String())
		}
	}
}

// List items are streamed: printing an endless list ends once its reader stops.
func TestListEndsWithItsReader(t *testing.T) {
	r, w := io.Pipe()
	require.NoError(t, r.Close())
	endless := func(yield func(listItem) bool) {
		for yield(listItem{}) {
		}
	}
	require.ErrorIs(t, PrintList(t.Context(), &Output{Out: w, Format: JSONFormat}, "items", endless, listRest{}, nil), io.ErrClosedPipe)
}
