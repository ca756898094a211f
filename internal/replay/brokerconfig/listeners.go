package brokerconfig

import (
	"strconv"
	"strings"
)

// Listener is an entry of the setting listeners or advertised.listeners.
type Listener struct {
	// Name is in uppercase. Host is empty for the default interface.
	Name, Host string
	Port       uint16
}

// ParseListeners omits the entries that are not valid.
func ParseListeners(setting string) (all []Listener) {
	for entry := range strings.SplitSeq(setting, ",") {
		name, address, _ := strings.Cut(strings.TrimSpace(entry), "://")
		host, portText, _ := strings.CutLast(address, ":")
		if port, err := strconv.ParseUint(portText, 10, 16); err == nil {
			all = append(all, Listener{strings.ToUpper(name), strings.Trim(host, "[]"), uint16(port)})
		}
	}
	return all
}
