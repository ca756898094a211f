package unwrap

import (
	"archive/tar"
	"archive/zip"
	"bufio"
	"bytes"
	"compress/bzip2"
	"errors"
	"fmt"
	"io"
	"math"
	"path"
	"strings"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/zstd"

	"github.com/kraftside/kraftside/internal/logs/textlog"
)

// These limit one input that is an archive.
const (
	maxUnpacked = 2 << 30
	maxFiles    = 1000
	// maxNesting counts archives and compression alike, so a tar.gz with gzipped logs has three levels.
	maxNesting = 4
	// maxBufferedZip limits a zip file that cannot be read at random, which its directory at the end requires.
	maxBufferedZip = 16 << 20
	// maxZipDirectory allows maxFiles entries with long names. The directory is held in memory.
	maxZipDirectory = 2 << 20
	// maxZstdWindow is the window of the highest level that zstd uses without --ultra or --long.
	maxZstdWindow = 8 << 20
)

var (
	errTooLarge     = errors.New("the archive unpacks to more than 2 GiB; pass the files that cover the problem")
	errTooManyFiles = errors.New("the archive has more than 1,000 files; pass the files that cover the problem")
	errTooDeep      = errors.New("its archives are nested too deeply; unpack it first")
	errPipedZip     = errors.New("a zip file in a pipe or in another archive is limited to 16 MiB; pass it as a file")
	errEncrypted    = errors.New("the archive is encrypted; unpack it first")
	errWorkbook     = errors.New("it is an office document; save it as CSV")
	errNoFiles      = errors.New("the archive has no files")
)

// Input is a file or a pipe.
type Input struct {
	Name string
	io.Reader
	// At and Size are set for a regular file.
	At   io.ReaderAt
	Size int64
}

// Walk calls visit with each file of a zip or tar archive, or with the input itself if it is none. The text is decompressed and in UTF-8.
// A file in an archive is named ARCHIVE:PATH. Walk stops at the first error. Reading a text fails if the input expands far more than a
// log does (expansion.go).
func Walk(in Input, visit func(name string, text io.Reader) error) error {
	w := walker{visit: visit, bytesLeft: maxUnpacked}
	if in.At != nil {
		w.expansion.packed = in.Size
	} else {
		in.Reader = &countingReader{r: in.Reader, total: &w.expansion.packed}
	}
	if err := w.walk(in, 0); err != nil {
		return err
	}
	if !w.hasVisited {
		return errNoFiles
	}
	return nil
}

type walker struct {
	visit      func(name string, text io.Reader) error
	hasVisited bool
	// files counts the entries of archives so far. bytesLeft is how much more they may unpack to.
	files     int
	bytesLeft int64
	expansion expansion
}

func (w *walker) walk(in Input, depth int) error {
	if depth > maxNesting {
		return errTooDeep
	}
	const tarMagicAt = 257
	buffered := bufio.NewReader(&stickyReader{r: in.Reader})
	start, _ := buffered.Peek(tarMagicAt + len("ustar\x00")) // the last read returns the error
	in.Reader = buffered
	switch {
	case hasAnyPrefix(start, "PK\x03\x04", "PK\x05\x06"):
		return w.walkZip(in, depth)
	case hasAnyPrefix(start[min(len(start), tarMagicAt):], "ustar\x00", "ustar ") && bytes.IndexByte(start, 0) >= 0:
		return w.walkTar(in, depth)
	case hasAnyPrefix(start, "\x1f\x8b"):
		r, err := gzip.NewReader(buffered)
		if err != nil {
			return err
		}
		return w.walkUnpacked(in.Name, r, depth)
	case hasAnyPrefix(start, "\x28\xb5\x2f\xfd"):
		r, err := zstd.NewReader(buffered, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxWindow(maxZstdWindow))
		if err != nil {
			return err
		}
		defer r.Close()
		return w.walkUnpacked(in.Name, r, depth)
	case hasAnyPrefix(start, "BZh") && bytes.Index(start, []byte("1AY&SY")) == len("BZh9"):
		return w.walkUnpacked(in.Name, bzip2.NewReader(buffered), depth)
	}
	text, err := textlog.Decode(buffered)
	if err != nil {
		return err
	}
	if depth > 0 {
		text = &stickyReader{r: &unpackedReader{r: text, expansion: &w.expansion}}
	}
	w.hasVisited = true
	return w.visit(in.Name, text)
}

// walkUnpacked continues with the content of an archive's entry or of a compressed file. A log that is only compressed has no size limit,
// like one that is not.
func (w *walker) walkUnpacked(name string, r io.Reader, depth int) error {
	if isOnlyCompressed := depth == 0 && w.files == 0; !isOnlyCompressed {
		r = &limitedReader{r: r, left: &w.bytesLeft, err: errTooLarge}
	}
	return w.walk(Input{Name: name, Reader: r}, depth+1)
}

// admit counts an archive's entry, and rejects one whose stated size is past the limit before it is read.
func (w *walker) admit(size uint64) error {
	w.files++
	if w.files > maxFiles {
		return errTooManyFiles
	}
	if size > uint64(max(w.bytesLeft, 0)) {
		return errTooLarge
	}
	return nil
}

func (w *walker) walkTar(in Input, depth int) error {
	archive := tar.NewReader(in.Reader)
	for {
		header, err := archive.Next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		if err := w.admit(uint64(header.Size)); err != nil {
			return err
		}
		leftAfterward := w.bytesLeft - header.Size
		if header.FileInfo().Mode().IsRegular() && !isFinderMetadata(header.Name) {
			if err := w.walkUnpacked(entryName(in.Name, header.Name), archive, depth); err != nil {
				return err
			}
		}
		w.bytesLeft = min(w.bytesLeft, leftAfterward) // skipping an entry unpacks it too
	}
}

func (w *walker) walkZip(in Input, depth int) error {
	archive, err := openZip(in)
	if err != nil {
		return err
	}
	if len(archive.File) > maxFiles {
		return errTooManyFiles
	}
	var total uint64
	for _, file := range archive.File {
		const encrypted = 1
		total += min(file.UncompressedSize64, maxUnpacked+1)
		switch {
		case total > maxUnpacked:
			return errTooLarge
		case file.Flags&encrypted != 0:
			return errEncrypted
		case file.Name == "[Content_Types].xml":
			return errWorkbook
		}
	}
	for _, file := range archive.File {
		if err := w.admit(file.UncompressedSize64); err != nil {
			return err
		}
		if !file.Mode().IsRegular() || isFinderMetadata(file.Name) {
			continue
		}
		content, err := file.Open()
		if err != nil {
			return err
		}
		if err := errors.Join(w.walkUnpacked(entryName(in.Name, file.Name), content, depth), content.Close()); err != nil {
			return err
		}
	}
	return nil
}

func openZip(in Input) (*zip.Reader, error) {
	if in.At == nil {
		content, err := io.ReadAll(&limitedReader{r: in.Reader, left: new(int64(maxBufferedZip)), err: errPipedZip})
		if err != nil {
			return nil, err
		}
		in.At, in.Size = bytes.NewReader(content), int64(len(content))
	}
	directory := &directoryReader{ReaderAt: in.At, left: maxZipDirectory}
	archive, err := zip.NewReader(directory, in.Size)
	directory.left = math.MaxInt64
	if errors.Is(err, zip.ErrFormat) {
		return nil, fmt.Errorf("the archive is incomplete or corrupt: %w", err)
	}
	return archive, err
}

// directoryReader limits the bytes that are read of a zip file's directory.
type directoryReader struct {
	io.ReaderAt
	left int64
}

func (d *directoryReader) ReadAt(b []byte, offset int64) (int, error) {
	d.left -= int64(len(b))
	if d.left < 0 {
		return 0, errTooManyFiles
	}
	return d.ReaderAt.ReadAt(b, offset)
}

// entryName keeps the end of a long path, which distinguishes the files.
func entryName(archive, entry string) string {
	const maxPath = 120
	entry = path.Clean(entry)
	if len(entry) > maxPath {
		entry = "..." + strings.ToValidUTF8(entry[len(entry)-maxPath:], "")
	}
	return archive + ":" + entry
}

// isFinderMetadata reports whether a file is one of those that macOS adds to archives.
func isFinderMetadata(name string) bool {
	base := path.Base(name)
	return base == ".DS_Store" || strings.HasPrefix(base, "._")
}

func hasAnyPrefix(b []byte, prefixes ...string) bool {
	for _, prefix := range prefixes {
		if len(b) >= len(prefix) && string(b[:len(prefix)]) == prefix {
			return true
		}
	}
	return false
}
