package api

// Notification says whether a critical finding has been sent, and otherwise why not.
type Notification struct {
	// State is one of these. Later releases may add states.
	//   - sent: its alert is firing.
	//   - waiting: the problem has not lasted for notify.for yet.
	//   - ignored: a group rule or notify.groups excludes the group, or the event predates the instance.
	//   - merged: another group's alert names the group.
	//   - held: a broker outage may account for the problem.
	//   - limited: a limit on the number of alerts delays it.
	//   - failing: a receiver has not accepted it.
	State string `json:"state"`
	// Summary gives the reason, without a final period. It is absent once the finding has been sent. Its wording may change.
	Summary string `json:"summary,omitempty"`
}

// These are the values of [Notification.State].
const (
	NotificationSent    = "sent"
	NotificationWaiting = "waiting"
	NotificationIgnored = "ignored"
	NotificationMerged  = "merged"
	NotificationHeld    = "held"
	NotificationLimited = "limited"
	NotificationFailing = "failing"
)
