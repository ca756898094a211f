//go:build unix

package realkafka

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"sync"
)

// Ports are chosen below the kernel's ephemeral range, so that no outgoing connection takes a stopped server's port.
const (
	lowestPort  = 15000
	highestPort = 32000
)

// claims keeps the sockets opened by claim reachable, so that the garbage collector does not close them.
var claims sync.Map

// FreePorts returns consecutive unused loopback ports. They stay reserved until this process exits, so a stopped server
// can restart on the same port.
func FreePorts(count int) ([]int, error) {
	for range 100 {
		var ports []int
		for port := lowestPort + rand.IntN(highestPort-lowestPort-count); len(ports) < count && claim(port); port++ {
			ports = append(ports, port)
		}
		if len(ports) == count {
			return ports, nil
		}
	}
	return nil, errors.New("no free ports on the loopback interface")
}

// claim reserves a port and reports whether it is free. Probing TCP is not enough, because the port of a starting or
// stopped server also looks free. The reservation is a UDP socket with the same port number, which is visible to other
// test processes, does not conflict with the server, and is released when this process exits.
func claim(port int) bool {
	address := fmt.Sprintf("127.0.0.1:%d", port)
	held, err := net.ListenPacket("udp", address)
	if err != nil {
		return false
	}
	claims.Store(port, held)
	l, err := net.Listen("tcp", address)
	return err == nil && l.Close() == nil
}
