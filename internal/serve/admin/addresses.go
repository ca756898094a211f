package admin

import (
	"net"

	"github.com/kraftside/kraftside/kafka"
)

// address returns the address to advertise for a broker. In sidecar mode, that is the address of the broker's sidecar.
// Otherwise it is this server's address, with the broker's dedicated port if it has one.
func (c *call) address(id kafka.NodeID) (host string, port int32) {
	if c.o.Peer != nil {
		if b, ok := c.view.Image.Cluster().Broker(id); ok {
			return c.o.Peer(b)
		}
	}
	local, ok := c.local.(*net.TCPAddr)
	if !ok {
		return "", -1
	}
	return local.IP.String(), c.ports.of(id, int32(local.Port), c.main)
}
