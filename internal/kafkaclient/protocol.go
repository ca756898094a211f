package kafkaclient

import "net"

// A Kafka response begins with its size, so kgo reports the response of any other protocol as an "invalid large response size".

// protocolError reports that a server responded with another protocol than Kafka's.
type protocolError struct {
	response string // a noun phrase
	isTLS    bool
}

func (e *protocolError) Error() string { return "the server responded with " + e.response }

// checkedConn is a connection whose first read fails if the server does not speak the Kafka protocol.
type checkedConn struct {
	net.Conn
	isChecked bool
}

func (c *checkedConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	if n == 0 || c.isChecked {
		return n, err
	}
	c.isChecked = true
	if other := otherProtocol(b[:n]); other != nil {
		return 0, other
	}
	return n, err
}

// otherProtocol returns an error if the first bytes from a server, which must not be empty, cannot begin a Kafka response.
func otherProtocol(first []byte) error {
	const tlsAlert = 21 // as the first byte of a size, this already means 352 MB
	switch start := string(first[:min(len(first), 4)]); {
	case first[0] < tlsAlert:
		return nil
	case first[0] == tlsAlert:
		return &protocolError{"a TLS alert", true}
	case start == "HTTP":
		return &protocolError{"HTTP", false}
	}
	return &protocolError{"an unknown protocol", false}
}
