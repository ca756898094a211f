// Package secrets masks credentials in text that kraftside quotes. It recognizes a token by its format, and any other credential
// by its context, such as the name of its setting.
package secrets

import (
	"regexp"
	"strings"
	"sync"
)

// secretKey matches the name of a credential, and the quotation mark that may end the name. An exception's class is no such name.
const secretKey = `(?:passw(?:or)?d|passphrase|\bpwd|\bpass|_pass|secret|token|credentials?|authorization|\bauth|signature|\bsig|[?&]key|` +
	`(?:api|access|account|private|secret|shared)[ _.-]?key|user\.info|jaas\.config)[\w.-]*\\?["']?`

// secretSuffix matches the end of a name such as ENCRYPTION_KEY or signingKey. These words are too common to count in the middle of a
// name, as in key.deserializer, unless it is an environment variable.
const secretSuffix = `(?:\w[_.-](?:keys?|pwd?|auth|creds|salt|pepper)\d*|(?-i:[a-z0-9](?:Keys?|Pwd|Pass|Salt)|(?:\b|_)KEY(?:_[A-Z0-9_]+)?))\\?["']?`

// value matches a setting's value. A quotation mark in a password ends the string early, so the rest of the word belongs to it.
// JDBC and ODBC connection strings enclose a value in braces.
const value = `(?:\\".*?(?:\\"|$)|\{[^{}]*\}\S*|(?:b?"(?:\\.|[^"\\])*"?|b?'[^']*'?)[^\s,;)}\]]*|(?:bearer|basic) \S+|\S+)`

// inContext match credentials by what surrounds them. The first group of each is kept, and so is the second if there is one.
var inContext = lazily(
	// If a password contains a space or a quotation mark, Kafka's JaasConfig and the JDK's ConfigFile echo a part of it.
	`(Value not specified for key '|Invalid login module control flag ').*?(' in JAAS config|$)`,
	`(expected \[[^]]*], found \[).*?(]?$)`,
	// Kafka's ConfigException names the setting after its value.
	`(?i)(Invalid value ).*?( for configuration [\w.-]*(?:`+secretKey+`|`+secretSuffix+`)(?::|$))`,
	`(?i)(authorization\\?["']?\s*[=:,]\s*\[?b?\\?["']?(?:bearer|basic|digest|token|negotiate)\s+|\bbearer\s+)[^\s"',;]+`,
	`(\bBasic )[A-Za-z0-9+/]+[A-Z0-9][A-Za-z0-9+/]{6,}=*`,
	`(?i)(cookie\\?["']?\s*[=:]\s*).*`,
	`(?i)((?:`+secretKey+`|`+secretSuffix+`)(?:\s*(?:=>|[=:]|%3D)\s*|["'], b?))`+value,
	`(?i)(<[\w:]*`+secretKey+`>)[^<]*`,
	`(?i)(--[a-z-]*(?:password|secret|token|key)\s+|password\s+(?:is|was)\s+|\s(?:-u|--user) [^\s:]+:)\S+`,
	`(?i)((?:password|identified by)\s+)(?:"[^"]*"|'[^']*')`,
	`(://(?:[^/\s:@]*:)?|jdbc:oracle:\w+:\w+/)(?:[^\s/@]+|[^\s@]*@[^\s@]*)(@)`,
	`(://[^/\s:@]*:)\S+(@)`,
	`(\w+:)[^\s@/]+(@(?:tcp|unix)\()`,
	`(-----BEGIN [A-Z ]*KEY-----).*`,
	// Unlike the formats from gitleaks, these common prefixes also match a token that was truncated.
	`()\b(?:eyJ[\w-]{8,}\.[\w.-]+|(?:AKIA|ASIA)[A-Z0-9]{16}|(?:gh[pousr]_|xox[abprs]-|[sr]k_(?:live|test)_|sk-|glpat-|AIza)[\w-]{16,})`,
	// gitleaks lacks the formats of Confluent Cloud's API secrets and Stripe's webhook secrets.
	`()\b(?:cflt|whsec_)[A-Za-z0-9+/]{24,}=*`,
)

// lazily compiles patterns on first use, because most sidecars never mask anything.
func lazily(patterns ...string) func() []*regexp.Regexp {
	return sync.OnceValue(func() (all []*regexp.Regexp) {
		for _, pattern := range patterns {
			all = append(all, regexp.MustCompile(pattern))
		}
		return all
	})
}

// notSecretKey matches the end of a class or a source file whose name has a word such as token.
var notSecretKey = regexp.MustCompile(`(Exception|Error|_FAILED|\.(java|kt|scala|py|go|js|ts)):\s*$`)

// opaque matches a text that may be a key, whatever precedes it.
var opaque = regexp.MustCompile(`[A-Za-z0-9+/]{32,}={0,2}`)

const masked = "***"

// Mask replaces what looks like a credential. It cannot recognize a password that nothing marks as one.
func Mask(text string) string {
	text = maskTokens(text)
	for _, secret := range inContext() {
		var done strings.Builder
		for at := secret.FindStringSubmatchIndex(text); at != nil; at = secret.FindStringSubmatchIndex(text) {
			kept, end := text[:at[3]], at[1]
			if len(at) > 4 {
				end = at[4]
			}
			if done.WriteString(kept); notSecretKey.MatchString(kept) {
				end = at[3]
			} else {
				done.WriteString(masked)
			}
			text = text[end:]
		}
		text = done.String() + text
	}
	return opaque.ReplaceAllStringFunc(text, func(match string) string {
		// Paths and class names are as long, but have few digits. So does one in nine of Confluent Cloud's older API secrets.
		const confluentLength = 64
		digits := len(match) - len(strings.Map(dropDigit, match))
		if 10*digits >= len(match) || strings.HasSuffix(match, "=") || len(match) == confluentLength && digits > 0 {
			return masked
		}
		return match
	})
}

func dropDigit(r rune) rune {
	if '0' <= r && r <= '9' {
		return -1
	}
	return r
}
