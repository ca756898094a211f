package serverlog

import (
	"archive/zip"
	"bytes"
	"io"
	"io/fs"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"
)

// BenchmarkRead reads 1 GB that repeats the matching lines of a recorded log.
func BenchmarkRead(b *testing.B) {
	const versions, scoreboard = "../../cli/command/testdata/brokerlogs/", "../../../test/replay/scenarios/testdata/"
	for _, c := range []struct{ name, archive, file, lines string }{
		{"server", versions + "4.4.zip", "server.log", ""},
		{"coordinator", scoreboard + "reports.zip", "server-1.txt", ""},
		{"denials", scoreboard + "causes-cluster.zip", "server-1.txt", "is Denied"},
		{"json", versions + "4.4.zip", "json.log", ""},
	} {
		b.Run(c.name, func(b *testing.B) {
			archive, err := zip.OpenReader(c.archive)
			require.NoError(b, err)
			defer archive.Close()
			log, err := fs.ReadFile(archive, c.file)
			require.NoError(b, err)
			log, _, _ = bytes.Cut(log, []byte("joins group victim")) // the forged lines that follow are unusually long
			log = bytes.Join(regexp.MustCompile(".*"+c.lines+".*\n").FindAll(log, -1), nil)
			copies := make([]io.Reader, 1e9/len(log))
			b.SetBytes(int64(len(copies) * len(log)))
			for b.Loop() {
				for i := range copies {
					copies[i] = bytes.NewReader(log)
				}
				f, err := Read(c.name, io.MultiReader(copies...), "closed")
				require.NoError(b, err)
				require.Positive(b, f.counts.Understood)
			}
		})
	}
}
