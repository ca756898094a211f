package diagnose

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/test/harness/ruletest"
)

func TestDestructiveSentencesAreRecognized(t *testing.T) {
	for sentence, want := range map[string]bool{
		"Enlarge the volume, or shorten that topic's retention.": true,
		"Lower retention.ms.": true,
		"Stop the group and reset its offsets to the earliest.":  true,
		"Start broker X, or unregister it if it was removed.":    true,
		"If its transaction is hanging, abort it.":               true,
		"Delete unwanted topics in small batches.":               true,
		"Remove the directories in X whose names end in -stray.": true,
		"Skip the message.":                                          true,
		"Repair or replace the disk.":                                true,
		"Run an unclean leader election.":                            true,
		"Wipe the broker's log directory.":                           true,
		"Run kafka-streams-application-reset.sh.":                    true,
		"Lower local.retention.ms.":                                  false,
		"Do not delete the group.":                                   false,
		"Remove the throttle.":                                       false,
		"A shorter retention would delete messages that X requires.": false,
	} {
		assert.Equal(t, want, ruletest.IsDestructive(sentence), sentence)
	}
}

const repository = "../.."

// adviceSources lists the directories whose text reaches a user as advice about Kafka.
var adviceSources = []string{
	"internal/diagnose", "internal/answer", "internal/incident", "internal/text", "internal/whatif", "internal/serve/web", "rebalance", "web",
	"internal/cli/answer", "internal/cli/mcpserver",
}

// isAboutPlans reports whether a file words the verdicts of whatif, which describe the user's own change and check it themselves.
func isAboutPlans(path string) bool {
	return regexp.MustCompile(`whatif|safety|/plan[_.]`).MatchString(filepath.ToSlash(path))
}

// TestDestructiveAdviceIsGated checks that destructive advice passes through engine.Offer. Text that is the same for every cluster cannot, so
// it must state its precondition with "only if".
func TestDestructiveAdviceIsGated(t *testing.T) {
	files := token.NewFileSet()
	const commands = repository + "/internal/text/kafkacmd/kafkacmd.go"
	constructors := destructiveConstructors(t, files, commands)
	require.Subset(t, constructors, []string{"Delete", "DeleteOffsets", "ResetOffsets"})
	for _, dir := range adviceSources {
		require.NoError(t, filepath.WalkDir(filepath.Join(repository, dir), func(path string, entry fs.DirEntry, err error) error {
			if err == nil && (entry.Name() == "node_modules" || entry.Name() == "testdata") {
				return fs.SkipDir
			}
			isSource := strings.HasSuffix(path, ".go") && !strings.HasSuffix(path, "_test.go")
			if err != nil || !isSource || isAboutPlans(path) || path == commands {
				return err
			}
			file, err := parser.ParseFile(files, path, nil, parser.SkipObjectResolution)
			if err == nil {
				ast.Walk(adviceVisitor{t: t, files: files, constructors: constructors, isStatic: !strings.Contains(path, "internal/diagnose")}, file)
			}
			return err
		}))
	}
}

// destructiveConstructors returns the names of the functions in a file that build a destructive command.
func destructiveConstructors(t *testing.T, files *token.FileSet, path string) (names []string) {
	file, err := parser.ParseFile(files, path, nil, parser.SkipObjectResolution)
	require.NoError(t, err)
	for _, declaration := range file.Decls {
		function, isFunction := declaration.(*ast.FuncDecl)
		if !isFunction {
			continue
		}
		var words []string
		for node := range ast.Preorder(function) {
			if literal, isLiteral := node.(*ast.BasicLit); isLiteral {
				words = append(words, textOf(literal))
			}
		}
		if ruletest.IsDestructive(strings.Join(words, " ")) {
			names = append(names, function.Name.Name)
		}
	}
	return names
}

// adviceVisitor reports the destructive sentences and commands that bypass engine.Offer.
type adviceVisitor struct {
	t            *testing.T
	files        *token.FileSet
	constructors []string
	// isStatic is set within text that no fact about the cluster can change.
	isStatic bool
}

func (v adviceVisitor) Visit(node ast.Node) ast.Visitor {
	switch node := node.(type) {
	case *ast.CompositeLit:
		if name, isName := node.Type.(*ast.SelectorExpr); isName && name.Sel.Name == "Manual" {
			v.isStatic = true
		}
	case *ast.CallExpr:
		if name, isName := node.Fun.(*ast.SelectorExpr); isName && name.Sel.Name == "Offer" {
			for _, precondition := range node.Args[1:] {
				ast.Walk(v, precondition)
			}
			return nil
		}
		assert.False(v.t, v.buildsDestructiveCommand(node), "%s: pass this command to engine.Offer", v.files.Position(node.Pos()))
	case *ast.BasicLit, *ast.BinaryExpr:
		text := textOf(node.(ast.Expr))
		for _, sentence := range strings.SplitAfter(text, ". ") {
			isConditional := v.isStatic && strings.Contains(strings.ToLower(sentence), "only if")
			assert.False(v.t, ruletest.IsDestructive(sentence) && !isConditional, "%s: pass this to engine.Offer: %s", v.files.Position(node.Pos()), sentence)
		}
		if sum, isSum := node.(*ast.BinaryExpr); isSum && sum.Op == token.ADD {
			v.walkOperands(sum)
			return nil
		}
	}
	return v
}

// walkOperands visits the parts of a concatenation that textOf has left out.
func (v adviceVisitor) walkOperands(e ast.Expr) {
	if sum, isSum := e.(*ast.BinaryExpr); isSum && sum.Op == token.ADD {
		v.walkOperands(sum.X)
		v.walkOperands(sum.Y)
	} else if _, isLiteral := e.(*ast.BasicLit); !isLiteral {
		ast.Walk(v, e)
	}
}

func (v adviceVisitor) buildsDestructiveCommand(call *ast.CallExpr) bool {
	function, isSelector := call.Fun.(*ast.SelectorExpr)
	if !isSelector {
		return false
	}
	if function.Sel.Name == "SetConfig" && len(call.Args) > 0 {
		return regexp.MustCompile(`^(log\.)?(retention\.|cleanup\.policy|unclean\.)`).MatchString(textOf(call.Args[0]))
	}
	// Maps and slices have a Delete too, but theirs takes arguments.
	isOfCollection := function.Sel.Name == "Delete" && len(call.Args) > 0
	return slices.Contains(v.constructors, function.Sel.Name) && !isOfCollection
}

// textOf returns the value of a concatenation, with X for each part that is not a literal.
func textOf(e ast.Expr) string {
	switch e := e.(type) {
	case *ast.BasicLit:
		if text, err := strconv.Unquote(e.Value); err == nil {
			return text
		}
	case *ast.BinaryExpr:
		if e.Op == token.ADD {
			return textOf(e.X) + textOf(e.Y)
		}
	}
	return "X"
}

// TestRunbooksStatePreconditions requires "only if" in each paragraph of a runbook with a destructive step. An indented command belongs
// to the paragraph before it.
func TestRunbooksStatePreconditions(t *testing.T) {
	paths, err := filepath.Glob(repository + "/docs/runbooks/*.md")
	require.NoError(t, err)
	require.NotEmpty(t, paths)
	for _, path := range paths {
		content, err := os.ReadFile(path)
		require.NoError(t, err)
		text := strings.NewReplacer("\n\n    ", " ", "\n* ", "\n\n", "**", "", "`", "").Replace(string(content))
		for paragraph := range strings.SplitSeq(text, "\n\n") {
			paragraph = strings.Join(strings.Fields(paragraph), " ")
			assert.False(t, ruletest.IsDestructive(paragraph) && !strings.Contains(strings.ToLower(paragraph), "only if"), "%s: %s", path, paragraph)
		}
	}
}
