package arch

import (
	"cmp"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

const module = "github.com/kraftside/kraftside/"

// source is a parsed Go file. Build constraints are ignored, so the rules apply under every tag.
type source struct {
	dir  string // slash-separated, relative to the module root
	test bool   // the file name ends in _test.go
	file *ast.File
	pos  *token.FileSet
}

// parseTree parses all Go files under root, skipping testdata and hidden directories.
func parseTree(root string) (sources []source, err error) {
	err = filepath.WalkDir(root, func(name string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if entry.IsDir() && name != root && (strings.HasPrefix(entry.Name(), ".") || entry.Name() == "testdata") {
			return filepath.SkipDir
		}
		if entry.IsDir() || filepath.Ext(name) != ".go" {
			return nil
		}
		below, err := filepath.Rel(root, name)
		if err != nil {
			return err
		}
		s, err := parseSource(filepath.ToSlash(below), name, nil)
		sources = append(sources, s)
		return err
	})
	return sources, err
}

// parseSource parses one file. If content is not nil, it is parsed instead of the file's contents.
func parseSource(below, name string, content any) (source, error) {
	s := source{dir: path.Dir(below), test: strings.HasSuffix(below, "_test.go"), pos: token.NewFileSet()}
	var err error
	s.file, err = parser.ParseFile(s.pos, name, content, parser.SkipObjectResolution)
	return s, err
}

// violations lists the rules of its layer that s violates, each with a position.
func violations(s source) (found []string) {
	if layerOf(s.dir) < 0 {
		return []string{s.dir + ": the directory is in no layer; see ARCHITECTURE.md"}
	}
	report := func(n ast.Node, format string, args ...any) {
		found = append(found, s.pos.Position(n.Pos()).String()+": "+s.dir+" "+fmt.Sprintf(format, args...))
	}
	for _, i := range s.file.Imports {
		name, _ := strconv.Unquote(i.Path.Value) // validated by the parser
		if why := s.refuses(name); why != "" {
			report(i, "must not import %s: %s", name, why)
		}
	}
	if !s.test {
		s.checkBody(report)
	}
	return found
}

// refuses returns the reason that the file may not import a package, or "" if it may.
func (s source) refuses(name string) string {
	if ours, ok := strings.CutPrefix(name, module); ok {
		return s.refusesOurs(ours)
	}
	for library, dirs := range libraries {
		if strings.HasPrefix(name+"/", library) && !slices.Contains(dirs, s.dir) && !s.test {
			return "only " + cmp.Or(strings.Join(dirs, " and "), "tests") + " may"
		}
	}
	if s.isPure() && !s.test && isImpure(name) {
		return "the package is pure"
	}
	return ""
}

// example reports whether the file contains a package's documentation examples.
func (s source) example() bool {
	return path.Base(s.pos.Position(s.file.Pos()).Filename) == "example_test.go"
}

func (s source) isPure() bool { return slices.Contains(pure, s.dir) }

func isForTests(dir string) bool {
	return isBelowAny(dir, []string{"test"}) || slices.Contains(testSupport, dir)
}

func (s source) refusesOurs(ours string) string {
	from, to := layerOf(s.dir), layerOf(ours)
	switch {
	case to < 0:
		return "it is in no layer"
	case s.example() && strings.Contains("/"+ours+"/", "/internal/"):
		return "others could not do what the example does"
	case s.test || isForTests(s.dir):
		return ""
	case isForTests(ours):
		return "it is for tests"
	case slices.Contains(subjects, s.dir) && slices.Contains(subjects, ours):
		return "its facts are about another subject"
	case to > from:
		return fmt.Sprintf("the %s layer is above the %s layer", layers[to].name, layers[from].name)
	}
	return ""
}

// isImpure reports whether a standard library package performs I/O or provides randomness.
func isImpure(name string) bool {
	root, _, _ := strings.Cut(name, "/")
	return slices.Contains([]string{"os", "net", "log", "syscall"}, root) ||
		slices.Contains([]string{"io/fs", "math/rand", "math/rand/v2", "crypto/rand"}, name)
}

// clock lists the functions in package time that read the clock or wait for it.
var clock = []string{"Now", "Since", "Until", "Sleep", "After", "AfterFunc", "Tick", "NewTimer", "NewTicker"}

// checkBody checks the file's code, as opposed to its imports.
func (s source) checkBody(report func(n ast.Node, format string, args ...any)) {
	timeName, imageName := s.localName("time"), s.localName(module+"image")
	ast.Inspect(s.file, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.GoStmt:
			if s.isPure() {
				report(n, "must not start a goroutine: the package is pure")
			}
		case *ast.SelectorExpr:
			of, ok := n.X.(*ast.Ident)
			if !ok {
				break
			}
			if s.isPure() && of.Name == timeName && slices.Contains(clock, n.Sel.Name) {
				report(n, "must not call time.%s: the package is pure", n.Sel.Name)
			}
			if of.Name == imageName && strings.HasSuffix(n.Sel.Name, "Builder") && !slices.Contains(mutators, s.dir) {
				report(n, "must not use image.%s: only %s may", n.Sel.Name, strings.Join(mutators, " and "))
			}
		}
		return true
	})
}

// localName returns the name under which the file imports a package, or "" if it does not.
func (s source) localName(imported string) string {
	for _, i := range s.file.Imports {
		if name, _ := strconv.Unquote(i.Path.Value); name == imported {
			if i.Name != nil {
				return i.Name.Name
			}
			return path.Base(imported)
		}
	}
	return ""
}
