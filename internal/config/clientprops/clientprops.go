// Package clientprops parses the configuration files of Kafka clients: the client.properties of Java's tools, including
// the JAAS line, and librdkafka's key=value files. No error contains a value, because any value may be a secret.
package clientprops

import (
	"errors"
	"slices"
	"strings"

	"github.com/magiconair/properties"
)

// librdkafkaKeys are the security properties that Java does not have.
var librdkafkaKeys = []string{
	"sasl.username", "sasl.password", "sasl.mechanisms", "sasl.oauthbearer.method", "ssl.ca.location", "ssl.ca.pem",
	"ssl.key.location", "ssl.key.pem", "sasl.kerberos.keytab", "sasl.kerberos.principal",
}

var errEscape = errors.New(`a backslash starts an invalid \uXXXX escape; write \\ for a literal backslash`)

// Parse returns the properties in text, which must have LF line endings. Values are trimmed, as Kafka trims them.
//
// Like Kafka's tools, Parse decodes text as ISO 8859-1, even if it is valid UTF-8, so that a non-ASCII password has the
// same effect in both. A file with librdkafka's property names has no escapes and is used byte for byte.
func Parse(text []byte) (map[string]string, error) {
	plain := parsePlain(string(text))
	if _, isJava := plain["sasl.jaas.config"]; !isJava &&
		slices.ContainsFunc(librdkafkaKeys, func(key string) bool { return plain[key] != "" }) {
		return plain, nil
	}
	loader := properties.Loader{Encoding: properties.ISO_8859_1, DisableExpansion: true}
	p, err := loader.LoadBytes(append(slices.Clip(text), '\n')) // Java ignores a backslash at the end of the file
	if err != nil {
		return nil, errEscape
	}
	all := p.Map()
	for key, value := range all {
		all[key] = strings.TrimFunc(value, isSpace)
	}
	return all, nil
}

func isSpace(r rune) bool { return r <= ' ' }

func parsePlain(text string) map[string]string {
	all := make(map[string]string)
	for line := range strings.Lines(text) {
		if line = strings.TrimSpace(line); line != "" && line[0] != '#' {
			key, value, _ := strings.Cut(line, "=")
			all[strings.TrimSpace(key)] = strings.TrimSpace(value)
		}
	}
	return all
}
