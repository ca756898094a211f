package group

import (
	"math"

	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/diagnose/infer"
	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
	"github.com/kraftside/kraftside/internal/text/wording"
)

const (
	second = 1000
	minute = 60 * second
	hour   = 60 * minute
	never  = math.MaxInt64
)

// These are the symptoms that rules report.
const (
	stalled     = rootcause.Stalled
	slow        = rootcause.Slow
	cannotJoin  = rootcause.CannotJoin
	rebalancing = rootcause.Rebalancing
	repeating   = rootcause.Repeating
	skipping    = rootcause.Skipping
)

// These are the places.
const (
	inCluster              = rootcause.InCluster
	inApplication          = rootcause.InApplication
	inApplicationOrNetwork = rootcause.InApplicationOrNetwork
	inTraffic              = rootcause.InTraffic
)

type (
	symptoms  = []rootcause.Symptom
	questions = []*question
)

// findingText is the text of a finding.
type findingText = wording.Diagnosis

// These are named in almost every file.
type (
	rule       = engine.Definition[*diagnosis]
	partitions = engine.Partitions
	period     = engine.Period
	fact       = infer.Fact
	question   = infer.Question
	hypothesis = infer.Hypothesis
	judgment   = infer.Judgment
)
