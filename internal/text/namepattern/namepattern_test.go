package namepattern

import (
	"regexp"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

const uuids = "0b7e3c1a-55aa-4f10-9d3e-0123456789ab 9F1C2D3E-0000-4abc-8def-ba9876543210"

var patterns = map[string]string{
	"tmp-" + strings.Replace(uuids, " ", " tmp-", 1) + " orders": "tmp-<uuid>",
	uuids:                                   "<uuid>",
	"app-v2.reply.17 app-v2.reply.18":       "app-v2.reply.<number>",
	"load1 load2 load30":                    "load<number>",
	"ci_x7f2q_in ci_81bc0_in ci_abcde_in":   "ci_*_in",
	"17-replies 18-replies":                 "<number>-replies",
	"cdc.shop.a cdc.shop.b_c cdc.shop.d-e":  "cdc.shop.*",
	"orders-eu payments-us clicks-asia":     "",
	"tmp-1 tmp-2 orders payments.refund ab": "",
	"orders":                                "",
	"":                                      "",
}

func TestOf(t *testing.T) {
	for names, want := range patterns {
		assert.Equal(t, want, Of(strings.Fields(names)), names)
	}
}

// A pattern matches more than half of the names.
func FuzzOf(f *testing.F) {
	for names := range patterns {
		f.Add(names)
	}
	wildcards := strings.NewReplacer("<uuid>", "[[:xdigit:]-]{36}", "<number>", `\d+`, `\*`, ".*")
	f.Fuzz(func(t *testing.T, text string) {
		names := strings.Split(text, " ")
		pattern := Of(names)
		if pattern == "" || len(names) > maxNames || !utf8.ValidString(text) || strings.ContainsAny(text, `<\`) {
			return
		}
		expression, matches := regexp.MustCompile("(?s)^"+wildcards.Replace(regexp.QuoteMeta(pattern))+"$"), 0
		for _, name := range names {
			if expression.MatchString(name) {
				matches++
			}
		}
		require.Greater(t, matches, len(names)/2, pattern)
	})
}
