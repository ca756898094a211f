package recording

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
)

// Snapshot holds a Kubernetes API server's responses at one time.
type Snapshot struct {
	// At is when the objects were listed, and FaultAt when the recording's faults began, in Unix milliseconds.
	At      int64 `json:"at"`
	FaultAt int64 `json:"faultAt"`
	// Lists holds the objects of all namespaces by resource, such as "pods".
	Lists map[string]json.RawMessage `json:"lists"`
	// Logs holds the logs with their timestamps, by LogKey.
	Logs map[string]string `json:"logs"`
}

// SnapshotsFile is the name of the file that holds a recording's snapshots, oldest first.
const SnapshotsFile = "kubernetes.json"

// LogKey identifies the log of a container's current or previous run.
func LogKey(namespace, pod, container string, isPrevious bool) string {
	return fmt.Sprintf("%s/%s/%s/%t", namespace, pod, container, isPrevious)
}

func readSnapshots(files fs.FS) (all []Snapshot, err error) {
	text, err := ReadFile(files, SnapshotsFile)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err == nil {
		err = json.Unmarshal(text, &all)
	}
	return all, err
}
