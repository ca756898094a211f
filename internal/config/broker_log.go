package config

import (
	"fmt"
	"net"
	"net/netip"
	"strings"
)

// BrokerLog configures where the local broker's application log is read from.
type BrokerLog struct {
	Files  []string
	Listen string
}

const maxLogFiles = 8

func (b *BrokerLog) settings() []setting {
	files := &texts{
		target: &b.Files, item: "FILE", want: "a path", cut: func(s string) []string { return strings.Split(s, ",") },
		parse: func(s string) (string, bool) { return strings.TrimSpace(s), strings.TrimSpace(s) != "" },
	}
	return []setting{
		{"files", files, "the broker's current log files, such as server.log and kafka-authorizer.log, up to 8. They are followed through rotation"},
		{"listen", optionalAddress(&b.Listen), "loopback address at which to receive log entries as UDP datagrams, such as 127.0.0.1:9466"},
	}
}

func (b *BrokerLog) validate() error {
	host, _, _ := net.SplitHostPort(b.Listen)
	address, _ := netip.ParseAddr(host) // an invalid address is not a loopback address
	switch {
	case len(b.Files) > maxLogFiles:
		return fmt.Errorf("broker-log.files: %d files exceed the limit of %d: list the current files, not the rotated ones", len(b.Files), maxLogFiles)
	case b.Listen != "" && host != "localhost" && !address.IsLoopback():
		return fmt.Errorf("broker-log.listen: %q is not a loopback address, and datagrams are not authenticated: use 127.0.0.1:PORT", b.Listen)
	}
	return nil
}
