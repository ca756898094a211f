package admin

import (
	"log/slog"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl/plain"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog"
	"github.com/kraftside/kraftside/metadatalog/record"
	"github.com/kraftside/kraftside/test/harness/await"
)

func TestPolledMetadata(t *testing.T) {
	users := filepath.Join(t.TempDir(), "users")
	require.NoError(t, os.WriteFile(users, []byte("admin:a\n"), 0o600))
	start := func(login Login) (*endpoint, *log) {
		logged := &log{}
		e := newEndpoint(t, func(o *Options) {
			o.Login, o.Log, o.Authorizer.SuperUsers = login, slog.New(slog.NewTextHandler(logged, nil)), []string{"User:admin"}
		})
		at := image.Provenance{Offset: kafka.PolledOffset(e.Now().UnixMilli()), AppendTime: e.Now().UnixMilli()}
		require.NoError(t, e.PollSink().Polled([]record.Message{
			&record.RegisterBrokerRecord{BrokerID: 1}, &record.TopicRecord{Name: "orders", TopicID: kafka.TopicID{15: 7}},
		}, true, at))
		require.NoError(t, e.PollSink().Progress(metadatalog.Progress{
			HighWatermark: at.Offset + 1, Delivered: metadatalog.Position{Offset: at.Offset + 1},
		}))
		e.serve(t)
		return e, logged
	}
	e, logged := start(Login{Mechanisms: []string{Plain}, UsersFile: users})
	_, err := e.topics(t, kgo.SASL(plain.Auth{User: "admin", Pass: "a"}.AsMechanism()))
	require.Error(t, err, "not even a super user is served")
	require.Contains(t, logged.String(), "polled metadata has no ACLs")

	e, _ = start(Login{})
	topics, err := e.topics(t)
	require.NoError(t, err)
	require.Equal(t, []string{"orders"}, topics)
	c, err := kgo.NewClient(kgo.SeedBrokers(e.address), kgo.RequestRetries(0))
	require.NoError(t, err)
	defer c.Close()
	acls, err := kmsg.NewPtrDescribeACLsRequest().RequestWith(await.Context(t), c)
	require.NoError(t, err)
	require.EqualValues(t, codeUnsupportedVersion, acls.ErrorCode, "an empty list would claim that there are no ACLs")
}
