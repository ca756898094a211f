package docs

import (
	"fmt"
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/require"
)

var (
	fencedCode   = regexp.MustCompile("(?ms)^\\s*```.*?^\\s*```")
	inlineCode   = regexp.MustCompile("`[^`\n]*`")
	markdownLink = regexp.MustCompile(`\]\(([^)\s]+)\)`)
	heading      = regexp.MustCompile(`(?m)^#+ (.*)$`)
	htmlAnchor   = regexp.MustCompile(`<a id="([^"]+)">`)
	// notInAnchor matches the parts of a heading that GitHub drops: HTML tags, link targets and punctuation.
	notInAnchor = regexp.MustCompile(`<[^>]*>|\]\([^)]*\)|[^\pL\pN _-]`)
	// mention matches a reference to the manual in a message, a comment or a URL.
	mention = regexp.MustCompile(`\bdocs/[\w/-]+\.md(#[\w-]+)?`)
)

// sourceTypes lists the extensions of the files, other than Markdown, that can mention the manual.
var sourceTypes = []string{".go", ".json", ".service", ".tpl", ".ts", ".tsx", ".txt", ".yaml", ".yml"}

// TestLinks checks relative links in Markdown, and mentions of the manual in source files and testdata/released.txt.
func TestLinks(t *testing.T) {
	require.Empty(t, brokenLinks(t, os.DirFS("../../..")))
}

func TestBrokenLinksAreFound(t *testing.T) {
	const manual = "docs/" // separate, so that TestLinks does not take these paths for mentions
	files := fstest.MapFS{
		manual + "a.md": {Data: []byte("# The `run` command\n## Same\n## Same\n<a id=\"old\"></a>\n```\n# code\n[x](y)\n```\n")},
		manual + "b.md": {Data: []byte("[1](a.md#the-run-command) [2](a.md#same-1) [3](a.md#old) [4](https://example.com)\n" +
			"[5](a.md#code) [6](c.md) [7](#same) `[8](z)`")},
		"main.go": {Data: []byte("// See " + manual + "a.md and " + manual + "gone.md.")},
	}
	require.Equal(t, []string{
		manual + "b.md: a.md#code: no such anchor",
		manual + "b.md: c.md: no such file",
		manual + "b.md: #same: no such anchor",
		"main.go: " + manual + "gone.md: no such file",
	}, brokenLinks(t, files))
}

// brokenLinks returns a description of each link in the tree whose file or anchor does not exist.
func brokenLinks(t *testing.T, tree fs.FS) (broken []string) {
	require.NoError(t, fs.WalkDir(tree, ".", func(file string, entry fs.DirEntry, err error) error {
		isMarkdown := strings.HasSuffix(file, ".md") || strings.HasSuffix(file, ".md.gotmpl")
		switch {
		case err != nil:
			return err
		case entry.IsDir() && slices.Contains([]string{".git", "bin", "node_modules"}, entry.Name()):
			return fs.SkipDir
		case !entry.Type().IsRegular() || !isMarkdown && !slices.Contains(sourceTypes, path.Ext(file)):
			return nil
		}
		text, err := fs.ReadFile(tree, file)
		if err != nil {
			return err
		}
		base, links := ".", mention.FindAllString(string(text), -1)
		if isMarkdown {
			base, links = path.Dir(file), relativeLinks(string(text))
		}
		for _, link := range links {
			target, anchor, _ := strings.Cut(link, "#")
			if target == "" {
				target = path.Base(file)
			}
			if problem := checkTarget(tree, path.Join(base, target), anchor); problem != "" {
				broken = append(broken, fmt.Sprintf("%s: %s: %s", file, link, problem))
			}
		}
		return nil
	}))
	return broken
}

func relativeLinks(page string) (links []string) {
	prose := inlineCode.ReplaceAllString(fencedCode.ReplaceAllString(page, ""), "")
	for _, m := range markdownLink.FindAllStringSubmatch(prose, -1) {
		if !strings.Contains(m[1], ":") {
			links = append(links, m[1])
		}
	}
	return links
}

// checkTarget returns what is wrong with a link to a file and an optional anchor, or "" if the link resolves.
func checkTarget(tree fs.FS, file, anchor string) string {
	if _, err := fs.Stat(tree, file); err != nil {
		return "no such file"
	}
	if anchor == "" {
		return ""
	}
	if page, err := fs.ReadFile(tree, file); err != nil || !slices.Contains(anchors(string(page)), anchor) {
		return "no such anchor"
	}
	return ""
}

// anchors returns a Markdown page's explicit anchors, and the anchors that GitHub derives from its headings.
func anchors(page string) (all []string) {
	page = fencedCode.ReplaceAllString(page, "")
	for _, m := range htmlAnchor.FindAllStringSubmatch(page, -1) {
		all = append(all, m[1])
	}
	seen := make(map[string]int)
	for _, m := range heading.FindAllStringSubmatch(page, -1) {
		name := strings.ReplaceAll(notInAnchor.ReplaceAllString(strings.ToLower(m[1]), ""), " ", "-")
		if seen[name]++; seen[name] > 1 {
			name = fmt.Sprintf("%s-%d", name, seen[name]-1)
		}
		all = append(all, name)
	}
	return all
}
