//go:build unix

package testbed

import (
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"sync"
	"testing"
)

// Inbox is a webhook on the loopback interface that keeps the messages it receives. It is safe for concurrent use.
type Inbox[M any] struct {
	URL string

	mu       sync.Mutex
	messages []M
}

// NewInbox serves a webhook until the test ends. It calls decode with each complete request, one at a time, and keeps the
// messages that decode returns. A path that follows the URL can identify the sender.
func NewInbox[M any](t testing.TB, decode func(path string, body []byte) []M) *Inbox[M] {
	inbox := new(Inbox[M])
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		if err != nil {
			return // the sender was killed
		}
		inbox.mu.Lock()
		defer inbox.mu.Unlock()
		inbox.messages = append(inbox.messages, decode(r.URL.Path, body)...)
	}))
	t.Cleanup(server.Close)
	inbox.URL = server.URL
	return inbox
}

// All returns the messages, oldest first.
func (i *Inbox[M]) All() []M {
	i.mu.Lock()
	defer i.mu.Unlock()
	return slices.Clone(i.messages)
}

// Matching returns the messages for which matches is true, oldest first.
func (i *Inbox[M]) Matching(matches func(M) bool) []M {
	return slices.DeleteFunc(i.All(), func(m M) bool { return !matches(m) })
}
