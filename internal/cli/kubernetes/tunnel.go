package kubernetes

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"sync/atomic"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/streaming/pkg/httpstream"
)

// tunnel carries connections to one port of a pod, in the kubelet's port forwarding protocol. client-go implements that protocol only
// behind a local listener. A tunnel is not safe for concurrent use, but its connections are independent of each other.
type tunnel struct {
	httpstream.Connection
	port      int32
	requests  int
	isClosing atomic.Bool
}

func (t *tunnel) close() {
	t.isClosing.Store(true) // CloseChan reports it only after the other side has confirmed
	_ = t.Close()           // nothing more will be sent
}

func (t *tunnel) isClosed() bool {
	select {
	case <-t.CloseChan():
		return true
	default:
		return t.isClosing.Load()
	}
}

// dial opens a connection, which consists of an error stream and a data stream with the same request ID.
func (t *tunnel) dial() (net.Conn, error) {
	t.requests++
	failure, err := t.openStream(corev1.StreamTypeError)
	if err != nil {
		return nil, err
	}
	_ = failure.Close() // only the kubelet writes to this stream
	data, err := t.openStream(corev1.StreamTypeData)
	if err != nil {
		return nil, err
	}
	// The pipe supplies the deadlines that streams lack.
	local, remote := net.Pipe()
	go func() {
		_, _ = io.Copy(data, remote) // the caller sees a failure as a closed connection
		_ = data.Close()
	}()
	go func() {
		_, _ = io.Copy(remote, data)
		_ = data.Reset() // unsent data would block the error stream
		if message, err := io.ReadAll(failure); err != nil || len(message) > 0 {
			t.close() // the pod may be gone, so the next connection must try another
		}
		t.RemoveStreams(failure, data)
		_ = remote.Close()
	}()
	return local, nil
}

// openStream closes the tunnel if it fails, because a tunnel does not recover.
func (t *tunnel) openStream(streamType string) (httpstream.Stream, error) {
	headers := make(http.Header)
	headers.Set(corev1.StreamType, streamType)
	headers.Set(corev1.PortHeader, fmt.Sprint(t.port))
	headers.Set(corev1.PortForwardRequestIDHeader, fmt.Sprint(t.requests))
	stream, err := t.CreateStream(headers)
	if err != nil {
		t.close()
		return nil, fmt.Errorf("open a forwarded connection: %w", err)
	}
	return stream, nil
}
