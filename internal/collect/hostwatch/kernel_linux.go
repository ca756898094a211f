package hostwatch

import (
	"encoding/binary"
	"errors"
	"net/netip"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"
)

func identify(path string) (fileID, error) {
	var stat unix.Stat_t
	err := unix.Stat(path, &stat)
	return fileID{device{unix.Major(stat.Dev), unix.Minor(stat.Dev)}, stat.Ino}, err
}

// These describe struct inet_diag_req_v2 and struct inet_diag_msg (sock_diag(7)).
const (
	requestBytes = 56
	messageBytes = 72
	// infoAttribute is INET_DIAG_INFO, whose value is a struct tcp_info.
	infoAttribute = 2
	packetsOffset = unsafe.Offsetof(unix.TCPInfo{}.Data_segs_in)
	// A connection that the client has closed still takes a file descriptor.
	states = 1<<unix.BPF_TCP_ESTABLISHED | 1<<unix.BPF_TCP_CLOSE_WAIT | 1<<unix.BPF_TCP_LISTEN
)

// eachSocket streams the TCP sockets of the network namespace, as ss does. It needs no privileges. The libraries for sock_diag return
// all sockets in one list, whose memory would be unbounded during a connection leak.
func eachSocket(take func(socket)) error {
	fd, err := unix.Socket(unix.AF_NETLINK, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, unix.NETLINK_SOCK_DIAG)
	if err != nil {
		return err
	}
	defer unix.Close(fd)
	buffer := make([]byte, 32<<10) // the largest datagram of a dump
	if err := dump(fd, unix.AF_INET, buffer, take); err != nil {
		return err
	}
	return dump(fd, unix.AF_INET6, buffer, take) // Java uses IPv6 sockets even for IPv4 addresses
}

func dump(fd int, family uint8, buffer []byte, take func(socket)) error {
	request := make([]byte, unix.SizeofNlMsghdr+requestBytes)
	binary.NativeEndian.PutUint32(request, uint32(len(request)))
	binary.NativeEndian.PutUint16(request[4:], unix.SOCK_DIAG_BY_FAMILY)
	binary.NativeEndian.PutUint16(request[6:], unix.NLM_F_REQUEST|unix.NLM_F_DUMP)
	body := request[unix.SizeofNlMsghdr:]
	body[0], body[1], body[2] = family, unix.IPPROTO_TCP, 1<<(infoAttribute-1)
	binary.NativeEndian.PutUint32(body[4:], states)
	if err := unix.Sendto(fd, request, 0, &unix.SockaddrNetlink{Family: unix.AF_NETLINK}); err != nil {
		return err
	}
	for {
		n, err := unix.Read(fd, buffer)
		if err != nil {
			return err
		}
		messages, err := syscall.ParseNetlinkMessage(buffer[:n])
		if err != nil {
			return err
		}
		for _, m := range messages {
			switch m.Header.Type {
			case unix.NLMSG_DONE:
				return nil
			case unix.NLMSG_ERROR:
				return errors.New("the kernel refused to list the sockets")
			}
			if one, isValid := parseSocket(m.Data); isValid {
				take(one)
			}
		}
	}
}

func parseSocket(message []byte) (s socket, isValid bool) {
	if len(message) < messageBytes {
		return s, false
	}
	address := func(raw []byte) netip.Addr {
		if message[0] == unix.AF_INET {
			return netip.AddrFrom4([4]byte(raw))
		}
		return netip.AddrFrom16([16]byte(raw)).Unmap()
	}
	s.isListening = message[1] == unix.BPF_TCP_LISTEN
	s.local, s.remote = netip.AddrPortFrom(address(message[8:]), binary.BigEndian.Uint16(message[4:])), address(message[24:])
	s.cookie = binary.NativeEndian.Uint32(message[44:])
	for rest := message[messageBytes:]; len(rest) >= unix.SizeofNlAttr; {
		length, kind := int(binary.NativeEndian.Uint16(rest)), binary.NativeEndian.Uint16(rest[2:])
		if length < unix.SizeofNlAttr || length > len(rest) {
			break
		}
		if info := rest[unix.SizeofNlAttr:length]; kind == infoAttribute && len(info) >= int(packetsOffset)+4 {
			s.packets = binary.NativeEndian.Uint32(info[packetsOffset:])
		}
		padded := (length + unix.NLA_ALIGNTO - 1) &^ (unix.NLA_ALIGNTO - 1)
		rest = rest[min(padded, len(rest)):]
	}
	return s, true
}
