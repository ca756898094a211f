package secrets

import (
	_ "embed"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
)

// gitleaks holds the token formats of the gitleaks secret scanner, and its license. Its entropy thresholds and allowlists are
// omitted, because masking too much does less harm than masking too little.
//
//go:embed gitleaks.tsv
var gitleaks string

// format is the format of one vendor's tokens.
type format struct {
	id string
	// keywords are in lower case. A text without any of them is not searched, so most patterns are never compiled.
	keywords []string
	// group is the capturing group that holds the token, or 0 for the whole match.
	group   int
	pattern func() *regexp.Regexp
}

var formats = sync.OnceValue(func() (all []format) {
	for line := range strings.Lines(gitleaks) {
		if strings.HasPrefix(line, "#") {
			continue
		}
		columns := strings.Split(strings.TrimRight(line, "\r\n"), "\t")
		group, _ := strconv.Atoi(columns[2]) // TestFormatsAreValid checks the file
		all = append(all, format{
			id: columns[0], keywords: strings.Split(columns[1], ","), group: group,
			pattern: sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(columns[3]) }),
		})
	}
	return all
})

// maskTokens replaces the tokens whose format is known.
func maskTokens(text string) string {
	lower := strings.ToLower(text)
	for _, f := range formats() {
		if !slices.ContainsFunc(f.keywords, func(keyword string) bool { return strings.Contains(lower, keyword) }) {
			continue
		}
		for _, at := range slices.Backward(f.pattern().FindAllStringSubmatchIndex(text, -1)) {
			if from, to := at[2*f.group], at[2*f.group+1]; from >= 0 {
				text = text[:from] + masked + text[to:]
			}
		}
	}
	return text
}
