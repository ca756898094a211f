package logforms

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"compress/gzip"
	"io"

	"github.com/klauspost/compress/zstd"
	"golang.org/x/text/encoding/unicode"
)

// files returns the forms that change only how a text is stored.
func files() []Form {
	table := func(l []Line) []byte { return insightsTable(l, ',') }
	return []Form{
		{"app.zip", false, func(l []Line) []byte {
			return Zip(File{"__MACOSX/._app.log", []byte{0, 5, 22, 7, 0, 2, 0, 0}}, File{"logs/", nil}, File{"logs/app.log", Plain(l)})
		}},
		{"app.tar", false, func(l []Line) []byte { return Tar(File{"./app.log", Plain(l)}) }},
		{"app.tar.gz", false, func(l []Line) []byte { return Gzip(Tar(File{"app.log.1.gz", Gzip(Plain(l))})) }},
		{"export.zip", true, func(l []Line) []byte { return Zip(File{"logs-insights-results.csv", table(l)}) }},
		{"export.csv.zst", true, func(l []Line) []byte {
			return compress(table(l), func(w io.Writer) io.WriteCloser {
				encoder, err := zstd.NewWriter(w, zstd.WithEncoderConcurrency(1))
				check(err)
				return encoder
			})
		}},
		{"export-crlf.csv", true, func(l []Line) []byte { return bytes.ReplaceAll(table(l), []byte("\n"), []byte("\r\n")) }},
		{"export-utf16.json.gz", true, func(l []Line) []byte {
			text, err := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().Bytes(indented(each(l, logEntry)))
			check(err)
			return Gzip(text)
		}},
	}
}

// File is an entry of an archive.
type File struct {
	Name    string
	Content []byte
}

// Zip returns a zip archive.
func Zip(files ...File) []byte {
	var archive bytes.Buffer
	w := zip.NewWriter(&archive)
	for _, f := range files {
		entry, err := w.Create(f.Name)
		check(err)
		_, err = entry.Write(f.Content)
		check(err)
	}
	check(w.Close())
	return archive.Bytes()
}

// Tar returns a tar archive.
func Tar(files ...File) []byte {
	var archive bytes.Buffer
	w := tar.NewWriter(&archive)
	for _, f := range files {
		check(w.WriteHeader(&tar.Header{Name: f.Name, Size: int64(len(f.Content)), Mode: 0o644}))
		_, err := w.Write(f.Content)
		check(err)
	}
	check(w.Close())
	return archive.Bytes()
}

// Gzip compresses a file.
func Gzip(content []byte) []byte {
	return compress(content, func(w io.Writer) io.WriteCloser { return gzip.NewWriter(w) })
}

func compress(content []byte, newWriter func(io.Writer) io.WriteCloser) []byte {
	var compressed bytes.Buffer
	w := newWriter(&compressed)
	_, err := w.Write(content)
	check(err)
	check(w.Close())
	return compressed.Bytes()
}
