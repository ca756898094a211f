package group

import (
	"slices"

	"github.com/kraftside/kraftside/internal/diagnose/infer"
)

// catalog holds the hypotheses about groups. Its order breaks ties.
var catalog = infer.NewCatalog(
	clusterHypotheses,
	trafficHypotheses,
	infer.InApplication(slices.Concat(frameworkHypotheses, applicationHypotheses, podHypotheses)),
)

// Hypotheses returns the candidate causes of the findings about groups. The result must not be modified.
func Hypotheses() []infer.Hypothesis { return catalog }
