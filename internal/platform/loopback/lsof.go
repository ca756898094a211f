package loopback

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"time"
)

// This file serves the systems without sock_diag. It also builds on Linux, so that it is tested there against a real lsof.
//
// macOS has the sysctl net.inet.tcp.pcblist_n, but its layout is private, and it may omit the sockets of other processes.

// lsofTimeout includes the wait for a slot.
const lsofTimeout = 10 * time.Second

// lsofSlots limits the processes that unauthenticated clients can make kraftside start.
var lsofSlots = make(chan struct{}, 4)

// checkWithLsof returns an error unless a process of this user or of root holds the client's end of a connection. Only root can
// inspect root's processes, so any other user rejects them.
func checkWithLsof(path, remote, local string) error {
	client, clientErr := netip.ParseAddrPort(remote)
	server, serverErr := netip.ParseAddrPort(local)
	err := errors.Join(clientErr, serverErr)
	var listing string
	if err == nil {
		listing, err = listTrustedSockets(path, client.Port())
	}
	switch {
	case err != nil:
		return fmt.Errorf("cannot determine the user of the local client: %w", err)
	case !listsSocket(listing, client, server):
		return fmt.Errorf("cannot determine the user of the local client: no process of UID %d holds its socket", os.Geteuid())
	}
	return nil
}

// listTrustedSockets returns lsof's field output for the TCP sockets of this user and of root that have a port at either end.
func listTrustedSockets(path string, port uint16) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), lsofTimeout)
	defer cancel()
	select {
	case lsofSlots <- struct{}{}:
		defer func() { <-lsofSlots }()
	case <-ctx.Done():
		return "", errors.New("too many local clients are waiting for lsof")
	}
	// -b avoids the calls that block on an unreachable network file system, and -a requires both the user and the port.
	users, sockets := "-u0,"+strconv.Itoa(os.Geteuid()), "-iTCP:"+strconv.Itoa(int(port))
	listing, err := exec.CommandContext(ctx, path, "-b", "-w", "-n", "-P", "-Fn", "-a", users, sockets).Output()
	// lsof exits with 1 if any selector has matched nothing, even if it has listed the socket.
	if exit, hasRun := errors.AsType[*exec.ExitError](err); err != nil && (!hasRun || exit.ExitCode() != 1) {
		return "", fmt.Errorf("run lsof: %w", err)
	}
	return string(listing), nil
}

// listsSocket reports whether lsof's field output has a socket that is bound to client and connected to server. The direction
// matters, because this process holds the other end.
func listsSocket(listing string, client, server netip.AddrPort) bool {
	isSame := func(text string, want netip.AddrPort) bool {
		got, err := netip.ParseAddrPort(text)
		return err == nil && got.Addr().Unmap() == want.Addr().Unmap() && got.Port() == want.Port()
	}
	for line := range strings.Lines(listing) {
		name, isName := strings.CutPrefix(strings.TrimSpace(line), "n")
		if from, to, _ := strings.Cut(name, "->"); isName && isSame(from, client) && isSame(to, server) {
			return true
		}
	}
	return false
}
