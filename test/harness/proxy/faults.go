package proxy

import (
	"context"
	"fmt"
	"net"
	"reflect"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Fault describes what happens to some responses. The zero value changes nothing.
type Fault struct {
	// Affects selects the requests whose responses are changed. It may be nil.
	Affects func(kmsg.Request) bool
	// Delay holds back the response, and with it the later responses on its connection.
	Delay time.Duration
	// Padding is the size of a tagged field that is added to the response, in bytes.
	Padding int
	// ErrorCode, if not 0, replaces every error code in the response.
	ErrorCode int16
	// Disconnects closes the connection instead of responding.
	Disconnects bool
}

// Exchange is a request that reached a server, and the response that the server sent.
type Exchange struct {
	At      time.Time
	Request kmsg.Request
	// Bytes is the combined size of the request and the response.
	Bytes      int
	IsAffected bool
}

// Faulty is an in-memory proxy for Kafka connections that injects a fault and records the traffic. It works in simulated
// time, and is safe for concurrent use.
type Faulty struct {
	Fault
	Dial func(ctx context.Context, network, address string) (net.Conn, error)

	serving   sync.WaitGroup
	mu        sync.Mutex
	exchanges []Exchange
}

// DialContext connects to a server through the proxy.
func (f *Faulty) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	server, err := f.Dial(ctx, network, address)
	if err != nil {
		return nil, err
	}
	client, near := net.Pipe()
	requests := make(chan []byte, 1000) // stands for the socket buffers
	disconnected := make(chan struct{})
	f.serving.Go(func() {
		defer close(requests)
		defer close(disconnected)
		for message, err := readMessage(near); err == nil; message, err = readMessage(near) {
			requests <- message
		}
	})
	f.serving.Go(func() {
		defer near.Close()
		defer server.Close()
		for message := range requests {
			response, delay := f.exchange(server, message)
			select {
			case <-time.After(delay):
			case <-disconnected:
				return
			}
			if response == nil || writeMessage(near, response) != nil {
				return
			}
		}
	})
	return client, nil
}

// Exchanges waits until all connections have been closed, and returns their traffic.
func (f *Faulty) Exchanges() []Exchange {
	f.serving.Wait()
	return f.exchanges
}

// exchange forwards a request. It returns the response and its delay, or nil if the connection must be closed.
func (f *Faulty) exchange(server net.Conn, message []byte) (response []byte, delay time.Duration) {
	req, err := decodeRequest(message)
	if err != nil {
		panic(err)
	}
	e := Exchange{At: time.Now(), Request: req, IsAffected: f.Affects != nil && f.Affects(req)}
	defer func() {
		e.Bytes = len(message) + len(response)
		f.mu.Lock()
		defer f.mu.Unlock()
		f.exchanges = append(f.exchanges, e)
	}()
	if writeMessage(server, message) != nil {
		return nil, 0
	}
	response, err = readMessage(server)
	switch {
	case err != nil, e.IsAffected && f.Disconnects:
		return nil, 0
	case e.IsAffected:
		return f.change(req, response), f.Delay
	}
	return response, 0
}

func (f *Faulty) change(req kmsg.Request, message []byte) []byte {
	head, resp, err := decodeResponse(req, message)
	if err != nil {
		panic(err)
	}
	fields := reflect.ValueOf(resp).Elem()
	if f.ErrorCode != 0 {
		fail(fields, f.ErrorCode)
	}
	if f.Padding > 0 {
		if !resp.IsFlexible() {
			panic(fmt.Sprintf("version %d of %s has no tagged fields", req.GetVersion(), kmsg.NameForKey(req.Key())))
		}
		const unusedTag = 10_000
		fields.FieldByName("UnknownTags").Addr().Interface().(*kmsg.Tags).Set(unusedTag, make([]byte, f.Padding))
	}
	return resp.AppendTo(head)
}

// fail sets every error code in v, and reports whether it found one. Like Kafka, it omits the data that accompanies a success.
func fail(v reflect.Value, code int16) (hasCode bool) {
	switch {
	case v.Kind() == reflect.Slice && v.Type().Elem().Kind() == reflect.Struct:
		for i := range v.Len() {
			hasCode = fail(v.Index(i), code) || hasCode
		}
	case v.Kind() == reflect.Struct:
		own := v.FieldByName("ErrorCode")
		if hasCode = own.IsValid(); hasCode {
			own.SetInt(int64(code))
		}
		for _, field := range v.Fields() {
			if fail(field, code) {
				hasCode = true
			} else if own.IsValid() && field.Kind() == reflect.Slice {
				field.SetZero()
			}
		}
	}
	return hasCode
}
