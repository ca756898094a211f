package authn

import (
	"crypto/x509/pkix"
	"encoding/asn1"
	"testing"

	"github.com/stretchr/testify/require"
)

// Distinguished names are formatted as Java formats them.
func TestDistinguishedName(t *testing.T) {
	one := func(oid asn1.ObjectIdentifier, value string) pkix.RelativeDistinguishedNameSET {
		return pkix.RelativeDistinguishedNameSET{{Type: oid, Value: value}}
	}
	name := pkix.RDNSequence{
		one(asn1.ObjectIdentifier{2, 5, 4, 6}, "GB"), one(asn1.ObjectIdentifier{0, 9, 2342, 19200300, 100, 1, 25}, "example"),
		one(asn1.ObjectIdentifier{2, 5, 4, 3}, ` #a+b"c `), one(asn1.ObjectIdentifier{2, 5, 4, 5}, "17"),
	}
	require.Equal(t, `2.5.4.5=#13023137,CN=\ #a\+b\"c\ ,DC=example,C=GB`, distinguishedName(name))
}
