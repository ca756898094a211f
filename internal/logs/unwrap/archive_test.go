package unwrap

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"fmt"
	"io"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/test/harness/logforms"
)

func walkAll(w *walker, content []byte) (files []string, _ error) {
	w.visit = func(name string, text io.Reader) error {
		content, err := io.ReadAll(text)
		files = append(files, fmt.Sprintf("%s=%.10s", name, content))
		return err
	}
	err := w.walk(Input{Name: "in", Reader: bytes.NewReader(content)}, 0)
	return files, err
}

func TestArchivesNameTheirFiles(t *testing.T) {
	inner := logforms.Zip(logforms.File{Name: "b.log", Content: []byte("B")})
	archive := logforms.Gzip(logforms.Tar(logforms.File{Name: "./x/a.log", Content: []byte("A")}, logforms.File{Name: "b.zip", Content: inner}))
	files, err := walkAll(&walker{bytesLeft: maxUnpacked}, archive)
	require.NoError(t, err)
	assert.Equal(t, []string{"in:x/a.log=A", "in:b.zip:b.log=B"}, files)
	assert.ErrorIs(t, Walk(Input{Reader: bytes.NewReader(logforms.Zip())}, nil), errNoFiles)
}

// zipWith returns an archive whose one entry has only a header.
func zipWith(t *testing.T, header zip.FileHeader) []byte {
	var archive bytes.Buffer
	w := zip.NewWriter(&archive)
	_, err := w.CreateRaw(&header)
	require.NoError(t, err)
	require.NoError(t, w.Close())
	return archive.Bytes()
}

func TestArchivesPastALimitAreRefusedUnread(t *testing.T) {
	var hugeTar bytes.Buffer
	require.NoError(t, tar.NewWriter(&hugeTar).WriteHeader(&tar.Header{Name: "a.log", Size: maxUnpacked + 1}))
	nested := []byte("A")
	for range maxNesting + 1 {
		nested = logforms.Gzip(nested)
	}
	for i, c := range []struct {
		want    error
		content []byte
	}{
		{errTooLarge, hugeTar.Bytes()},
		{errTooLarge, zipWith(t, zip.FileHeader{Name: "a.log", UncompressedSize64: maxUnpacked + 1})},
		{errEncrypted, zipWith(t, zip.FileHeader{Name: "a.log", Flags: 1})},
		{errWorkbook, zipWith(t, zip.FileHeader{Name: "[Content_Types].xml"})},
		{errTooManyFiles, logforms.Zip(make([]logforms.File, maxFiles+1)...)},
		{errTooManyFiles, logforms.Zip(make([]logforms.File, maxZipDirectory/40)...)},
		{errPipedZip, append([]byte("PK\x03\x04"), make([]byte, maxBufferedZip)...)},
		{zip.ErrFormat, logforms.Zip(logforms.File{Name: "a.log"})[:40]},
		{errTooDeep, nested},
	} {
		files, err := walkAll(&walker{bytesLeft: maxUnpacked}, c.content)
		assert.ErrorIs(t, err, c.want, i)
		assert.Empty(t, files, i)
	}
}

func TestCompressionInsideAnArchiveCounts(t *testing.T) {
	const limit = 1 << 20
	large := logforms.Gzip(bytes.Repeat([]byte("02:00:00 INFO a\n"), limit/8))
	_, err := walkAll(&walker{bytesLeft: limit}, logforms.Zip(logforms.File{Name: "a.log.gz", Content: large}))
	assert.ErrorIs(t, err, errTooLarge)
	_, err = walkAll(&walker{bytesLeft: limit}, large)
	assert.NoError(t, err, "a log that is only compressed has no size limit")
}
