package record

import (
	"strings"

	"github.com/kraftside/kraftside/internal/protocol/wire"
)

// secretWords are the substrings that mark a config name as sensitive. Kafka relies on the PASSWORD config type, but
// the types of a plugin's configs are not visible externally, so a matching name is enough to redact the value.
var secretWords = []string{
	"password", "passphrase", "secret", "credential", "token", "jaas", "keystore.key", "private.key", "access.key", "api.key",
	"certificate.chain", "truststore.certificates",
}

// SensitiveConfig reports whether a config's value should be redacted, based on its name.
func SensitiveConfig(name string) bool {
	name = strings.ToLower(name)
	for _, word := range secretWords {
		if strings.Contains(name, word) {
			return true
		}
	}
	return false
}

// AppendJSONRedacted is like Message.AppendJSON with wire.HideSecrets, but also redacts the values of sensitive
// configs.
func AppendJSONRedacted(b []byte, m Message, version int16) []byte {
	c, ok := m.(*ConfigRecord)
	if !ok || c.Value == nil || !SensitiveConfig(c.Name) {
		return m.AppendJSON(b, version, wire.HideSecrets)
	}
	hidden, redacted := *c, wire.Redacted
	hidden.Value = &redacted
	return hidden.AppendJSON(b, version, wire.HideSecrets)
}
