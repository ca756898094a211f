package kafkaclient

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"

	krbclient "github.com/jcmturner/gokrb5/v8/client"
	krbconfig "github.com/jcmturner/gokrb5/v8/config"
	"github.com/jcmturner/gokrb5/v8/credentials"
	"github.com/jcmturner/gokrb5/v8/iana/etypeID"
	"github.com/jcmturner/gokrb5/v8/keytab"
	"golang.org/x/crypto/cryptobyte"

	"github.com/kraftside/kraftside/internal/platform/textfile"
)

// kerberosFiles holds the settings in krb5.conf, and the content of the keytab or the ticket cache.
type kerberosFiles struct{ config, credentials string }

func (a *Access) kerberosConfigFile() string {
	first, _, _ := strings.Cut(os.Getenv("KRB5_CONFIG"), string(os.PathListSeparator))
	return cmp.Or(a.security.SASL.Kerberos.ConfigFile, first, "/etc/krb5.conf")
}

// kerberosCredentials returns the path of the keytab or the ticket cache, and the settings that select it.
func (a *Access) kerberosCredentials() (path string, settings []string) {
	s := &a.security.SASL.Kerberos
	switch {
	case s.KeytabFile != "":
		return s.KeytabFile, []string{"sasl.kerberos.keytab-file"}
	case s.TicketCache != "":
		return s.TicketCache, []string{"sasl.kerberos.ticket-cache"}
	}
	path = cmp.Or(os.Getenv("KRB5CCNAME"), fmt.Sprintf("/tmp/krb5cc_%d", os.Getuid()))
	return strings.TrimPrefix(path, "FILE:"), []string{"sasl.kerberos.keytab-file", "sasl.kerberos.ticket-cache"}
}

// cacheType matches the name of a ticket cache that is not a file, such as KEYRING:persistent:1000.
var cacheType = regexp.MustCompile(`^[A-Z]{3,}:`)

func (a *Access) readKerberosFiles() (kerberosFiles, error) {
	conf, err := readKerberosConfig(a.kerberosConfigFile())
	if err != nil {
		return kerberosFiles{}, a.fileError(err, "sasl.kerberos.config-file")
	}
	path, settings := a.kerberosCredentials()
	content, err := textfile.ReadBytes(path, maxFile)
	if err != nil && cacheType.MatchString(path) {
		err = fmt.Errorf("%s is not a file; create a ticket cache file with kinit -c FILE:PATH", path)
	}
	if err != nil {
		return kerberosFiles{}, a.fileError(err, settings...)
	}
	return kerberosFiles{conf, string(content)}, nil
}

// checkKerberosFiles returns an error if the Kerberos files are unusable. It does not contact the KDC.
func (a *Access) checkKerberosFiles() error {
	files, err := a.readKerberosFiles()
	if err == nil {
		_, err = a.newKerberosClient(files)
	}
	return err
}

// newKerberosClient returns a client that has not contacted the KDC yet.
func (a *Access) newKerberosClient(files kerberosFiles) (*krbclient.Client, error) {
	conf, err := parseKerberosConfig(files.config)
	if err != nil {
		return nil, a.fileError(inFile(a.kerberosConfigFile(), err), "sasl.kerberos.config-file")
	}
	s, create := &a.security.SASL.Kerberos, clientFromCache
	if s.KeytabFile != "" {
		create = clientFromKeytab
	}
	client, err := create([]byte(files.credentials), s.Principal, conf)
	if err != nil {
		path, settings := a.kerberosCredentials()
		return nil, a.fileError(inFile(path, err), settings...)
	}
	return client, nil
}

// clientFromKeytab returns a client for a principal in a keytab. The default is the keytab's first principal.
func clientFromKeytab(content []byte, principal string, conf *krbconfig.Config) (*krbclient.Client, error) {
	keys := keytab.New()
	if keys.Unmarshal(content) != nil || len(keys.Entries) == 0 { // gokrb5's error would contain the keys
		return nil, errors.New("the file is not a keytab, or is empty or corrupt")
	}
	principal = withRealm(cmp.Or(principal, keys.Entries[0].Principal.String()), conf)
	var types []int32
	for _, e := range keys.Entries {
		if e.Principal.String() == principal {
			types = append(types, e.Key.KeyType)
		}
	}
	if len(types) == 0 {
		return nil, fmt.Errorf("the keytab has no key for %q; its first principal is %q", principal,
			keys.Entries[0].Principal.String())
	}
	// As Java does, offer only the encryption types for which the keytab has a key.
	offered := &conf.LibDefaults.DefaultTktEnctypeIDs
	isSHA1 := func(t int32) bool {
		return t == etypeID.AES256_CTS_HMAC_SHA1_96 || t == etypeID.AES128_CTS_HMAC_SHA1_96
	}
	sha1 := slices.DeleteFunc(slices.Clone(*offered), func(t int32) bool { return !isSHA1(t) })
	if *offered = slices.DeleteFunc(*offered, func(t int32) bool { return !slices.Contains(types, t) }); len(*offered) == 0 {
		return nil, errors.New("the keytab has no key of a type in default_tkt_enctypes of krb5.conf")
	}
	// The offer also selects the session key, and by default MIT's KDC has no SHA-2 key for its own principal.
	if !slices.ContainsFunc(*offered, isSHA1) && !slices.Contains(*offered, etypeID.RC4_HMAC) {
		*offered = append(*offered, sha1...)
	}
	at := strings.LastIndex(principal, "@")
	// Active Directory does not support FAST negotiation, and gokrb5 does not use FAST anyway.
	return krbclient.NewWithKeytab(principal[:at], principal[at+1:], keys, conf, krbclient.DisablePAFXFAST(true)), nil
}

func withRealm(principal string, conf *krbconfig.Config) string {
	if strings.Contains(principal, "@") {
		return principal
	}
	return principal + "@" + conf.LibDefaults.DefaultRealm
}

// clientFromCache returns a client for the tickets in a ticket cache, which must belong to principal unless it is "".
func clientFromCache(content []byte, principal string, conf *krbconfig.Config) (*krbclient.Client, error) {
	cache := new(credentials.CCache)
	if !isTicketCache(content) || cache.Unmarshal(content) != nil {
		return nil, errors.New("the file is not a ticket cache, or is corrupt")
	}
	owner := cache.GetClientPrincipalName().PrincipalNameString() + "@" + cache.GetClientRealm()
	if principal != "" && withRealm(principal, conf) != owner {
		return nil, fmt.Errorf("the tickets belong to %q, not %q", owner, withRealm(principal, conf))
	}
	client, err := krbclient.NewFromCCache(cache, conf, krbclient.DisablePAFXFAST(true))
	if err != nil {
		return nil, errors.New("the ticket cache has no usable ticket-granting ticket; run kinit")
	}
	return client, nil
}

// isTicketCache reports whether content has the structure of a ticket cache of version 3 or 4. gokrb5 panics on a
// truncated file, which kinit can leave behind briefly, and allocates from unchecked counts.
func isTicketCache(content []byte) bool {
	s := cryptobyte.String(content)
	var version uint16
	var header cryptobyte.String
	if !s.ReadUint16(&version) || version != 0x503 && version != 0x504 {
		return false
	}
	keyType := 4 // version 3 repeats it
	if version == 0x504 {
		// The only defined header field is the KDC's time offset.
		const timeOffset = "\x00\x01\x00\x08"
		if keyType = 2; !s.ReadUint16LengthPrefixed(&header) ||
			!header.Empty() && (len(header) != 12 || string(header[:4]) != timeOffset) {
			return false
		}
	}
	data := func() bool {
		var n uint32
		return s.ReadUint32(&n) && s.Skip(int(n))
	}
	// list skips a count, then extra items that the count does not include, and then the counted items.
	list := func(extra, tagSize int) bool {
		var n uint32
		ok := s.ReadUint32(&n)
		for i := int64(0); ok && i < int64(n)+int64(extra); i++ {
			ok = s.Skip(tagSize) && data()
		}
		return ok
	}
	principal := func() bool { return s.Skip(4) && list(1, 0) } // the name type, the realm and the components
	const timesAndFlags = 4*4 + 1 + 4
	ok := principal()
	for ok && !s.Empty() {
		for _, field := range []func() bool{
			principal, principal, // the client and the server
			func() bool { return s.Skip(keyType) && data() && s.Skip(timesAndFlags) },
			func() bool { return list(0, 2) }, // addresses
			func() bool { return list(0, 2) }, // authorization data
			data, data,                        // the ticket and the second ticket
		} {
			ok = ok && field()
		}
	}
	return ok
}
