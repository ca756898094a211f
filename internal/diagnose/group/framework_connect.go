package group

import (
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/facts/connect"
	"github.com/kraftside/kraftside/internal/text/kafkacmd"
)

var _ = defineFramework(framework{Delay: (*diagnosis).pausedFor, Revise: (*diagnosis).reviseForConnect})

// pausedFor returns for how much of a stall the connector was paused, if it has been resumed since.
func (d *diagnosis) pausedFor(p *lag.PartitionLag) int64 {
	name := d.connector()
	if name == "" || p.State != lag.Stalled {
		return 0
	}
	c := d.statusOf(name)
	if c == nil || c.State != connect.Running || c.Previous != connect.Paused && c.Previous != connect.Stopped {
		return 0
	}
	return max(0, c.Since-(d.lag.At-d.stalledFor(p).Least()))
}

func (d *diagnosis) reviseForConnect(f *engine.Finding) {
	if f.Kind == "noConsumers" && d.connector() != "" {
		f.Text.Remedy, f.Text.Command = "Do not delete the group, which holds the connector's offsets.", kafkacmd.Command{}
		if f.Severity == engine.Info { // otherwise the causes give the next step
			f.Text.Remedy = "Request the connector's state with " + restCall("GET", d.connector(), "status") + ". " + f.Text.Remedy
		}
	}
}
