package manual

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/kraftside/kraftside/internal/text/display"
)

// searchTerms maps the keys of words that users search for to the manual's term.
var searchTerms = map[string]string{
	"gcp": "Google", "ccloud": "Confluent Cloud", "eventhub": "Event Hubs", "k8s": "Kubernetes", "eks": "Kubernetes",
	"gke": "Kubernetes", "aks": "Kubernetes", "ssl": "TLS", "auth": "authentication", "login": "authentication",
	"rbac": "permission", "otel": "OpenTelemetry", "zk": "ZooKeeper", "urp": "under-replicated", "dlq": "dead letter",
	"awsmsk": "MSK", "mskserverless": "MSK", "warpstream": "Kafka-compatible", "automq": "Kafka-compatible",
	"managed": "hosted", "instaclustr": "hosted", "heroku": "hosted", "digitalocean": "hosted", "cloudera": "hosted",
	"eventstreams": "hosted", "pagerduty": "Alertmanager", "opsgenie": "Alertmanager",
}

// questionWords lists the words of a question that say nothing about its subject.
var questionWords = strings.Fields("a an are can do does how i is my set the to up use what why with")

// referencePages lists the pages that mention many terms without explaining them.
var referencePages = []string{"commands", "configuration", "metrics"}

const (
	maxMatches = 5
	maxExcerpt = 150 // in bytes
)

// match is a topic that contains the words of a search.
type match struct {
	topic   topic
	score   float64
	excerpt string
}

// Search adds the topics that mention query to out, most relevant first, and reports whether there are any. It looks for the
// whole phrase, and otherwise for topics that have all of its words.
func (m Manual) Search(out *display.Text, query string) bool {
	phrase := cmp.Or(searchTerms[key(query)], query)
	found := search([]string{phrase})
	words := slices.DeleteFunc(strings.Fields(strings.TrimSuffix(phrase, "?")), func(word string) bool {
		return slices.Contains(questionWords, strings.ToLower(word))
	})
	if len(found) == 0 && len(words) > 0 && strings.Contains(phrase, " ") {
		found = search(words)
	}
	if len(found) == 0 {
		return false
	}
	out.Sentence("", fmt.Sprintf("Topics that mention %q:", phrase), 2)
	out.Printf("\n")
	var others []string
	for i, f := range found {
		name := m.argument(f.topic)
		switch {
		case i < maxMatches && f.topic.category == page:
			out.Printf("  %s\n", out.Bold(name))
		case i < maxMatches:
			out.Printf("  %s (%s)\n", out.Bold(name), f.topic.category.one)
		default:
			others = append(others, name)
			continue
		}
		out.Sentence("      ", f.excerpt, 6)
	}
	out.Printf("\n")
	if len(others) > 0 {
		out.Sentence("", "Also: "+strings.Join(others[:min(len(others), 2*maxMatches)], ", "), 2)
	}
	out.Printf("To read a topic: kraftside help %s\n", m.argument(found[0].topic))
	return true
}

// search returns the topics that contain every term, most relevant first.
func search(terms []string) (found []match) {
	var patterns []*regexp.Regexp
	for _, term := range terms {
		p := termPattern(cmp.Or(searchTerms[key(term)], term))
		if p == nil {
			return nil
		}
		patterns = append(patterns, p)
	}
	for _, t := range topics() {
		if t.category == page && t.name == finding.page { // each of its sections is a topic
			continue
		}
		if one, ok := t.match(patterns); ok {
			found = append(found, one)
		}
	}
	slices.SortStableFunc(found, func(a, b match) int { return cmp.Compare(b.score, a.score) })
	return found
}

// termPattern returns a pattern for a whole word or phrase, in the singular or the plural. It ignores what key ignores, so that
// kip1101 finds KIP-1101. It returns nil for a term that is too short or too long to search for.
func termPattern(term string) *regexp.Regexp {
	const minLength, maxLength = 2, 100
	letters := key(strings.ToValidUTF8(term, "?"))
	if len(letters) > len("tls") && !strings.HasSuffix(letters, "ss") {
		letters = strings.TrimSuffix(letters, "s")
	}
	if len(letters) < minLength || len(letters) > maxLength {
		return nil
	}
	var quoted []string
	for _, r := range letters {
		quoted = append(quoted, regexp.QuoteMeta(string(r)))
	}
	return regexp.MustCompile(`(?i)(?:^|[^\pL\d])` + strings.Join(quoted, `[ _-]?`) + `(?:s|es|ed|ing)?(?:$|[^\pL\d])`)
}

// match scores t, and reports whether it contains every pattern. A mention counts most in a heading, and least in a long page.
func (t topic) match(patterns []*regexp.Regexp) (match, bool) {
	const headingWeight, typicalLength, pageWeight = 5, 3000, 2
	result := match{topic: t}
	passages, headings := t.passages()
	body := strings.Join(passages, "\n")
	for _, p := range patterns {
		mentions := len(p.FindAllStringIndex(body, -1)) + headingWeight*len(p.FindAllStringIndex(headings, -1))
		if mentions == 0 {
			return result, false
		}
		result.score += float64(mentions) / float64(typicalLength+len(body))
	}
	if t.category == page && !slices.Contains(referencePages, t.name) {
		result.score *= pageWeight
	}
	result.excerpt = excerpt(append(passages, strings.Split(headings, "\n")[1:]...), patterns[0])
	return result, true
}

// passages returns the plain text of t's paragraphs, table rows and lines of code, in that order, and its name and headings.
func (t topic) passages() (all []string, headings string) {
	r := renderer{out: display.NewText(new(display.Output))}
	var rows, codeLines []string
	headings = t.name
	for _, b := range parse(t.markdown) {
		switch b.kind {
		case heading:
			headings += "\n" + r.inline(b.lines[0])
		case paragraph:
			all = append(all, r.inline(strings.Join(b.lines, " ")))
		case code:
			codeLines = append(codeLines, b.lines...)
		case table:
			_, body := b.table()
			for _, row := range body {
				rows = append(rows, r.inline(strings.Join(slices.DeleteFunc(row, isBlank), "; ")))
			}
		}
	}
	return slices.Concat(all, rows, codeLines), headings
}

// excerpt returns the text from the start of the first sentence that matches p, or else from the start of the topic.
func excerpt(passages []string, p *regexp.Regexp) string {
	if len(passages) == 0 {
		return ""
	}
	text := passages[max(0, slices.IndexFunc(passages, p.MatchString))]
	if at := p.FindStringIndex(text); at != nil {
		start := 0
		if end := strings.LastIndex(text[:at[0]+1], ". "); end >= 0 {
			start = end + len(". ")
		}
		if isFarIn := at[1]-start > maxExcerpt && at[0]-start > maxExcerpt/2; isFarIn {
			text = "... " + text[strings.LastIndex(text[:at[0]-maxExcerpt/3], " ")+1:]
		} else {
			text = text[start:]
		}
	}
	if len(text) <= maxExcerpt {
		return strings.TrimSpace(text)
	}
	if end := strings.LastIndex(text[:maxExcerpt], ". "); end >= 0 && p.MatchString(text[:end]) {
		return text[:end+1]
	}
	return text[:max(0, strings.LastIndex(text[:maxExcerpt], " "))] + " ..."
}

// KIPs returns the Kafka Improvement Proposals that the manual mentions, in numerical order.
func KIPs() (all []string) {
	kip := regexp.MustCompile(`KIP-\d+`)
	for _, t := range topics() {
		all = append(all, kip.FindAllString(t.markdown, -1)...)
	}
	slices.SortFunc(all, func(a, b string) int { return cmp.Or(len(a)-len(b), strings.Compare(a, b)) })
	return slices.Compact(all)
}
