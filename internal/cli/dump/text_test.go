package dump

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestFields(t *testing.T) {
	for json, want := range map[string]string{
		`{}`:                                         ``,
		`{"a":1,"b":"x","c":null,"d":true}`:          `a=1 b=x d=true`,
		`{"a":null,"b":1}`:                           `b=1`,
		`{"a":[],"b":[1,-2],"c":{},"d":["x"]}`:       `a=[] b=[1,-2] c={} d=[x]`,
		`{"a":[{"b":"c","n":null},{"b":"d e"}]}`:     `a=[{b=c},{b="d e"}]`,
		`{"a":"","b":"1,2","c":"q\"q","d":"\u001B"}`: `a="" b="1,2" c="q\"q" d="\u001B"`,
		`{"a":"k=v","b":"\\","c":"ü中","d":1.5E10}`:   `a="k=v" b="\\" c=ü中 d=1.5E10`,
	} {
		f := fields{src: []byte(json)}
		require.Equal(t, want, string(f.text()), json)
	}
	f := fields{src: []byte(`{"a":null,"b":{"c":null}}`), nulls: true}
	require.Equal(t, `a=null b={c=null}`, string(f.text()))
	for _, broken := range []string{``, `{`, `{"`, `{"a`, `{"a":`, `{"a":[`, `{"a":[1`, `{"a":"\`, `x`} {
		require.NotPanics(t, func() { (&fields{src: []byte(broken)}).text() }, broken)
	}
}
