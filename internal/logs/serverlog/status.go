package serverlog

import (
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/internal/logs/brokerlog"
	"github.com/kraftside/kraftside/internal/logs/logentry"
	"github.com/kraftside/kraftside/internal/logs/logline"
	"github.com/kraftside/kraftside/kafka"
)

// Runs follows what one log says about its server's last runs. Times without a zone are read as UTC. It is an io.Writer for the text.
type Runs struct {
	brokerlog.Lines
	status brokerlog.Status
	// Node is the server that has written the log, or kafka.NoNode if it does not say.
	Node kafka.NodeID
}

// NewRuns returns the Runs of an empty log.
func NewRuns() *Runs {
	r := &Runs{Node: kafka.NoNode}
	r.Parser = &brokerlog.Parser{Emit: func(*brokerlog.Event) {}, Notify: r.status.Add, Count: r.noteWriter}
	return r
}

func (r *Runs) noteWriter(e *logentry.Entry, _ logline.Time) {
	if r.Node == kafka.NoNode {
		r.Node = e.Writer()
	}
}

// Finish ends the log, and returns what it says.
func (r *Runs) Finish() readings.Log {
	r.Flush()
	return r.status.Reading()
}
