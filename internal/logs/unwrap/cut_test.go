package unwrap

import (
	"bufio"
	"encoding/csv"
	"encoding/json/jsontext"
	"errors"
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// starts returns the first byte of each line of an export.
func starts(export string) (string, error) {
	lines, _, err := unwrapped(strings.NewReader(export))
	var result strings.Builder
	for _, line := range lines {
		result.WriteString(line[:min(len(line), 1)])
	}
	return result.String(), err
}

func TestReadingContinuesAfterAnOversizedValue(t *testing.T) {
	const size = maxToken + maxValue
	long := strings.Repeat("b", size)
	for name, c := range map[string]struct {
		export, want string
		err          error
	}{
		"quoted cell":        {export: "time,message\n,a\n,\"" + long + "\n\"\n,c", want: "abc"},
		"bare cell":          {export: "time,message\r\n," + long + "\r\n,c\r\n", want: "bc"},
		"cell of quotes":     {export: "time,message\n,\"b" + strings.Repeat(`"",`, size/3) + "\"\n,c", want: "bc"},
		"other column":       {export: "time,payload,message\n," + long + ",a\n,,c", want: "ac"},
		"many cells":         {export: "time,message\n," + strings.Repeat("b,", size/2) + "\n,c", want: "bc"},
		"cell with lines":    {export: "time,message\n,\"" + long + "\nlost\"\n,c", want: "bc", err: errSkippedLines},
		"string":             {export: `[{"log":"a"},{"log":"` + long + `\r\n"},{"log":"c"}]`, want: "abc"},
		"first string":       {export: `[{"log":"` + long + `"},{"log":"c"}]`, want: "bc"},
		"first of the lines": {export: `{"log":"` + long + "\"}\n" + `{"log":"c"}`, want: "bc"},
		"application's JSON": {export: `{"msg":"` + long + "\"}\n" + `{"msg":"c"}`, want: "{{"},
		"name":               {export: `[{"log":"a"},{"` + long + `":1,"log":"c"}]`, want: "ac"},
		"number":             {export: `[{"log":"a","n":` + strings.Repeat("1", size) + `},{"log":"c"}]`, want: "ac"},
		"white space":        {export: `[{"log":"a"},` + strings.Repeat(" \n", size/2) + `{"log":"c"}]`, want: "ac"},
		"nested arrays":      {export: `[{"log":"a"},[[[[[[[[[` + strings.Repeat("1234567,", size/8) + `1]]]]]]]]],{"log":"c"}]`, want: "ac"},
		"string with lines":  {export: `[{"log":"` + long + `\nlost"},{"log":"c"}]`, want: "bc", err: errSkippedLines},
	} {
		got, err := starts(c.export)
		assert.Equal(t, c.err, err, name)
		assert.Equal(t, c.want, got, name)
	}
}

func TestUnclosedQuotesAreReported(t *testing.T) {
	for name, c := range map[string]struct {
		export string
		err    error
	}{
		"in the message":    {"time,message\n,a\n,\"b\n,c\n", errUnclosedQuote},
		"before many rows":  {"time,message\n,a\n,\"b\n" + strings.Repeat(",some text\n", maxValue/8), errUnclosedQuote},
		"in another column": {"time,message,note\n,a,\"b\n,\"lost\",\n,c,\n", errUnclosedQuote},
		"in JSON lines":     {`{"log":"a"}` + "\n" + `{"log":"lost","stream":"x}` + "\n" + `{"log":"c"}`, errInvalidJSON},
		"in JSON":           {`[{"log":"a"},{"log":"b},` + strings.Repeat(`{"log":"c"},`, MaxLine) + "{}]", errInvalidJSON},
	} {
		got, err := starts(c.export)
		assert.Equal(t, c.err, err, name)
		assert.True(t, strings.HasPrefix(got, "a"), name)
	}
}

func TestCutStringsKeepWholeEscapes(t *testing.T) {
	const escapes = `\u00e9\\\"\ud83d\ude00é`
	for shift := range len(escapes) + 2 {
		text := `["` + strings.Repeat("a", maxValue-shift) + escapes + escapes + `",1]`
		cut, err := io.ReadAll(&jsonCutter{r: strings.NewReader(text)})
		require.NoError(t, err)
		assert.Less(t, len(cut), len(text))
		assert.True(t, jsontext.Value(cut).IsValid(jsontext.AllowInvalidUTF8(true)), shift)
	}
}

// FuzzCells checks cellReader against encoding/csv.
func FuzzCells(f *testing.F) {
	for _, seed := range []string{"a,b\r\n\nc,", `"a""b","c"d",e"f` + "\n\"g\r\nh\"\r\n", `"a"`, "\"a\"\r", `a,"b`} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, table string) {
		reference := csv.NewReader(strings.NewReader(table))
		reference.LazyQuotes, reference.FieldsPerRecord = true, -1
		rows, err := reference.ReadAll()
		require.NoError(t, err)
		var want, got []string
		for _, row := range rows {
			for _, cell := range row {
				if cell != "" { // encoding/csv skips empty lines
					want = append(want, cell)
				}
			}
		}
		cells := cellReader{input: bufio.NewReaderSize(strings.NewReader(table), 16), delimiter: ','}
		for err == nil {
			cells.reset()
			_, err = cells.read()
			if len(cells.text) > 0 {
				got = append(got, string(cells.text))
			}
		}
		if !errors.Is(err, errUnclosedQuote) {
			assert.Equal(t, want, got)
		}
	})
}
