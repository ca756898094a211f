package kafkaclient

import (
	"context"
	"fmt"
	"net"
	"sync/atomic"
	"testing"
	"time"

	krbconfig "github.com/jcmturner/gokrb5/v8/config"
	"github.com/jcmturner/gokrb5/v8/iana/errorcode"
	"github.com/jcmturner/gokrb5/v8/iana/etypeID"
	"github.com/jcmturner/gokrb5/v8/iana/nametype"
	"github.com/jcmturner/gokrb5/v8/keytab"
	"github.com/jcmturner/gokrb5/v8/messages"
	"github.com/jcmturner/gokrb5/v8/types"
	"github.com/stretchr/testify/require"
	"golang.org/x/crypto/cryptobyte"

	"github.com/kraftside/kraftside/internal/config"
)

// TestKerberos in test/live/e2e covers successful authentication, with a real KDC and broker.

const exampleRealm = "EXAMPLE.TEST"

func krb5Conf(kdc string) []byte {
	return fmt.Appendf(nil, "includedir testdata/absent/\n[libdefaults]\n default_realm = %[1]s\n dns_lookup_kdc = false\n"+
		" dns_canonicalize_hostname = fallback\n udp_preference_limit = 1\n[realms]\n %[1]s = {\n  kdc = %s\n }\n", exampleRealm, kdc)
}

func exampleKeytab(t testing.TB, password string) []byte {
	keys := keytab.New()
	require.NoError(t, keys.AddEntry("u/host", exampleRealm, password, time.Unix(1, 0), 1, etypeID.AES128_CTS_HMAC_SHA1_96))
	content, err := keys.Marshal()
	require.NoError(t, err)
	return content
}

// exampleCache returns a ticket cache of version 3 (Java's) or 4 (MIT's) with an expired ticket-granting ticket.
func exampleCache(t testing.TB, version uint16) []byte {
	service := types.NewPrincipalName(nametype.KRB_NT_SRV_INST, "krbtgt/"+exampleRealm)
	ticket, err := (&messages.Ticket{TktVNO: 5, Realm: exampleRealm, SName: service, EncPart: types.EncryptedData{Cipher: []byte{1}}}).Marshal()
	require.NoError(t, err)
	var b cryptobyte.Builder
	data := func(items ...string) {
		for _, item := range items {
			b.AddUint32(uint32(len(item)))
			b.AddBytes([]byte(item))
		}
	}
	principal := func(components ...string) {
		b.AddUint32(1)
		b.AddUint32(uint32(len(components)))
		data(append([]string{exampleRealm}, components...)...)
	}
	b.AddUint16(0x500 + version)
	if version == 4 {
		b.AddBytes([]byte{1: 12, 3: 1, 5: 8, 13: 0})
	}
	principal("u")
	principal("u")
	principal(service.NameString...)
	for range 5 - version {
		b.AddUint16(uint16(etypeID.AES128_CTS_HMAC_SHA1_96))
	}
	data("0123456789abcdef")
	b.AddBytes(make([]byte, 4*4+1+4+4+4)) // times, flags, and no addresses or authorization data
	data(string(ticket), "")
	return b.BytesOrPanic()
}

func kerberosAccess(s config.Kerberos) *Access {
	return New("kafka", config.Security{TLS: config.TLS{Enabled: config.Off}, SASL: config.SASL{Mechanism: config.GSSAPI, Kerberos: s}}, "v1")
}

func TestKerberosFiles(t *testing.T) {
	f, content := newFiles(t), exampleKeytab(t, "secret")
	keys, cache := f.write("keytab", content), f.write("cache", exampleCache(t, 4))
	t.Setenv("KRB5_CONFIG", f.write("krb5.conf", krb5Conf("127.0.0.1")))
	t.Setenv("KRB5CCNAME", "FILE:"+cache)
	for _, c := range []struct {
		settings config.Kerberos
		want     string // the end of the only note
	}{
		{config.Kerberos{}, ""},
		{config.Kerberos{KeytabFile: keys}, ""},
		{config.Kerberos{KeytabFile: keys, Principal: "u/host"}, ""},
		{config.Kerberos{TicketCache: f.write("java", exampleCache(t, 3)), Principal: "u@" + exampleRealm}, ""},
		{config.Kerberos{KeytabFile: keys, Principal: "u"}, `no key for "u@EXAMPLE.TEST"; its first principal is "u/host@EXAMPLE.TEST"`},
		{config.Kerberos{KeytabFile: f.write("cut", content[:len(content)-1])}, "cut: the file is not a keytab, or is empty or corrupt"},
		{config.Kerberos{TicketCache: keys}, "the file is not a ticket cache, or is corrupt"},
		{config.Kerberos{TicketCache: "KEYRING:persistent:1000"}, "kinit -c FILE:PATH"},
		{config.Kerberos{Principal: "v"}, `the tickets belong to "u@EXAMPLE.TEST", not "v@EXAMPLE.TEST"`},
		{config.Kerberos{ConfigFile: f.write("braces", []byte("[realms]\nR = { }\n"))}, "braces: the file is malformed"},
	} {
		notes := kerberosAccess(c.settings).CheckFiles()
		if c.want == "" {
			require.Empty(t, notes)
			continue
		}
		require.Len(t, notes, 1, c.want)
		require.Regexp(t, `^kafka\.sasl\.kerberos\..*\Q`+c.want+`\E$`, notes[0])
	}
}

// FuzzKerberosFiles checks that no content causes a panic, starting with every truncation of valid files.
func FuzzKerberosFiles(f *testing.F) {
	for _, content := range [][]byte{exampleKeytab(f, "secret"), exampleCache(f, 3), exampleCache(f, 4)} {
		for n := range len(content) + 1 {
			f.Add(content[:n:n])
		}
	}
	f.Fuzz(func(_ *testing.T, content []byte) {
		_, _ = clientFromKeytab(content, "", krbconfig.New())
		_, _ = clientFromCache(content, "", krbconfig.New())
	})
}

// listenAsKDC calls serve for each connection, and returns an Access that uses the listener as its KDC.
func listenAsKDC(t *testing.T, f files, serve func(net.Conn)) *Access {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	t.Cleanup(func() { l.Close() })
	go func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			serve(conn)
			conn.Close()
		}
	}()
	return kerberosAccess(config.Kerberos{
		KeytabFile: f.write("keytab", exampleKeytab(t, "first")), ConfigFile: f.write("krb5.conf", krb5Conf(l.Addr().String())),
	})
}

// A rejected login is not repeated for every connection, but is repeated as soon as the keytab changes.
func TestKerberosLoginFailure(t *testing.T) {
	refusal := messages.NewKRBError(types.NewPrincipalName(nametype.KRB_NT_SRV_INST, "krbtgt"), exampleRealm,
		errorcode.KDC_ERR_C_PRINCIPAL_UNKNOWN, "")
	message, err := refusal.Marshal()
	require.NoError(t, err)
	var requests atomic.Int32
	f := newFiles(t)
	a := listenAsKDC(t, f, func(conn net.Conn) {
		requests.Add(1)
		_, _ = conn.Read(make([]byte, 4096))
		_, _ = conn.Write(append([]byte{0, 0, 0, byte(len(message))}, message...))
	})
	authenticate := func(address string) {
		_, _, err := a.mechanism().Authenticate(t.Context(), address)
		require.ErrorContains(t, err, "get a Kerberos ticket-granting ticket: (6) KDC_ERR_C_PRINCIPAL_UNKNOWN")
		require.Contains(t, a.Advice(err), "kafka.sasl.kerberos.keytab-file")
		a.kerberos.failures[""] = kerberosFailure{err, time.Now().Add(time.Hour)} // however slow this test is
	}
	authenticate("kafka-1:9092")
	authenticate("kafka-2:9092")
	require.EqualValues(t, 1, requests.Load())
	f.write("keytab", exampleKeytab(t, "second"))
	authenticate("kafka-1:9092")
	require.EqualValues(t, 2, requests.Load())
}

func TestSilentKDCDoesNotDelayShutdown(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	a := listenAsKDC(t, newFiles(t), func(net.Conn) {
		cancel()
		<-t.Context().Done()
	})
	_, _, err := a.mechanism().Authenticate(ctx, "kafka-1:9092")
	require.ErrorIs(t, err, context.Canceled)
}

func TestQualifiedName(t *testing.T) {
	dns := func(_ context.Context, key string) ([]string, error) {
		return map[string][]string{
			"kafka-1": {"192.0.2.1"}, "kafka": {"192.0.2.1"}, "kafka-1.example.test": {"192.0.2.1"},
			"192.0.2.1": {"other.example.test.", "Kafka-1.Example.Test."},
		}[key], nil
	}
	for host, want := range map[string]string{
		"kafka-1": "kafka-1.example.test", "kafka": "", "kafka-1.example.test": "", "unknown": "",
	} {
		require.Equal(t, want, qualifiedName(t.Context(), host, dns, dns), host)
	}
}
