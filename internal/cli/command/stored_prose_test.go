package command

import (
	"encoding/json"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestStoredProseExemption(t *testing.T) {
	const (
		cause  = `{"causes":[{"kind":"memberLeft","reason":"it may have timed out","evidence":[{"detail":"tombstone"},{"detail":"in rack-9"}]}]}`
		hash   = `{"metadataHash":{"reason":"behindCoordinator"}}`
		pause  = `{"pauses":[{"reason":"revoked"}]}`
		whatif = `{"groups":[{"why":["one thing","another thing"],"final":{"reason":null}}]}`
	)
	for _, c := range []struct{ name, response, old, new, differsAt string }{
		{"reworded", cause, "it may have timed out", "timeout", ""},
		{"reworded detail", cause, "in rack-9", "moved to rack-9", ""},
		{"merged sentences", whatif, `thing","another`, "and another", ""},
		{"emptied", cause, "it may have timed out", "", ".causes[0].reason"},
		{"blank", cause, "it may have timed out", " ", ".causes[0].reason"},
		{"null", cause, `"it may have timed out"`, "null", ".causes[0].reason"},
		{"missing", cause, `"reason":"it may have timed out",`, "", ".causes[0].reason"},
		{"string to list", cause, `"it may have timed out"`, `["timeout"]`, ".causes[0].reason"},
		{"emptied list", whatif, `"one thing","another thing"`, "", ".groups[0].why"},
		{"emptied sentence", whatif, "another thing", "", ".groups[0].why[1]"},
		{"text in place of null", whatif, "null", `"not known"`, ".groups[0].final.reason"},
		{"kind", cause, "memberLeft", "memberGone", ".causes[0].kind"},
		{"enumerated detail", cause, "tombstone", "the record is deleted", ".causes[0].evidence[0].detail"},
		{"enumerated hash reason", hash, "behindCoordinator", "behind the coordinator", ".metadataHash.reason"},
		{"enumerated pause reason", pause, "revoked", "released", ".pauses[0].reason"},
	} {
		t.Run(c.name, func(t *testing.T) {
			require.Contains(t, c.response, c.old)
			var was, is any
			require.NoError(t, json.Unmarshal([]byte(c.response), &was))
			require.NoError(t, json.Unmarshal([]byte(strings.Replace(c.response, c.old, c.new, 1)), &is))
			var paths []string
			for _, difference := range lost("", was, is) {
				path, _, _ := strings.Cut(difference, ":")
				paths = append(paths, path)
			}
			require.Equal(t, c.differsAt, strings.Join(paths, " "))
		})
	}
}

// TestStoredFreezesNoSentence checks that the wording of released responses is free to change, by rewording every
// sentence in them. It fails if a text field is not listed in stored_text_fields_test.go.
func TestStoredFreezesNoSentence(t *testing.T) {
	eachReleased(t, func(t *testing.T, commit string) {
		for _, was := range readAnswers(t, commit) {
			if was.Question == "image" || strings.HasPrefix(was.Question, "offsets ") {
				continue // Kafka's own data, which contains none of our text
			}
			require.Empty(t, lost("", was.Answer, reworded("", was.Answer)), was.Question)
		}
	})
}

// multiWordData matches the paths of identifiers and values that contain spaces, such as "broker 1" or an ACL.
var multiWordData = regexp.MustCompile(`\.(heldBackBy|framework\.name|changes\.(resource|before|after))$`)

// reworded returns a copy of a JSON value in which every sentence is replaced.
func reworded(path string, v any) any {
	switch v := v.(type) {
	case map[string]any:
		object := make(map[string]any)
		for name, value := range v {
			object[name] = reworded(path+"."+name, value)
		}
		return object
	case []any:
		list := make([]any, len(v))
		for i, item := range v {
			list[i] = reworded(path, item)
		}
		return list
	case string:
		if strings.Contains(v, " ") && !multiWordData.MatchString(path) {
			return "other words"
		}
	}
	return v
}
