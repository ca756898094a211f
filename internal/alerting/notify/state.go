package notify

import (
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

// load restores the stored state. Without a usable file, current problems fire again.
func (n *Notifier) load() {
	if n.o.Dir == "" {
		return
	}
	var s state
	content, err := os.ReadFile(filepath.Join(n.o.Dir, stateFile))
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
			return isCorrupt || time.Since(m.At) >= maxAge && !m.Resolved
		})
	}
	n.resolved = slices.DeleteFunc(s.Resolved, func(r *resolution) bool {
		return r == nil || r.Message == nil || len(r.Message.Severities) == 0
	})
	if !s.Started.IsZero() && s.Started.Before(n.started) {
		n.started = s.Started
	}
}

// save stores the state. A failure does not stop notifications.
func (n *Notifier) save() {
	if n.o.Dir == "" {
		return
	}
	n.saving.Lock()
	defer n.saving.Unlock()
	n.mu.Lock()
	content, err := json.Marshal(state{n.started, slices.Collect(maps.Values(n.firing)), n.queues, n.resolved, slices.Collect(maps.Values(n.copies))})
	n.mu.Unlock()
	if err == nil {
		err = replaceFile(filepath.Join(n.o.Dir, stateFile), content)
	}
	if n.isNews(stateFile, err) && err != nil {
		n.o.Log.Warn("cannot store the notification state; a restart may repeat or lose messages", "error", err)
	}
}

// replaceFile replaces a file atomically.
func replaceFile(path string, content []byte) error {
	f, err := os.OpenFile(path+".new", os.O_CREATE|os.O_TRUNC|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	_, err = f.Write(content)
	if err = errors.Join(err, f.Sync(), f.Close()); err != nil {
		return err
	}
	return os.Rename(f.Name(), path)
}
