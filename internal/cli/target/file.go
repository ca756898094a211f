package target

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/platform/textfile"
	"github.com/kraftside/kraftside/internal/text/humanize"
)

// File is a user's targets file.
type File struct {
	Path    string            `yaml:"-" json:"file"`
	Targets map[string]Target `yaml:"targets" json:"targets"`
}

const maxBytes = 1 << 20

// Load reads the targets file in the user's configuration directory. A missing file is treated as empty.
func Load() (*File, error) {
	dir, err := os.UserConfigDir()
	if err != nil {
		return nil, cli.Errorf(cli.BadUsage, "locate the targets file: %w", err)
	}
	f := &File{Path: filepath.Join(dir, "kraftside", "targets.yaml")}
	text, err := textfile.Read(f.Path, maxBytes)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, cli.Errorf(cli.BadUsage, "%w", err)
	}
	if err := f.parse(textfile.Plain(text)); err != nil {
		return nil, cli.Errorf(cli.BadUsage, "read %s: %w", f.Path, err)
	}
	return f, nil
}

var (
	unknownField = regexp.MustCompile(`field (.*) not found in type .*$`)
	wrongKind    = regexp.MustCompile(`cannot unmarshal .* into (\S+)$`)
)

// withoutGoTypes rewords a YAML decoding error so that it refers to the file's contents rather than to Go types. It
// works on the message because the decoder reports these errors only as text.
func withoutGoTypes(message string) string {
	m := wrongKind.FindStringSubmatch(message)
	if m == nil {
		return unknownField.ReplaceAllString(message, "unknown key $1")
	}
	expected := "a mapping"
	switch m[1] {
	case "string":
		expected = "a string"
	case "[]string":
		expected = "a list"
	}
	return strings.TrimSuffix(message, m[0]) + "expected " + expected
}

func (f *File) parse(text []byte) error {
	in := yaml.NewDecoder(bytes.NewReader(text))
	in.KnownFields(true)
	var typeErr *yaml.TypeError
	switch err := in.Decode(f); {
	case errors.As(err, &typeErr):
		return fmt.Errorf("%s; use kraftside target add to write a valid entry", withoutGoTypes(typeErr.Errors[0]))
	case err != nil && !errors.Is(err, io.EOF):
		return textfile.YAMLError(text, err)
	}
	if f.Targets == nil {
		f.Targets = make(map[string]Target)
	}
	return nil
}

// Names returns the target names, sorted.
func (f *File) Names() []string { return slices.Sorted(maps.Keys(f.Targets)) }

// Has returns an error if the named target does not exist.
func (f *File) Has(name string) error {
	if _, ok := f.Targets[name]; ok {
		return nil
	}
	return cli.Errorf(cli.BadUsage, "target %s not found in %s; create it with kraftside target add%s",
		humanize.Name(name), f.Path, cli.DidYouMean(name, f.Names()))
}

// Find loads and validates the named target, and resolves its file paths.
func Find(name string) (*Target, error) {
	f, err := Load()
	if err == nil {
		err = f.Has(name)
	}
	if err != nil {
		return nil, err
	}
	t := f.Targets[name]
	if err := errors.Join(t.Check(name), t.Anchor(filepath.Dir(f.Path))); err != nil {
		return nil, cli.Errorf(cli.BadUsage, "read %s: %w", f.Path, err)
	}
	return &t, nil
}

// Save atomically rewrites the file. Comments are not preserved.
func (f *File) Save() error {
	text, err := yaml.Marshal(f)
	path := f.Path
	if linked, err := filepath.EvalSymlinks(path); err == nil { // preserve symlinks, such as into a dotfiles repository
		path = linked
	}
	if err = errors.Join(err, os.MkdirAll(filepath.Dir(path), 0o700)); err != nil {
		return err
	}
	next := fmt.Sprint(path, ".", os.Getpid())
	if err := os.WriteFile(next, text, 0o600); err != nil {
		return err
	}
	return os.Rename(next, path)
}
