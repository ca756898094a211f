package humanize

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestJSONProblem(t *testing.T) {
	for input, want := range map[string]string{
		`{}`:                          "expected a list",
		`["x"]`:                       "expected a list",
		`[{"broker":"x"}]`:            "field broker has an unexpected value",
		`[{"topics":[{},{"id":[]}]}]`: "field topics.id has an unexpected value",
		`nothing`:                     "expected JSON",
	} {
		var list []struct {
			Broker int `json:"broker"`
			Topics []struct {
				ID string `json:"id"`
			} `json:"topics"`
		}
		assert.Equal(t, want, JSONProblem(json.Unmarshal([]byte(input), &list), "a list"), input)
	}
}
