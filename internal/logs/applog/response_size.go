package applog

import (
	"bytes"
	"cmp"
	"regexp"
	"strconv"

	facts "github.com/kraftside/kraftside/internal/facts/clientfacts"
)

// A Kafka response begins with its size in four bytes. A client that reaches another protocol takes that protocol's first bytes for
// a size, and reports an oversized response. This file tells the two apart.

var (
	// responseSize matches the size in the errors of librdkafka, franz-go, sarama, kafka-python and the JDK.
	responseSize = regexp.MustCompile(`(?:response size|message of length|frame length:|Cannot reserve) (-?\d{1,10})\b`)
	// firstRequest matches the ApiVersions request, which opens a connection and has a response of less than 1 KiB.
	firstRequest = regexp.MustCompile(`APIVERSION_QUERY|request api versions`)
)

const (
	// tlsAlert is the content type and the major version with which a TLS alert begins (RFC 8446, section 5.1).
	tlsAlert = 0x1503
	// minResponse is the size of a correlation ID plus one byte.
	minResponse = 5
	// minTextSize is the lowest size whose first byte is printable, as in "HTTP" or "SSH-". It is 512 MiB, while brokers limit a fetch
	// response to 55 MiB by default (fetch.max.bytes).
	minTextSize = ' ' << 24
)

// These meanings take precedence over every phrase.
var (
	receivedTLSAlert      = &meaning{rank: len(wordings) + 1, kind: facts.TLSRequired}
	receivedOtherProtocol = &meaning{rank: len(wordings) + 1, kind: facts.NotKafka}
	receiveOutOfMemory    = &meaning{rank: len(wordings) + 1, kind: facts.ReceiveOutOfMemory}
)

// protocolMismatch returns the meaning of a line about an oversized response if no broker can have sent that response, or else nil.
func protocolMismatch(line []byte) *meaning {
	match := responseSize.FindSubmatch(line)
	if match == nil {
		return nil
	}
	size, _ := strconv.ParseInt(string(match[1]), 10, 64) // ten digits always fit
	switch {
	case size>>16 == tlsAlert:
		return receivedTLSAlert
	case size < minResponse || size >= minTextSize || firstRequest.Match(line):
		return receivedOtherProtocol
	}
	return nil
}

// takeReceiveFrame recognizes the stack frame in which the Java client allocates a response. It accepts any size, so it fails with
// an OutOfMemoryError where other clients report an oversized response (KIP-498). Only an error about direct memory states the size.
func (e *entry) takeReceiveFrame(frame []byte) {
	if !bytes.Contains(frame, []byte("NetworkReceive.readFrom")) {
		return
	}
	for _, line := range [][]byte{e.Root, e.message} {
		if bytes.Contains(line, []byte("OutOfMemoryError")) {
			e.take(cmp.Or(protocolMismatch(line), receiveOutOfMemory))
			e.marks |= ofClient
		}
	}
}
