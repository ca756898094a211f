// Package reload reparses files when they change, so that secrets and certificates can be rotated without a restart.
package reload

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/kraftside/kraftside/internal/platform/textfile"
)

// File holds the value parsed from one or two files, and reloads it when either file changes, because operators rotate
// secrets while the process is running. If a file cannot be read or parsed, as can happen in the middle of a rotation,
// the previous value is kept. File is safe for concurrent use.
type File[T any] struct {
	paths []string
	parse func(contents ...[]byte) (T, error)

	mu    sync.Mutex
	seen  []stamp
	value T
}

// stamp is the file metadata used to detect changes.
type stamp struct {
	modified time.Time
	size     int64
}

// Open reads and parses the files. Unlike a later reload, it reports any error.
func Open[T any](parse func(...[]byte) (T, error), paths ...string) (*File[T], error) {
	f := &File[T]{paths: paths, parse: parse}
	return f, f.read()
}

// OpenOptional is like Open for a file that may not exist yet. Get returns the zero value until it does.
func OpenOptional[T any](parse func(...[]byte) (T, error), path string) (*File[T], error) {
	f := &File[T]{paths: []string{path}, parse: parse, seen: make([]stamp, 1)}
	if err := f.read(); !errors.Is(err, os.ErrNotExist) {
		return f, err
	}
	return f, nil
}

// Get returns the current value, reloading it first if a file has changed.
func (f *File[T]) Get() T {
	f.mu.Lock()
	defer f.mu.Unlock()
	for i, path := range f.paths {
		if s, err := stampOf(path); err == nil && s != f.seen[i] {
			_ = f.read() // on error, keep the previous value
			break
		}
	}
	return f.value
}

func stampOf(path string) (stamp, error) {
	info, err := os.Stat(path)
	if err != nil {
		return stamp{}, err
	}
	return stamp{info.ModTime(), info.Size()}, nil
}

// maxSecret is the maximum size of a token or certificate file, in bytes.
const maxSecret = 1 << 20

// read reloads the value. It stats each file before reading it, so that a change in between is detected next time.
func (f *File[T]) read() error {
	seen, contents := make([]stamp, len(f.paths)), make([][]byte, len(f.paths))
	for i, path := range f.paths {
		var err error
		if seen[i], err = stampOf(path); err == nil {
			contents[i], err = textfile.Read(path, maxSecret)
		}
		if err != nil {
			return err
		}
	}
	value, err := f.parse(contents...)
	if err != nil {
		return fmt.Errorf("read %s: %w", strings.Join(f.paths, " and "), err)
	}
	f.seen, f.value = seen, value
	return nil
}

var errNoCertificate = errors.New("no PEM certificate found")

// KeyPair parses a PEM certificate and its private key.
func KeyPair(contents ...[]byte) (*tls.Certificate, error) {
	pair, err := tls.X509KeyPair(contents[0], contents[1])
	return &pair, err
}

// Pool parses PEM CA certificates.
func Pool(contents ...[]byte) (*x509.CertPool, error) {
	pool := x509.NewCertPool()
	if !pool.AppendCertsFromPEM(contents[0]) {
		return nil, errNoCertificate
	}
	return pool, nil
}
