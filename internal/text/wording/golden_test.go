package wording

import (
	"flag"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

var rewrite = flag.Bool("rewrite", false, "regenerate the golden files")

// samples maps the name of a function or constant to its sample results.
type samples map[string][]any

// requireGolden compares the samples for NAME.go with testdata/NAME.txt. Every exported function and string constant
// of the source file must have a sample.
func requireGolden(t *testing.T, name string, all samples) {
	var b strings.Builder
	for _, exported := range exportedNames(t, name+".go") {
		require.NotEmpty(t, all[exported], "%s needs a sample", exported)
		fmt.Fprintf(&b, "%s\n", exported)
		for _, sample := range all[exported] {
			writeSample(&b, reflect.ValueOf(sample))
		}
		b.WriteString("\n")
		delete(all, exported)
	}
	require.Empty(t, all, "samples of unknown functions")
	file := filepath.Join("testdata", name+".txt")
	if *rewrite {
		require.NoError(t, os.WriteFile(file, []byte(b.String()), 0o644))
	}
	want, err := os.ReadFile(file)
	require.NoError(t, err)
	require.Equal(t, string(want), b.String())
}

// writeSample writes a string on one line, and a struct as one line per field that is set.
func writeSample(b *strings.Builder, v reflect.Value) {
	if v.Kind() != reflect.Struct {
		fmt.Fprintf(b, "  %v\n", v)
		return
	}
	bullet := "-"
	for field, value := range v.Fields() {
		if !value.IsZero() {
			fmt.Fprintf(b, "  %s %s: %v\n", bullet, field.Name, value)
			bullet = " "
		}
	}
}

// exportedNames returns the exported functions of a file, and its exported constants that are sentences.
func exportedNames(t *testing.T, source string) (names []string) {
	file, err := parser.ParseFile(token.NewFileSet(), source, nil, 0)
	require.NoError(t, err)
	ast.Inspect(file, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.FuncDecl:
			if n.Name.IsExported() && n.Recv == nil {
				names = append(names, n.Name.Name)
			}
			return false
		case *ast.ValueSpec:
			if n.Names[0].IsExported() && n.Type == nil && len(n.Values) == 1 && isString(n.Values[0]) {
				names = append(names, n.Names[0].Name)
			}
		}
		return true
	})
	return names
}

func isString(e ast.Expr) bool {
	if sum, ok := e.(*ast.BinaryExpr); ok {
		return isString(sum.X) || isString(sum.Y)
	}
	literal, ok := e.(*ast.BasicLit)
	return ok && literal.Kind == token.STRING
}

// TestEveryFileHasSamples checks that every source file has samples, so that the golden files list all sentences.
func TestEveryFileHasSamples(t *testing.T) {
	sources, err := filepath.Glob("*.go")
	require.NoError(t, err)
	for _, source := range sources {
		if !strings.HasSuffix(source, "_test.go") && len(exportedNames(t, source)) > 0 {
			require.FileExists(t, filepath.Join("testdata", strings.TrimSuffix(source, ".go")+".txt"))
		}
	}
}
