package secrets

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestFormatsAreValid(t *testing.T) {
	require.Greater(t, len(formats()), 200)
	for _, f := range formats() {
		assert.LessOrEqual(t, f.group, f.pattern().NumSubexp(), f.id)
		assert.NotContains(t, f.keywords, "", f.id)
	}
}

// The tokens are assembled here, so that secret scanners do not report this file.
func TestTokensAreMaskedWithoutAName(t *testing.T) {
	letters := func(n int) string { return strings.Repeat("abcdef", n)[:n] }
	for _, token := range []string{
		"github_pat_" + letters(82), "npm_" + letters(36), "hf_" + letters(34), "hvs." + letters(95), "dapi" + letters(32),
		"SG." + letters(22) + "." + letters(43), "shpat_" + letters(32), "dop_v1_" + letters(64), "glsa_" + letters(32) + "_" + letters(8),
		"pypi-AgEIcHlwaS5vcmc" + letters(60), "xapp-1-A0-12-" + letters(30), "sha256~" + letters(43), "abc8Q~" + letters(34),
		"cflt" + letters(60), letters(63) + "7", "whsec_" + letters(32),
		"https://hooks.slack.com/services/T" + letters(10) + "/B" + letters(10) + "/" + letters(24),
	} {
		for _, after := range []string{"", " was rejected", ", retrying", ")"} {
			got := Mask("the call with " + token + after)
			assert.NotContains(t, got, "abcdef", token)
			assert.Contains(t, got, "the call with")
		}
	}
}

func TestCredentialsAreMaskedByContext(t *testing.T) {
	for text, want := range map[string]string{
		"bad settings ENCRYPTION_KEY=hunter2 MODE=1":                "bad settings ENCRYPTION_KEY=*** MODE=1",
		"KEY=hunter2 SIGNING_KEY_V2=hunter2 DB_PWD=hunter2":         "KEY=*** SIGNING_KEY_V2=*** DB_PWD=***",
		"{'master_key': b'hunter2 hunter2', 'mode': 1}":             "{'master_key': ***, 'mode': 1}",
		`{"signingKey":"hunter2","mode":1}`:                         `{"signingKey":***,"mode":1}`,
		"ssl.keystore.key = hunter2":                                "ssl.keystore.key = ***",
		`password="hun"ter2";`:                                      "password=***;",
		"Value not specified for key 'hun'ter2' in JAAS config":     "Value not specified for key '***' in JAAS config",
		"Value not specified for key 'hunt":                         "Value not specified for key '***",
		"Invalid login module control flag 'hunter' in JAAS config": "Invalid login module control flag '***' in JAAS config",
		"jdbc:sqlserver://db;password={hun ter;2} failed":           "jdbc:sqlserver://db;password=*** failed",
		"Invalid value hun ter2 for configuration db.password":      "Invalid value *** for configuration db.password",
		"Invalid value hunter2 for configuration ssl.keystore.key":  "Invalid value *** for configuration ssl.keystore.key",
		"ALTER USER app IDENTIFIED BY 'hunter2'":                    "ALTER USER app IDENTIFIED BY ***",
		"Line 4: expected [option key], found [hunter2]":            "Line 4: expected [option key], found [***]",
	} {
		assert.Equal(t, want, Mask(text))
	}
}

func TestOrdinaryErrorsAreKept(t *testing.T) {
	for _, text := range []string{
		"KeyError: 'ENCRYPTION_KEY'", "key.deserializer = StringDeserializer", "duplicate key value violates unique constraint: orders_pkey",
		"Basic Authentication failed", "Invalid value Avro for configuration key.converter: Class Avro could not be found.",
		"DuplicateKeyException: order 7 exists", "Error deserializing key/value for partition orders-1 at offset 90",
		"[Consumer clientId=consumer-billing-1, groupId=billing] Member consumer-billing-1-6f1c2a9e-0d4b-4c55-9a31-52f0c7d1e8ab left",
	} {
		assert.Equal(t, text, Mask(text))
	}
}
