package recording

import (
	"bytes"
	"encoding/json"
	"io/fs"
	"slices"
	"time"

	"github.com/kraftside/kraftside/kafka"
)

// ResponsesFile is the name of the file that holds a recording's responses: one Response per line as JSON, oldest first.
const ResponsesFile = "responses.jsonl"

// Response is something that a sidecar learned from a broker. It remains true until a later Response replaces it.
type Response struct {
	// At is when the response arrived, in Unix milliseconds.
	At   int64 `json:"at"`
	Kind Kind  `json:"kind"`
	// Kind determines which of the other fields are set, and the types of Request and Body.
	Broker  kafka.NodeID    `json:"broker,omitempty"`
	Group   string          `json:"group,omitempty"`
	Request json.RawMessage `json:"request,omitempty"`
	Body    json.RawMessage `json:"body"`
	Error   string          `json:"error,omitempty"`
}

// Kind says what a Response holds.
type Kind string

// These are the kinds of responses.
const (
	// Lag has a lag.Answer as its Body. Its Request, if set, is the []lag.Lookup that was requested.
	Lag Kind = "lag"
	// ShareOffsets has the []lag.ShareOffset of Group as its Body, or an Error.
	ShareOffsets Kind = "shareOffsets"
	// Configs has the []brokerconfig.Config of Broker as its Body.
	Configs Kind = "configs"
	// Rebalancing has the classic groups that Broker reports as rebalancing, as a map[string]*pipeline.Rebalancing.
	Rebalancing Kind = "rebalancing"
	// Signals has a signals.Reading of Broker as its Body.
	Signals Kind = "signals"
	// Disks has the readings.Disks of Broker as its Body.
	Disks Kind = "disks"
	// Traffic has the traffic.Watermarks of each leader as its Body, in a map by broker ID. There is one for each TrafficInterval.
	Traffic Kind = "traffic"
)

// TrafficInterval is the time between two responses of the kind Traffic.
const TrafficInterval = 15 * time.Second

// Has reports whether the recording has a response of a kind.
func (r *Recording) Has(kind Kind) bool {
	return slices.ContainsFunc(r.Responses, func(one Response) bool { return one.Kind == kind })
}

func readResponses(files fs.FS) (all []Response, err error) {
	content, err := ReadFile(files, ResponsesFile)
	if err != nil {
		return nil, err
	}
	for line := range bytes.Lines(content) {
		var r Response
		if err := json.Unmarshal(line, &r); err != nil {
			return nil, err
		}
		all = append(all, r)
	}
	return all, nil
}
