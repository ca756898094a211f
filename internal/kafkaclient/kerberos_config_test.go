package kafkaclient

import (
	"path/filepath"
	"testing"

	krbconfig "github.com/jcmturner/gokrb5/v8/config"
	"github.com/stretchr/testify/require"
)

func loadKerberosConfig(t *testing.T, f files, text string) *krbconfig.Config {
	flat, err := readKerberosConfig(f.write("krb5.conf", []byte(text)))
	require.NoError(t, err)
	conf, err := parseKerberosConfig(flat)
	require.NoError(t, err)
	return conf
}

// FreeIPA, SSSD and realmd write the realm's settings to included files.
func TestKerberosConfigIncludes(t *testing.T) {
	f := newFiles(t)
	dir := filepath.Dir(f.write("realm_a", []byte("[libdefaults]\ndefault_realm = A\n[realms]\nA = {\nkdc = first\n}\n")))
	f.write("realm_a.bak", []byte("[realms]\nA = {\nkdc = backup\n}\n"))
	f.write("broken", []byte("[realms]\n}\n"))
	conf := loadKerberosConfig(t, f, "includedir "+dir+"\ninclude "+dir+"/absent\n"+`
[libdefaults]
  default_realm = B
  forwardable = on
  preferred_preauth_types = 17, 16
  B = {
    udp_preference_limit = 1
  }
[realms]
  A = {
    auth_to_local_names = {
      kdc = a-user
    }
    kdc = tcp/second:89 # a comment
    kdc = [::1]
  }
  B =
  {
    kdc = third
  }
[domain_realm]
  b.test = B
`)
	require.Equal(t, "A", conf.LibDefaults.DefaultRealm, "the first value applies")
	require.True(t, conf.LibDefaults.Forwardable)
	require.True(t, conf.LibDefaults.DNSLookupKDC)
	require.NotEqual(t, 1, conf.LibDefaults.UDPPreferenceLimit)
	require.Equal(t, []krbconfig.Realm{
		{Realm: "A", KDC: []string{"first:88", "second:89", "[::1]:88"}}, {Realm: "B", KDC: []string{"third:88"}},
	}, conf.Realms)
	require.Equal(t, "B", conf.ResolveRealm("kafka-1.b.test"), "a domain needs no leading dot")
}

func TestKerberosEncryptionTypes(t *testing.T) {
	for list, want := range map[string][]int32{
		"":                               {18, 17, 20, 19, 23},
		"aes256-cts, aes128-cts":         {18, 17},
		"AES256-CTS-HMAC-SHA384-192,rc4": {20, 23},
		"rc4-hmac aes128-cts":            {17, 23},
		"DEFAULT -rc4 -aes128-sha2":      {18, 17, 20},
		"camellia +aes":                  {18, 17, 20, 19},
	} {
		text := "[libdefaults]\n"
		if list != "" {
			text += "default_tkt_enctypes = " + list + "\ndefault_tgs_enctypes = " + list
		}
		conf := loadKerberosConfig(t, newFiles(t), text)
		require.Equal(t, want, conf.LibDefaults.DefaultTktEnctypeIDs, list)
		require.Equal(t, want, conf.LibDefaults.DefaultTGSEnctypeIDs, list)
	}
}
