package authn

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestReauthenticationKeepsTheMechanism(t *testing.T) {
	a := &Authenticator{mechanisms: []string{OAuthBearer, Plain}}
	for mechanism, refused := range map[string]bool{OAuthBearer: false, Plain: true} {
		s := &Session{principal: "User:alice", mechanism: OAuthBearer, expires: time.Now().Add(time.Hour)}
		require.NoError(t, a.Begin(s, mechanism, nil, time.Now), "a broker's handshake response has no error")
		require.Equal(t, refused, s.Failed(), mechanism)
		require.Equal(t, refused, s.exchange == nil, mechanism)
	}
}
