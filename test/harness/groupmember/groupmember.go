// Package groupmember runs a franz-go group member in the calling process.
package groupmember

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"
)

// A Handler processes one record. The member does not poll meanwhile. ctx is done when the member is closed or killed.
type Handler func(ctx context.Context, client *kgo.Client, record *kgo.Record)

// Member is a client that polls in the background.
type Member struct {
	*kgo.Client
	cancel context.CancelFunc
	polled chan struct{} // closed when the poll loop exits
}

// Start starts a member with the given options, which select its brokers, group and topics. It polls one record at a time for
// handle, or discards all records if handle is nil. The caller must close the member.
func Start(handle Handler, options ...kgo.Opt) (*Member, error) {
	ctx, cancel := context.WithCancel(context.Background())
	client, err := kgo.NewClient(append([]kgo.Opt{kgo.WithContext(ctx)}, options...)...)
	if err != nil {
		cancel()
		return nil, err
	}
	m := &Member{Client: client, cancel: cancel, polled: make(chan struct{})}
	go m.poll(ctx, handle)
	return m, nil
}

// ForTest is like Start, but closes the member when the test ends.
func ForTest(t testing.TB, handle Handler, options ...kgo.Opt) *Member {
	t.Helper()
	m, err := Start(handle, options...)
	require.NoError(t, err)
	t.Cleanup(m.Close)
	return m
}

func (m *Member) poll(ctx context.Context, handle Handler) {
	defer close(m.polled)
	limit := 1
	if handle == nil {
		limit = 0 // unlimited
	}
	for ctx.Err() == nil {
		fetches := m.PollRecords(ctx, limit)
		if fetches.IsClientClosed() {
			return
		}
		if handle != nil {
			fetches.EachRecord(func(r *kgo.Record) { handle(ctx, m.Client, r) })
		}
	}
}

// Kill stops the member without letting it commit or leave its group, as SIGKILL would.
func (m *Member) Kill() { m.cancel() }

// Close leaves the group unless the member was killed, and waits for the handler. It may be called more than once.
func (m *Member) Close() {
	m.Client.Close()
	m.cancel()
	<-m.polled
}
