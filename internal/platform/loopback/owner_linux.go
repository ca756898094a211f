package loopback

import (
	"encoding/binary"
	"errors"
	"fmt"
	"net/netip"
	"os"

	"golang.org/x/sys/unix"
)

func checkOwner(remote, local string) error {
	uid, err := owner(remote, local)
	if err != nil {
		return fmt.Errorf("cannot determine the user of the local client: %w", err)
	}
	if own := os.Geteuid(); uid != 0 && uid != uint32(own) {
		return fmt.Errorf("the local client runs as UID %d, and kraftside as UID %d", uid, own)
	}
	return nil
}

// socketID is struct inet_diag_sockid. Ports and addresses are in network byte order.
type socketID struct {
	SourcePort, DestinationPort [2]byte
	Source, Destination         [16]byte
	Interface                   uint32
	Cookie                      [2]uint32
}

// diagRequest is a netlink message with a struct inet_diag_req_v2.
type diagRequest struct {
	Header                          unix.NlMsghdr
	Family, Protocol, Extensions, _ uint8
	States                          uint32
	ID                              socketID
}

// diagResponse is a netlink message with a struct inet_diag_msg.
type diagResponse struct {
	Header                            unix.NlMsghdr
	Family, State, Timer, Retransmits uint8
	ID                                socketID
	Expires, ReadQueue, WriteQueue    uint32
	UID, Inode                        uint32
}

// anyCookie is INET_DIAG_NOCOOKIE.
const anyCookie = ^uint32(0)

var errClosed = errors.New("its socket is closed")

// owner returns the UID of the TCP socket that is bound to client and connected to server. The kernel finds that socket
// in a hash table, so the cost does not depend on the number of connections. See sock_diag(7).
func owner(client, server string) (uid uint32, err error) {
	source, sourceErr := netip.ParseAddrPort(client)
	destination, destinationErr := netip.ParseAddrPort(server)
	if err := errors.Join(sourceErr, destinationErr); err != nil {
		return 0, err
	}
	request := newDiagRequest(source, destination)
	response, err := exchange(&request)
	switch {
	case err != nil:
		return 0, err
	// Without a connected socket, the kernel returns any listener on the client's port.
	case response.ID.DestinationPort != request.ID.DestinationPort:
		return 0, errClosed
	// A socket that no process holds, such as one in TIME_WAIT, has no inode, and may show UID 0 whoever created it.
	case response.Inode == 0:
		return 0, errClosed
	}
	return response.UID, nil
}

func newDiagRequest(source, destination netip.AddrPort) diagRequest {
	r := diagRequest{Family: unix.AF_INET6, Protocol: unix.IPPROTO_TCP, States: ^uint32(0)}
	// Without NLM_F_DUMP, the kernel looks up one socket.
	r.Header = unix.NlMsghdr{Len: uint32(binary.Size(r)), Type: unix.SOCK_DIAG_BY_FAMILY, Flags: unix.NLM_F_REQUEST}
	if source.Addr().Unmap().Is4() {
		r.Family = unix.AF_INET // this also finds an IPv6 socket with IPv4-mapped addresses, as Java creates
	}
	binary.BigEndian.PutUint16(r.ID.SourcePort[:], source.Port())
	binary.BigEndian.PutUint16(r.ID.DestinationPort[:], destination.Port())
	copy(r.ID.Source[:], source.Addr().Unmap().AsSlice())
	copy(r.ID.Destination[:], destination.Addr().Unmap().AsSlice())
	r.ID.Cookie = [2]uint32{anyCookie, anyCookie}
	return r
}

// exchange sends a request to the kernel, and returns its response.
func exchange(request *diagRequest) (response diagResponse, err error) {
	message, err := binary.Append(nil, binary.NativeEndian, request)
	if err != nil {
		return response, err
	}
	// The kernel queues its response before the send returns, so the socket never needs to block.
	fd, err := unix.Socket(unix.AF_NETLINK, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, unix.NETLINK_SOCK_DIAG)
	if err != nil {
		return response, fmt.Errorf("open a sock_diag socket: %w", err)
	}
	defer unix.Close(fd)
	if err := unix.Sendto(fd, message, 0, &unix.SockaddrNetlink{Family: unix.AF_NETLINK}); err != nil {
		return response, fmt.Errorf("send a sock_diag request: %w", err)
	}
	// The kernel truncates the attributes that follow the response. An error message is at least as long as the response,
	// because it quotes the request.
	received := make([]byte, binary.Size(response))
	n, from, err := unix.Recvfrom(fd, received, 0)
	if err == nil {
		_, err = binary.Decode(received[:n], binary.NativeEndian, &response)
	}
	switch sender, _ := from.(*unix.SockaddrNetlink); {
	case err != nil:
		return response, fmt.Errorf("read the sock_diag response: %w", err)
	case sender == nil || sender.Pid != 0:
		return response, errors.New("the sock_diag response is not from the kernel")
	case response.Header.Type != unix.SOCK_DIAG_BY_FAMILY:
		code := int32(binary.NativeEndian.Uint32(received[unix.SizeofNlMsghdr:]))
		return response, fmt.Errorf("its socket is closed, or the kernel lacks tcp_diag (%w)", unix.Errno(-code))
	}
	return response, nil
}
