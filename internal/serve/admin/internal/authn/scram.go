package authn

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"crypto/sha512"
	"crypto/subtle"
	"encoding/base64"
	"fmt"
	"hash"
	"regexp"
	"strings"

	"github.com/kraftside/kraftside/image"
)

// scramExchange authenticates a user against the SCRAM credentials in the cluster metadata (ScramSaslServer, RFC 5802).
// An unknown user fails only at the final message, just like a user with a wrong password.
//
// A server never sees a password, and Kafka does not normalize user names. The SCRAM libraries would still link, and build at every
// start, the Unicode tables that their clients need.
type scramExchange struct {
	mechanism   string
	credentials *image.ScramImage

	// These are set by the first message.
	credential image.ScramCredential
	isKnown    bool
	// finalPrefix is how the client's final message must begin, and transcript holds the first two messages.
	finalPrefix, transcript string
}

// numberOf maps SCRAM mechanism names to their codes in the metadata log.
var numberOf = map[string]int8{ScramSHA256: 1, ScramSHA512: 2}

// minIterations is the minimum iteration count of a SCRAM credential (ScramMechanism.minIterations).
const minIterations = 4096

// maxScramMessage limits, in bytes, what an unauthenticated client can make the server parse and keep.
const maxScramMessage = 4096

// These are the client's messages. Kafka has no channel binding, and ignores the extensions that it does not know.
var (
	clientFirst = regexp.MustCompile(`^([ny],(?:a=[^,]+)?,)(n=((?:[^,=]|=2C|=3D)+),r=([^,]+)(?:,.*)?)$`)
	clientFinal = regexp.MustCompile(`^(.*,)p=([^,]+)$`)
	saslName    = strings.NewReplacer("=2C", ",", "=3D", "=")
)

func newScramExchange(mechanism string, credentials *image.ScramImage) *scramExchange {
	return &scramExchange{mechanism: mechanism, credentials: credentials}
}

func (x *scramExchange) next(message []byte) ([]byte, string, error) {
	if len(message) > maxScramMessage {
		return nil, "", errCredentials
	}
	if x.transcript == "" {
		challenge, err := x.challenge(string(message))
		return []byte(challenge), "", err
	}
	signature, err := x.verify(string(message))
	if err != nil {
		return nil, "", err
	}
	return []byte("v=" + base64.StdEncoding.EncodeToString(signature)), x.credential.User, nil
}

func (x *scramExchange) challenge(message string) (string, error) {
	parts := clientFirst.FindStringSubmatch(message)
	if parts == nil {
		return "", errCredentials
	}
	header, bare, user, nonce := parts[1], parts[2], saslName.Replace(parts[3]), parts[4]+rand.Text()
	x.credential = decoyCredential(user) // an error here would reveal which users exist
	for have := range x.credentials.All() {
		if have.User == user && have.Mechanism == numberOf[x.mechanism] {
			x.credential, x.isKnown = have, true
		}
	}
	challenge := fmt.Sprintf("r=%s,s=%s,i=%d", nonce, base64.StdEncoding.EncodeToString(x.credential.Salt), x.credential.Iterations)
	x.finalPrefix = "c=" + base64.StdEncoding.EncodeToString([]byte(header)) + ",r=" + nonce + ","
	x.transcript = bare + "," + challenge
	return challenge, nil
}

// verify checks the client's proof, and returns the server's signature.
func (x *scramExchange) verify(message string) ([]byte, error) {
	parts := clientFinal.FindStringSubmatch(message)
	if parts == nil || !strings.HasPrefix(parts[1], x.finalPrefix) {
		return nil, errCredentials
	}
	newHash := sha256.New
	if x.mechanism == ScramSHA512 {
		newHash = sha512.New
	}
	signed := x.transcript + "," + strings.TrimSuffix(parts[1], ",")
	clientSignature := sign(newHash, x.credential.StoredKey, signed)
	proof, err := base64.StdEncoding.DecodeString(parts[2])
	if err != nil || len(proof) != len(clientSignature) {
		return nil, errCredentials
	}
	clientKey, storedKey := make([]byte, len(proof)), newHash()
	subtle.XORBytes(clientKey, proof, clientSignature)
	storedKey.Write(clientKey)
	if !hmac.Equal(storedKey.Sum(nil), x.credential.StoredKey) || !x.isKnown {
		return nil, errCredentials
	}
	return sign(newHash, x.credential.ServerKey, signed), nil
}

func sign(newHash func() hash.Hash, key []byte, text string) []byte {
	mac := hmac.New(newHash, key)
	mac.Write([]byte(text))
	return mac.Sum(nil)
}

// decoyKey is the key from which fake SCRAM salts are derived for nonexistent users, so that each name always gets the
// same salt.
var decoyKey = []byte(rand.Text())

func decoyCredential(user string) image.ScramCredential {
	sum := sign(sha256.New, decoyKey, user)
	return image.ScramCredential{Salt: sum[:20], Iterations: minIterations, StoredKey: sum, ServerKey: sum}
}
