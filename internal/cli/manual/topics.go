// Package manual finds topics in the embedded manual, and prints them as terminal text.
package manual

import (
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/kraftside/kraftside/docs"
	"github.com/kraftside/kraftside/internal/text/display"
)

// category is a kind of topic.
type category struct {
	one, several string
	// page is the page that contains the topics. It is empty if each topic is a whole page.
	page string
}

var (
	page           = category{"page", "Pages", ""}
	finding        = category{"finding", "Findings", "findings"}
	rootCause      = category{"root cause", "Root causes", "root-causes"}
	rebalanceCause = category{"rebalance cause", "Rebalance causes and triggers", "causes"}
	runbook        = category{"runbook", "Alert runbooks", ""}
)

// topic is a page, or a part of a page, that can be requested by name. Topics of different categories may share a name.
type topic struct {
	category category
	name     string
	markdown string
}

// synonyms maps the terms that the output uses to the topics that explain them, where the two differ.
var synonyms = map[string]string{"stalled": "stuck", "poisonpill": "badrecord", "verdict": "concepts", "sizing": "cost"}

// key returns the form in which names are compared, so that "crash loop" finds crashLoop.
func key(name string) string { return withoutSeparators.Replace(strings.ToLower(name)) }

var withoutSeparators = strings.NewReplacer(" ", "", "-", "", "_", "")

var topics = sync.OnceValue(func() []topic {
	return slices.Concat(files(page, "*.md"), findingSections(), tableRows(rootCause, "cause"),
		tableRows(rebalanceCause, "kind"), files(runbook, "runbooks/*.md"))
})

func read(file string) string {
	content, _ := docs.Pages.ReadFile(file) // the tests check that no category is empty
	return strings.ReplaceAll(string(content), "\r\n", "\n")
}

func files(c category, pattern string) (all []topic) {
	names, _ := fs.Glob(docs.Pages, pattern) // the pattern is valid
	for _, file := range names {
		if file != "README.md" { // List replaces the table of contents
			all = append(all, topic{c, strings.TrimSuffix(path.Base(file), ".md"), read(file)})
		}
	}
	return all
}

// findingSections returns the sections of the findings page whose heading is a kind.
func findingSections() (all []topic) {
	heading := regexp.MustCompile(`^## ([a-z]\w*)\n`)
	for section := range strings.SplitSeq(read(finding.page+".md"), "\n#") {
		if m := heading.FindStringSubmatch(section); m != nil {
			all = append(all, topic{finding, m[1], section[len(m[0]):]})
		}
	}
	return all
}

// tableRows returns a topic for each row of the tables in c's page whose first column has the given header.
func tableRows(c category, firstHeader string) (all []topic) {
	for _, b := range parse(read(c.page + ".md")) {
		if b.kind != table || cells(b.lines[0])[0] != firstHeader {
			continue
		}
		header, rows := b.table()
		for _, row := range rows {
			var list strings.Builder
			for i := 1; i < min(len(row), len(header)); i++ {
				if !isBlank(row[i]) {
					list.WriteString("* **" + strings.ToUpper(header[i][:1]) + header[i][1:] + ":** " + row[i] + "\n")
				}
			}
			for name := range strings.SplitSeq(row[0], ",") {
				all = append(all, topic{c, strings.Trim(name, " `"), list.String()})
			}
		}
	}
	return all
}

// find returns the topics with the given name. A name that ends in .md selects a whole page or runbook.
func find(name string) (found []topic) {
	name, isFile := strings.CutSuffix(key(name), ".md")
	if isFile {
		name = path.Base(name)
	} else if synonym := synonyms[name]; synonym != "" {
		name = synonym
	}
	for _, t := range topics() {
		if key(t.name) == name && (!isFile || t.category.page == "") {
			found = append(found, t)
		}
	}
	return found
}

// Manual is the embedded manual, as seen from a command line.
type Manual struct {
	// IsCommand reports whether a name belongs to a command, whose help takes precedence over a page of that name.
	IsCommand func(name string) bool
}

// argument returns the argument of kraftside help that selects t.
func (m Manual) argument(t topic) string {
	if m.IsCommand(t.name) {
		return t.name + ".md"
	}
	return t.name
}

// Has reports whether a topic has the given name, ignoring case, spaces, hyphens and underscores.
func (m Manual) Has(name string) bool { return len(find(name)) > 0 }

// Names returns the names of all topics, sorted.
func (m Manual) Names() (names []string) {
	for _, t := range topics() {
		names = append(names, m.argument(t))
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// List adds the names of all topics to out, by category.
func (m Manual) List(out *display.Text) {
	for _, c := range []category{page, finding, rootCause, rebalanceCause, runbook} {
		var names []string
		for _, t := range topics() {
			if t.category == c {
				names = append(names, m.argument(t))
			}
		}
		slices.Sort(names)
		out.Printf("%s\n", out.Bold(c.several+":"))
		out.Sentence("  ", strings.Join(names, ", "), 2)
		out.Printf("\n")
	}
	out.Printf("To read a topic: kraftside help TOPIC\n")
}

// Print adds every topic with the given name to out, followed by the topics that they link to.
func (m Manual) Print(out *display.Text, name string) {
	r, found := renderer{out: out}, find(name)
	for i, t := range found {
		if i > 0 {
			out.Printf("\n")
		}
		if t.category.page != "" {
			out.Printf("%s (%s)\n\n", out.Bold(t.name), t.category.one)
		}
		r.render(t.markdown)
		r.links = append(r.links, t.category.page+".md")
	}
	var related []string
	for _, link := range r.links {
		if t, ok := linked(link); ok && !slices.Contains(found, t) && !slices.Contains(related, m.argument(t)) {
			related = append(related, m.argument(t))
		}
	}
	if len(related) > 0 {
		out.Printf("\n")
		out.Sentence("", "See also (kraftside help TOPIC): "+strings.Join(related, ", "), 2)
	}
}

// linked returns the topic that a relative link leads to.
func linked(link string) (topic, bool) {
	file, anchor, _ := strings.Cut(link, "#")
	if file == "" || path.Base(file) == finding.page+".md" {
		for _, t := range find(anchor) {
			if t.category == finding && strings.EqualFold(t.name, anchor) {
				return t, true
			}
		}
	}
	if found := find(file); len(found) > 0 {
		return found[0], true
	}
	return topic{}, false
}
