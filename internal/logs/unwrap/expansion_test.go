package unwrap

import (
	"bytes"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/klauspost/compress/zstd"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/test/harness/logforms"
)

// fillers are texts that hold no log, as a start and a part that repeats.
var fillers = map[string]struct {
	start, repeated string
	err             error
}{
	"line feeds":     {"", "\n", errSparseText},
	"CRLF":           {"", "\r\n", errSparseText},
	"spaces":         {"", strings.Repeat(" ", 80) + "\n", errSparseText},
	"one character":  {"", "a\n", errSparseText},
	"empty rows":     {"time,message\n", ",\n", errSparseText},
	"short rows":     {"time,message\n", ",a\n", errSparseText},
	"empty objects":  {"", "{}\n", errSparseText},
	"empty records":  {`[{"log":"a"}`, ",{}", errSparseText},
	"numbered lines": {"1:a\n2:a\n" + strings.Repeat("--\n", sampleSize), "3:\n", errSparseText},
	"one word":       {"", "abcdef\n", errUndated},
	"short records":  {`[{"log":"a"}`, `,{"log":"a"}`, errUndated},
	"only times":     {"", "02:00:00 a\n", errUndated},
}

func zstdOf(t testing.TB, text []byte) []byte {
	encoder, err := zstd.NewWriter(nil, zstd.WithEncoderConcurrency(1))
	require.NoError(t, err)
	return encoder.EncodeAll(text, nil)
}

// drain unpacks an input without parsing it.
func drain(in Input) error {
	return Walk(in, func(_ string, text io.Reader) error {
		_, err := io.Copy(io.Discard, text)
		return err
	})
}

func fileOf(content []byte) Input {
	r := bytes.NewReader(content)
	return Input{Reader: r, At: r, Size: r.Size()}
}

func TestCompressedFillerIsRejected(t *testing.T) {
	for name, f := range fillers {
		text := []byte(f.start + strings.Repeat(f.repeated, 16<<20/len(f.repeated)))
		assert.ErrorIs(t, drain(fileOf(zstdOf(t, text))), f.err, name)
	}
	blank := bytes.Repeat([]byte("\n"), 4<<20)
	assert.NoError(t, drain(fileOf(blank)), "text that is not compressed has no limit")
	small := logforms.File{Name: "a.log", Content: blank[:expansionBlock/2]}
	for name, content := range map[string][]byte{
		"gzip":        logforms.Gzip(blank),
		"nested":      logforms.Zip(logforms.File{Name: "a.log.gz", Content: logforms.Gzip(blank)}),
		"small files": logforms.Gzip(logforms.Tar(slices.Repeat([]logforms.File{small}, 200)...)),
	} {
		assert.ErrorIs(t, drain(fileOf(content)), errSparseText, name)
		err := Walk(Input{Reader: bytes.NewReader(content)}, func(_ string, text io.Reader) error {
			_, err := new(Reader).Read(text, func(*Line) {})
			return err
		})
		assert.ErrorIs(t, err, errSparseText, name)
	}
}

func TestRepetitiveLogsAreRead(t *testing.T) {
	const second = "2027-01-03 02:00:%02d ERROR Error deserializing VALUE for partition invoices-0 at offset 84\n"
	for name, entry := range map[string]string{
		"one error":   second,
		"stack trace": second + strings.Repeat("\tat x.Consumer.poll(Consumer.java:1)\n", 200),
		"Unix times":  `{"ts":17989416%02d,"level":"error","msg":"failed"}` + "\n",
	} {
		var text []byte
		for i := range 32 {
			text = append(text, bytes.Repeat(fmt.Appendf(nil, entry, i), 1<<20/len(entry))...)
		}
		assert.NoError(t, drain(Input{Reader: bytes.NewReader(zstdOf(t, text))}), name)
	}
	assert.NoError(t, drain(fileOf(zstdOf(t, make([]byte, 16<<20)))), "the start of a truncated log")
}

func TestNoFormOfALogIsSparse(t *testing.T) {
	line := logforms.Line{At: time.Date(2027, 1, 3, 2, 0, 0, 0, time.UTC), Text: "02:00:00 ERROR failed"}
	for _, form := range logforms.All() {
		var block textBlock
		require.NoError(t, Walk(fileOf(form.Write(slices.Repeat([]logforms.Line{line}, 100))), func(_ string, text io.Reader) error {
			content, err := io.ReadAll(text)
			block.scan(content)
			return err
		}))
		ratio, _ := block.maxRatio()
		assert.EqualValues(t, maxDatedRatio, ratio, "%s: %+v", form.Name, block)
	}
}

// BenchmarkFiller measures the time until a file of 100 kB is rejected.
func BenchmarkFiller(b *testing.B) {
	for name, f := range fillers {
		b.Run(name, func(b *testing.B) {
			in := zstdOf(b, []byte(f.start+strings.Repeat(f.repeated, 64<<20/len(f.repeated))))
			in = append(in, make([]byte, 100_000-len(in))...)
			var r Reader
			for b.Loop() {
				require.ErrorIs(b, Walk(fileOf(in), func(_ string, text io.Reader) error {
					_, err := r.Read(text, func(*Line) {})
					return err
				}), f.err)
			}
		})
	}
}
