package arch

import (
	"go/ast"
	"regexp"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

var (
	// editsText matches the functions of strings and regexp that cut or search their first argument.
	editsText = regexp.MustCompile(`^(Cut|Trim(Prefix|Suffix|Left|Right)|Has(Prefix|Suffix)|Contains|(Last)?Index|Split|ReplaceAll|(Find|Match)\w*String)`)
	// sentenceFields are the fields that hold the sentences of a finding or an answer.
	sentenceFields = []string{
		"Summary", "Headline", "Evidence", "Remedy", "PlaceEvidence", "Outlook", "What", "Where", "Why", "Next", "NotChecked", "Unchecked",
		"Clause", "clause",
	}
	relativeTime = regexp.MustCompile(`(^"|%s) ago\b`)
)

// sentenceEdits lists where a file cuts or searches the sentences of a finding, or words a time that only an output may word.
func sentenceEdits(s source) (found []string) {
	if s.test {
		return nil
	}
	report := func(n ast.Node, advice string) { found = append(found, s.pos.Position(n.Pos()).String()+": "+advice) }
	ast.Inspect(s.file, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.BasicLit:
			if isBelowAny(s.dir, []string{"internal/diagnose"}) && relativeTime.MatchString(n.Value) {
				report(n, "use ago, so that a later reader gets a true time")
			}
		case *ast.CallExpr:
			callee, isSelector := n.Fun.(*ast.SelectorExpr)
			if !isSelector || len(n.Args) == 0 || isPackage(callee.X, "slices") {
				break
			}
			isEdit := editsText.MatchString(callee.Sel.Name) || isPackage(callee.X, "strings") && callee.Sel.Name == "Replace"
			if isEdit && hasSentence(n.Args[0]) {
				report(n, "select shortanswer.Parts instead of editing a sentence")
			}
		}
		return true
	})
	return found
}

func isPackage(x ast.Expr, name string) bool {
	ident, ok := x.(*ast.Ident)
	return ok && ident.Name == name
}

func hasSentence(x ast.Expr) (has bool) {
	ast.Inspect(x, func(n ast.Node) bool {
		field, isField := n.(*ast.SelectorExpr)
		has = has || isField && slices.Contains(sentenceFields, field.Sel.Name)
		return !has
	})
	return has
}

func TestSentencesAreNotEdited(t *testing.T) {
	for code, want := range map[string]int{
		`strings.TrimSuffix(f.Remedy, f.Command)`: 1, `strings.Cut(escape(d.Unchecked[0]), " (")`: 1, `re.MatchString(a.Why)`: 1,
		`seconds(age) + " ago"`: 1, `slices.Contains(d.Unchecked, text)`: 0, `strings.HasPrefix(m.ID, "a")`: 0,
	} {
		s, err := parseSource("internal/diagnose/a.go", "a.go", "package rules; var _ = "+code)
		require.NoError(t, err)
		assert.Len(t, sentenceEdits(s), want, code)
	}
	sources, err := parseTree(moduleRoot(t))
	require.NoError(t, err)
	for _, s := range sources {
		if !isForTests(s.dir) {
			assert.Empty(t, sentenceEdits(s))
		}
	}
}
