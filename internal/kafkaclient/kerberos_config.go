package kafkaclient

import (
	"errors"
	"fmt"
	"maps"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	krbconfig "github.com/jcmturner/gokrb5/v8/config"
	"github.com/jcmturner/gokrb5/v8/iana/etypeID"
)

// gokrb5 parses only a subset of the krb5.conf syntax that MIT Kerberos and Java accept. It has no includes, does not
// merge sections, and fails on nested blocks. This file therefore rewrites krb5.conf in that subset.

// krb5Profile holds the relations of krb5.conf and the files that it includes.
type krb5Profile struct {
	// values holds each relation's values in the order of their appearance. The key is the section, any enclosing
	// blocks and the name, joined with spaces.
	values map[string][]string
	seen   map[string]bool // the files that have been read
}

var errMalformedProfile = errors.New("the file is malformed")

// readKerberosConfig returns the settings in a krb5.conf file, as input for parseKerberosConfig.
func readKerberosConfig(path string) (string, error) {
	p := krb5Profile{map[string][]string{}, map[string]bool{}}
	if err := p.read(path); err != nil {
		return "", err
	}
	return p.String(), nil
}

func (p *krb5Profile) read(path string) error {
	if p.seen[path] {
		return nil
	}
	p.seen[path] = true
	text, err := readFile(path)
	if err != nil {
		return err
	}
	var scope []string // the section and the open blocks
	var name string    // the name in the last relation
	for line := range strings.Lines(string(text)) {
		if m := includeDirective.FindStringSubmatch(line); m != nil {
			p.include(m[2], m[1] != "")
			continue
		}
		line = strings.TrimSpace(line[:strings.IndexAny(line+"#", "#;")])
		key, value, isRelation := strings.Cut(line, "=")
		if value = strings.TrimSpace(value); isRelation {
			name = strings.TrimSpace(key)
		}
		switch {
		case strings.HasPrefix(line, "["):
			scope = []string{strings.Trim(line, "[]* ")}
		case len(scope) == 0 || !slices.Contains([]string{"libdefaults", "realms", "domain_realm"}, scope[0]):
		case value == "{" || line == "{":
			scope = append(scope, name)
		case strings.HasPrefix(value, "{"), strings.HasPrefix(line, "}") && len(scope) == 1:
			return inFile(path, errMalformedProfile)
		case strings.HasPrefix(line, "}"):
			scope = scope[:len(scope)-1]
		case value != "":
			key = strings.Join(scope, " ") + " " + strings.ToLower(name)
			p.values[key] = append(p.values[key], strings.Trim(value, `"`))
		}
	}
	return nil
}

var (
	includeDirective = regexp.MustCompile(`^\s*include(dir)?[ \t]+(.*\S)`)
	// includedName matches the files that includedir reads.
	includedName = regexp.MustCompile(`^([\w-]+|[^.].*\.conf)$`)
)

// include reads an included file or directory. It skips unusable files, because a krb5.conf that is mounted into a
// container often includes files that are not.
func (p *krb5Profile) include(path string, isDir bool) {
	if !isDir {
		_ = p.read(path)
		return
	}
	entries, _ := os.ReadDir(path)
	for _, e := range entries {
		if includedName.MatchString(e.Name()) {
			_ = p.read(filepath.Join(path, e.Name()))
		}
	}
}

// usedDefaults lists the relations in [libdefaults] that affect a client.
var usedDefaults = []string{
	"canonicalize", "clockskew", "default_realm", "default_tgs_enctypes", "default_tkt_enctypes",
	"dns_canonicalize_hostname", "dns_lookup_kdc", "extra_addresses", "forwardable", "kdc_default_options",
	"noaddresses", "proxiable", "renew_lifetime", "ticket_lifetime", "udp_preference_limit",
}

// booleans maps the boolean values that gokrb5 does not know. RHEL sets dns_canonicalize_hostname to fallback.
var booleans = map[string]string{"on": "true", "off": "false", "nil": "false", "fallback": "true"}

// String returns the profile in the syntax that gokrb5 supports. Except for kdc, a relation's first value applies.
func (p *krb5Profile) String() string {
	// gokrb5 uses the last value, so these defaults of MIT Kerberos and Java come first.
	var defaults strings.Builder
	defaults.WriteString("dns_lookup_kdc = true\ndefault_tgs_enctypes = DEFAULT\ndefault_tkt_enctypes = DEFAULT\n")
	var realms, domains strings.Builder
	for _, key := range slices.Sorted(maps.Keys(p.values)) {
		first := p.values[key][0]
		switch path := strings.Split(key, " "); {
		case len(path) == 2 && path[0] == "libdefaults" && slices.Contains(usedDefaults, path[1]):
			if b, ok := booleans[strings.ToLower(first)]; ok && path[1] != "default_realm" {
				first = b
			}
			defaults.WriteString(path[1] + " = " + first + "\n")
		case len(path) == 3 && path[0] == "realms" && path[2] == "kdc":
			fmt.Fprintf(&realms, "%s = {\n", path[1])
			for _, kdc := range p.values[key] {
				fmt.Fprintf(&realms, "kdc = %s\n", kdcAddress(kdc))
			}
			realms.WriteString("}\n")
		case len(path) == 2 && path[0] == "domain_realm":
			fmt.Fprintf(&domains, "%s = %s\n", path[1], first)
			// A name without a leading dot also covers its subdomains.
			if !strings.HasPrefix(path[1], ".") && p.values["domain_realm ."+path[1]] == nil {
				fmt.Fprintf(&domains, ".%s = %s\n", path[1], first)
			}
		}
	}
	return "[libdefaults]\n" + defaults.String() + "[realms]\n" + realms.String() + "[domain_realm]\n" + domains.String()
}

// kdcAddress removes a transport prefix from a kdc value, and adds the default port to an IPv6 address.
func kdcAddress(kdc string) string {
	kdc = strings.TrimPrefix(strings.TrimPrefix(kdc, "tcp/"), "udp/")
	if strings.HasSuffix(kdc, "]") {
		return net.JoinHostPort(strings.Trim(kdc, "[]"), "88")
	}
	return kdc
}

// parseKerberosConfig parses the result of readKerberosConfig.
func parseKerberosConfig(text string) (conf *krbconfig.Config, err error) {
	defer func() {
		if recover() != nil { // gokrb5 panics on some misplaced braces
			conf, err = nil, errMalformedProfile
		}
	}()
	conf, err = krbconfig.NewFromString(text)
	if _, onlyKerberos4 := errors.AsType[krbconfig.UnsupportedDirective](err); err != nil && !onlyKerberos4 {
		return nil, err
	}
	d := &conf.LibDefaults
	d.DefaultTktEnctypeIDs = encryptionTypes(d.DefaultTktEnctypes)
	d.DefaultTGSEnctypeIDs = encryptionTypes(d.DefaultTGSEnctypes)
	return conf, nil
}

// encryptionFamilies lists the names that stand for several encryption types, or that gokrb5 does not know.
var encryptionFamilies = map[string][]string{
	"default":  {"aes256-sha1", "aes128-sha1", "aes256-sha2", "aes128-sha2", "rc4-hmac"},
	"aes":      {"aes256-sha1", "aes128-sha1", "aes256-sha2", "aes128-sha2"},
	"aes-sha1": {"aes256-sha1", "aes128-sha1"},
	"aes-sha2": {"aes256-sha2", "aes128-sha2"},
	"rc4":      {"rc4-hmac"},
}

// encryptionTypes resolves the words of an enctypes relation. Commas also separate names, and a minus sign removes a
// type. RC4 comes last, because the GSSAPI exchange does not support RC4 session keys.
func encryptionTypes(words []string) (ids []int32) {
	for word := range strings.SplitSeq(strings.ToLower(strings.Join(words, ",")), ",") {
		name := strings.TrimLeft(word, "+-")
		names, isFamily := encryptionFamilies[name]
		if !isFamily {
			names = []string{name}
		}
		for _, name := range names {
			switch id := etypeID.EtypeSupported(name); {
			case strings.HasPrefix(word, "-"):
				ids = slices.DeleteFunc(ids, func(have int32) bool { return have == id })
			case id != 0 && !slices.Contains(ids, id):
				ids = append(ids, id)
			}
		}
	}
	if at := slices.Index(ids, etypeID.RC4_HMAC); at >= 0 {
		ids = append(slices.Delete(ids, at, at+1), etypeID.RC4_HMAC)
	}
	return ids
}
