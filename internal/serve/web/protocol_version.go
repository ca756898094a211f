package web

import (
	"net/http"

	"github.com/kraftside/kraftside/internal/serve/protocolversion"
)

// sameVersionOnly refuses the requests of a sidecar with another protocol version, so that each side treats the other as
// missing. Such a sidecar would otherwise misread the responses, and leave alerts to this one, which lacks its readings.
// The sidecars of each version instead choose their own sender, so an outage that both see may page twice. UPGRADING.md lists
// what each can miss while it lacks the other's measurements.
func sameVersionOnly(h handler) handler {
	return func(w http.ResponseWriter, r *http.Request) error {
		isFromSidecar := r.Header.Get(peerHeader) != "" || fromPeer(r)
		if isFromSidecar && !protocolversion.IsCurrent(r.Header) {
			return fail(http.StatusConflict, codeOtherVersion,
				"this sidecar runs an incompatible release of kraftside; upgrade all sidecars to the same release")
		}
		return h(w, r)
	}
}
