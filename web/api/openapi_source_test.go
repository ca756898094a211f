//go:build !race

package api_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"reflect"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

const module = "github.com/kraftside/kraftside/"

// source reads doc comments and constants from the module's Go files.
type source struct {
	t        *testing.T
	packages map[string]*declared // by import path
}

// declared holds the declarations of one package.
type declared struct {
	comments  map[string]string // by Type or Type.Field
	jsonNames map[string]string // by Type.Field
	constants []constant
}

type constant struct{ name, typeName, value string }

func newSource(t *testing.T) *source { return &source{t: t, packages: map[string]*declared{}} }

func (s *source) load(path string) *declared {
	if d := s.packages[path]; d != nil {
		return d
	}
	d := &declared{comments: map[string]string{}, jsonNames: map[string]string{}}
	s.packages[path] = d
	files, err := filepath.Glob(filepath.Join("../..", strings.TrimSuffix(strings.TrimPrefix(path, module), "_test"), "*.go"))
	require.NoError(s.t, err)
	for _, name := range files {
		if strings.HasSuffix(name, "_test.go") != strings.HasSuffix(path, "_test") { // the probe types are in a test file
			continue
		}
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.ParseComments|parser.SkipObjectResolution)
		require.NoError(s.t, err)
		for _, decl := range file.Decls {
			if decl, ok := decl.(*ast.GenDecl); ok {
				d.add(decl)
			}
		}
	}
	return d
}

func (d *declared) add(decl *ast.GenDecl) {
	for _, spec := range decl.Specs {
		switch spec := spec.(type) {
		case *ast.TypeSpec:
			d.comments[spec.Name.Name] = decl.Doc.Text()
			if object, ok := spec.Type.(*ast.StructType); ok {
				d.addFields(spec.Name.Name, object)
			}
		case *ast.ValueSpec:
			if decl.Tok == token.CONST {
				d.addConstants(spec)
			}
		}
	}
}

func (d *declared) addFields(owner string, object *ast.StructType) {
	for _, f := range object.Fields.List {
		if len(f.Names) == 1 && f.Tag != nil {
			key := owner + "." + f.Names[0].Name
			d.comments[key] = f.Doc.Text()
			d.jsonNames[key], _, _ = strings.Cut(reflect.StructTag(strings.Trim(f.Tag.Value, "`")).Get("json"), ",")
		}
	}
}

func (d *declared) addConstants(spec *ast.ValueSpec) {
	for i, value := range spec.Values {
		literal, ok := value.(*ast.BasicLit)
		if !ok || literal.Kind != token.STRING {
			continue
		}
		c := constant{name: spec.Names[i].Name}
		c.value, _ = strconv.Unquote(literal.Value) // validated by the parser
		if t, ok := spec.Type.(*ast.Ident); ok {
			c.typeName = t.Name
		}
		d.constants = append(d.constants, c)
	}
}

// constants returns the values of the string constants of type t.
func (s *source) constants(t reflect.Type) []string {
	return s.values(t.PkgPath(), func(c constant) bool { return c.typeName == t.Name() })
}

// constantsWithPrefix returns the values of a package's string constants whose names start with prefix.
func (s *source) constantsWithPrefix(path, prefix string) []string {
	return s.values(path, func(c constant) bool { return strings.HasPrefix(c.name, prefix) })
}

func (s *source) values(path string, keep func(constant) bool) (values []string) {
	for _, c := range s.load(path).constants {
		if keep(c) {
			values = append(values, c.value)
		}
	}
	require.NotEmpty(s.t, values, "no matching constants in %s", path)
	return values
}

// describeType returns the first paragraph of t's doc comment. Later paragraphs are for Go programmers.
func (s *source) describeType(t reflect.Type, name string) string {
	text, _, _ := strings.Cut(s.comment(t, typeName(t), typeName(t)), "\n\n")
	return name + s.markdown(t, text)
}

// describeField returns a field's doc comment, with JSON names in place of Go names.
func (s *source) describeField(f jsonField) string {
	return "`" + f.name + "`" + s.markdown(f.owner, s.comment(f.owner, typeName(f.owner)+"."+f.Name, f.Name))
}

// comment returns a doc comment without its first word, which must be name.
func (s *source) comment(t reflect.Type, key, name string) string {
	text := s.load(t.PkgPath()).comments[key]
	assert.Regexp(s.t, "^"+name+`\b`, text, "%s in %s needs a doc comment that starts with %s", key, t.PkgPath(), name)
	return strings.TrimPrefix(text, name)
}

var (
	listItem  = regexp.MustCompile(`\n +- `)
	lineBreak = regexp.MustCompile(`\s*\n\s*`)
	fieldLink = regexp.MustCompile(`\[(\w+)\.\w+\]`)
)

// markdown unwraps a comment on type t or one of its fields. A doc link of the form [Type.Field] becomes the field's
// JSON name.
func (s *source) markdown(t reflect.Type, text string) string {
	parts := listItem.Split(strings.TrimRight(text, "\n"), -1)
	for i := range parts {
		parts[i] = lineBreak.ReplaceAllString(parts[i], " ")
	}
	if len(parts) > 1 {
		parts[0] += "\n"
	}
	text = strings.ReplaceAll(strings.Join(parts, "\n- "), "__consumer_offsets", "`__consumer_offsets`")
	return fieldLink.ReplaceAllStringFunc(text, func(link string) string {
		key := strings.Trim(link, "[]")
		name, ok := s.load(t.PkgPath()).jsonNames[key]
		assert.True(s.t, ok, "a comment in %s links to %s, which is not a JSON field", t, link)
		if owner, _, _ := strings.Cut(key, "."); owner != typeName(t) {
			name = owner + "." + name
		}
		return "`" + name + "`"
	})
}
