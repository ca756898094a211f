//go:build unix

package realkafka

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"sync"
)

// The ports lie below what kernels give to outgoing connections, so that a stopped server finds its port free again.
const (
	lowestPort  = 15000
	highestPort = 32000
)

// claims keeps the sockets of claim from the garbage collector, which would close them.
var claims sync.Map

// FreePorts returns consecutive ports of the loopback interface that nothing listens on. No test gets them
// again while this process runs, so a server that is stopped finds its port free again.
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

// claim reports whether a port is free, and keeps it. The port of a server that starts or is stopped looks
// free, too. So the claim is a UDP socket of the same number: tests in other processes see it, no server
// minds it, and it ends with this process.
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
