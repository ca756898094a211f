package notify

import (
	"cmp"
	"encoding/json"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"
)

// stateFile is the name of the file that holds a state, in the store's directory.
const stateFile = "notifications.json"

// state is what a Notifier needs in order to neither repeat nor lose messages in a restart.
type state struct {
	Started  time.Time             `json:"started"`
	Firing   []*firingAlert        `json:"firing"`
	Queues   map[string][]*message `json:"queues"`
	Resolved []*resolution         `json:"resolved,omitempty"`
	Copies   []*Record             `json:"copies,omitempty"`
}

// path returns the path of the state file, or "" if there is none.
func (o *Options) path() string {
	if o.Dir == "" {
		return ""
	}
	return filepath.Join(o.Dir, cmp.Or(o.File, stateFile))
}

// storedState returns the encoded state that the Notifier continues from.
func (o *Options) storedState() ([]byte, error) {
	switch {
	case o.Previous != nil && o.Previous.o.Dir == o.Dir:
		return o.Previous.encode()
	case o.Dir == "":
		return nil, fs.ErrNotExist
	}
	return os.ReadFile(o.path())
}

// load restores the stored state. Without a usable one, current problems fire again.
func (n *Notifier) load() {
	var s state
	content, err := n.o.storedState()
	if err == nil {
		err = json.Unmarshal(content, &s)
	}
	if err != nil {
		if !errors.Is(err, fs.ErrNotExist) {
			n.o.Log.Warn("cannot read the notification state; messages may be repeated", "error", err)
		}
		return
	}
	for _, i := range s.Firing {
		if i != nil && len(i.Severities) > 0 {
			// The problem may have ended during the downtime, so it is not re-posted before it has been checked.
			i.confirmed, i.posted = n.started, n.started.Add(-repostInterval/2)
			n.firing[i.Key] = i
		}
	}
	for _, r := range s.Copies {
		if r != nil {
			n.copies[r.Key] = r
		}
	}
	for name := range n.queues {
		n.queues[name] = slices.DeleteFunc(s.Queues[name], func(m *message) bool {
			isCorrupt := m == nil || len(m.Severities) == 0
			return isCorrupt || n.isObsolete(name, m)
		})
	}
	n.resolved = slices.DeleteFunc(s.Resolved, func(r *resolution) bool {
		return r == nil || r.Message == nil || len(r.Message.Severities) == 0
	})
	if !s.Started.IsZero() && s.Started.Before(n.started) {
		n.started = s.Started
	}
}

func (n *Notifier) encode() ([]byte, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	return json.Marshal(state{n.started, slices.Collect(maps.Values(n.firing)), n.queues, n.resolved, slices.Collect(maps.Values(n.copies))})
}

// save stores the state. A failure does not stop notifications, and Update tries again.
func (n *Notifier) save() {
	if n.o.Dir == "" {
		return
	}
	n.saving.Lock()
	defer n.saving.Unlock()
	content, err := n.encode()
	if err == nil {
		err = replaceFile(n.o.path(), content)
	}
	n.isUnsaved.Store(err != nil)
	if n.isNews(stateFile, err) && err != nil {
		n.o.Log.Warn("cannot store the notification state; a restart may repeat or lose messages", "error", err)
	}
}

// Flush stores the state if the last attempt has failed. Call it before the process exits.
func (n *Notifier) Flush() {
	if n.isUnsaved.Load() {
		n.save()
	}
}
