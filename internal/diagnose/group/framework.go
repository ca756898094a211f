package group

import (
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
)

// framework is what the rules of all groups need to know about one framework. Its own findings and causes are ordinary rules and
// hypotheses. Each function must check that the group uses the framework, and may be nil.
type framework struct {
	// Delay returns how long a stalled or lagging partition's messages wait by design. It extends the baseline's limits.
	Delay func(*diagnosis, *lag.PartitionLag) int64
	// Revise adapts a finding of any rule, before its causes are tested.
	Revise func(*diagnosis, *engine.Finding)
}

// frameworks holds all frameworks. It does not change after package initialization.
var frameworks []framework

// defineFramework adds a framework to the catalog. It must only be called to initialize a package-level variable.
func defineFramework(f framework) bool {
	frameworks = append(frameworks, f)
	return true
}

// designedDelay returns how long the group's framework lets a partition's messages wait.
func (d *diagnosis) designedDelay(p *lag.PartitionLag) (delay int64) {
	for _, f := range frameworks {
		if f.Delay != nil {
			delay = max(delay, f.Delay(d, p))
		}
	}
	return delay
}

func (d *diagnosis) reviseForFrameworks() {
	for i := range d.Findings {
		for _, f := range frameworks {
			if f.Revise != nil {
				f.Revise(d, &d.Findings[i])
			}
		}
	}
}
