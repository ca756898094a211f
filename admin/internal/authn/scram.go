package authn

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"

	"github.com/xdg-go/scram"

	"github.com/kraftside/kraftside/image"
)

// scramExchange authenticates a user against the SCRAM credentials in the cluster metadata (ScramSaslServer, RFC 5802).
// An unknown user fails only at the final message, just like a user with a wrong password.
type scramExchange struct {
	conversation *scram.ServerConversation
	unknown      bool
}

// numberOf maps SCRAM mechanism names to their codes in the metadata log.
var numberOf = map[string]int8{ScramSHA256: 1, ScramSHA512: 2}

// minIterations is the minimum iteration count of a SCRAM credential (ScramMechanism.minIterations).
const minIterations = 4096

func newScramExchange(mechanism string, credentials *image.ScramImage) *scramExchange {
	x := &scramExchange{}
	hash := scram.SHA256
	if mechanism == ScramSHA512 {
		hash = scram.SHA512
	}
	server, err := hash.NewServer(func(user string) (scram.StoredCredentials, error) {
		for have := range credentials.All() {
			if have.User == user && have.Mechanism == numberOf[mechanism] {
				return scram.StoredCredentials{
					KeyFactors: scram.KeyFactors{Salt: string(have.Salt), Iters: int(have.Iterations)},
					StoredKey:  have.StoredKey, ServerKey: have.ServerKey,
				}, nil
			}
		}
		x.unknown = true
		return decoyCredentials(user), nil // an error here would reveal which users exist
	})
	if err != nil {
		panic(err) // NewServer cannot fail
	}
	x.conversation = server.NewConversation()
	return x
}

// decoyKey is the key from which fake SCRAM salts are derived for nonexistent users, so that each name always gets the
// same salt.
var decoyKey = func() []byte {
	key := make([]byte, 32)
	_, _ = rand.Read(key) // never fails
	return key
}()

func decoyCredentials(user string) scram.StoredCredentials {
	mac := hmac.New(sha256.New, decoyKey)
	mac.Write([]byte(user))
	sum := mac.Sum(nil)
	return scram.StoredCredentials{
		KeyFactors: scram.KeyFactors{Salt: string(sum[:20]), Iters: minIterations}, StoredKey: sum, ServerKey: sum,
	}
}

func (x *scramExchange) next(message []byte) ([]byte, string, error) {
	answer, err := x.conversation.Step(string(message))
	switch {
	case err != nil, x.conversation.Done() && (x.unknown || !x.conversation.Valid()):
		return nil, "", errCredentials
	case x.conversation.Done():
		return []byte(answer), x.conversation.Username(), nil
	}
	return []byte(answer), "", nil
}
