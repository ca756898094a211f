package surface

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestProseIsNotAPromise(t *testing.T) {
	const released = `{"causes":[{"reason":"timeout","evidence":[{"detail":"tombstone"}]}],"metadataHash":{"reason":"noMembers"}}`
	promises := func(response string) Promises {
		p := make(Promises)
		p.AddJSON(t, "GET /", nil, []byte(response))
		return p
	}
	for _, c := range []struct {
		old, new string
		broken   []string
	}{
		{"timeout", "the member may have timed out", nil},
		{"timeout", "", []string{"GET / .causes[].reason: seen with text"}},
		{`"reason":"timeout",`, "", []string{"GET / .causes[].reason"}},
		{"noMembers", "empty", []string{`GET / .metadataHash.reason: seen as "noMembers"`}},
		{"tombstone", "deleted", []string{`GET / .causes[].evidence[].detail: seen as "tombstone"`}},
	} {
		var broken []string
		for _, b := range promises(strings.Replace(released, c.old, c.new, 1)).breaks(promises(released)) {
			broken = append(broken, b.What)
		}
		assert.Equal(t, c.broken, broken, "%s replaced by %q", c.old, c.new)
	}
}
