package arch

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// TestRulesBite runs each rule on a file that violates it, and on a similar file that does not.
func TestRulesBite(t *testing.T) {
	const ours = `"` + module
	for name, c := range map[string]struct{ path, source, want string }{
		"same layer":           {"delta/a.go", `import _ ` + ours + `image"`, ""},
		"lower layer":          {"internal/serve/web/a.go", `import _ ` + ours + `store"`, ""},
		"higher layer":         {"image/a.go", `import _ ` + ours + `store"`, "the writer layer is above the replay layer"},
		"another subject":      {"internal/diagnose/group/a.go", `import _ ` + ours + `internal/diagnose/cluster"`, "about another subject"},
		"tests see more":       {"image/a_test.go", `import _ ` + ours + `store"`, ""},
		"test support":         {"internal/cli/a.go", `import _ ` + ours + `store/storetest"`, "it is for tests"},
		"test support in test": {"test/live/e2e/a.go", `import _ ` + ours + `test/harness/realkafka"`, ""},
		"unknown directory":    {"misc/a.go", ``, "misc: the directory is in no layer"},
		"unknown import":       {"internal/cli/a.go", `import _ ` + ours + `misc"`, "it is in no layer"},

		"otel in telemetry": {"telemetry/a.go", `import _ "go.opentelemetry.io/otel/sdk/metric"`, ""},
		"library for tests": {"internal/serve/web/a.go", `import _ "github.com/getkin/kin-openapi/openapi3"`, "only tests may"},
		"otel elsewhere":    {"internal/serve/web/a.go", `import _ "go.opentelemetry.io/otel/sdk/metric"`, "only telemetry and internal/cli/command may"},
		"pebble elsewhere":  {"groups/a.go", `import _ "github.com/cockroachdb/pebble/v2"`, "only store and store/storetest may"},
		"k8s elsewhere":     {"internal/app/sidecar/a.go", `import _ "k8s.io/client-go/rest"`, "only internal/cli/kubernetes and internal/app/demo/recordedpods may"},

		"log in a pure package":       {"groups/a.go", `import _ "log/slog"`, "the package is pure"},
		"files in a pure package":     {"image/a.go", `import _ "os"`, "the package is pure"},
		"log elsewhere":               {"internal/serve/web/a.go", `import _ "log/slog"`, ""},
		"goroutine in a pure package": {"delta/a.go", `func f() { go f() }`, "must not start a goroutine"},
		"goroutine elsewhere":         {"internal/serve/web/a.go", `func f() { go f() }`, ""},
		"clock in a pure package":     {"delta/a.go", `import "time"; var _ = time.Now()`, "must not call time.Now"},
		"clock under another name":    {"delta/a.go", `import t "time"; var f = t.Since`, "must not call time.Since"},
		"durations are no clock":      {"delta/a.go", `import "time"; var _ time.Duration = time.Second`, ""},
		"clock in a test":             {"delta/a_test.go", `import "time"; var _ = time.Now()`, ""},

		"builder in delta":      {"delta/a.go", `import ` + ours + `image"; var _ = image.NewBuilder`, ""},
		"builder elsewhere":     {"image/loader/a.go", `import ` + ours + `image"; var _ = image.NewBuilder`, "must not use image.NewBuilder: only delta may"},
		"builder of all topics": {"groups/a.go", `import ` + ours + `image"; type b *image.TopicsBuilder`, "must not use image.TopicsBuilder"},
		"builder of others":     {"groups/a.go", `import "strings"; type b strings.Builder`, ""},
	} {
		t.Run(name, func(t *testing.T) {
			s, err := parseSource(c.path, c.path, "package a; "+c.source)
			require.NoError(t, err)
			found := violations(s)
			if c.want == "" {
				require.Empty(t, found)
				return
			}
			require.Len(t, found, 1)
			require.Contains(t, found[0], c.want)
		})
	}
}
