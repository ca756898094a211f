package convert

import (
	"encoding/json"
	"reflect"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/facts/podfacts"
	"github.com/kraftside/kraftside/web/api"
)

// setEveryField gives each field a value that is valid in the facts of one pod.
func setEveryField(v reflect.Value) {
	switch v.Kind() {
	case reflect.Struct:
		for _, field := range v.Fields() {
			setEveryField(field)
		}
	case reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		setEveryField(v.Index(0))
	case reflect.Bool:
		v.SetBool(true)
	case reflect.String:
		v.SetString(string(podfacts.Crashed))
	default:
		v.SetInt(1)
	}
}

func TestPodFactsSurviveARequest(t *testing.T) {
	var sent podfacts.Facts
	setEveryField(reflect.ValueOf(&sent).Elem())
	body, err := json.Marshal(api.GroupEvidence{Pods: PodFacts(&sent)})
	require.NoError(t, err)
	var received api.GroupEvidence
	require.NoError(t, json.Unmarshal(body, &received))
	assert.Equal(t, &sent, podFactsAbout(received.Pods, sent.Group))
}

func TestInvalidPodFactsAreIgnored(t *testing.T) {
	for name, body := range map[string]string{
		"a member of an absent pod": `{"pods":[{}],"members":[{"pod":2}]}`,
		"an exit of an absent pod":  `{"members":[{"exit":{"pod":-1}}]}`,
		"an unknown trouble":        `{"pods":[{"trouble":{"cause":"cosmicRay"}}]}`,
		"a conclusion as a trouble": `{"pods":[{"trouble":{"cause":"hung"}}]}`,
		"an unknown exit":           `{"members":[{"exit":{"cause":"cosmicRay"}}]}`,
		"too many pods":             `{"pods":[{}` + strings.Repeat(",{}", podfacts.MaxPods) + `]}`,
		"too many members":          `{"members":[{}` + strings.Repeat(",{}", podfacts.MaxMembers) + `]}`,
		"too many rollouts":         `{"rollouts":[{}` + strings.Repeat(",{}", podfacts.MaxRollouts) + `]}`,
	} {
		var in api.PodFacts
		require.NoError(t, json.Unmarshal([]byte(body), &in), name)
		assert.Nil(t, podFactsAbout(&in, "g"), name)
	}
	var in api.PodFacts
	require.Error(t, json.Unmarshal([]byte(`{"pods":[{}`+strings.Repeat(",{}", 1<<20)+`]}`), &in))
	assert.Empty(t, in.Pods)
}
