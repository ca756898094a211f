package safety

import (
	"fmt"

	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/web/api"
)

// maxNamed limits the topics or groups that one result names.
const maxNamed = 3

// affecting returns a sentence that follows another without a period, and names some partitions.
func affecting(p *api.PartitionCount) string {
	named, shown := make(map[string][]int32), 0
	for _, one := range p.First {
		if _, isNamed := named[one.Topic]; !isNamed && len(named) == maxNamed {
			break
		}
		named[one.Topic] = append(named[one.Topic], one.Partition)
		shown++
	}
	if more := p.Count - shown; more > 0 {
		return fmt.Sprintf(". This affects %s and %d more", humanize.Partitions(named), more)
	}
	return ". This affects " + humanize.Partitions(named)
}

func addPartition(to *api.PartitionCount, topic string, number int32) {
	const maxListed = 50
	if to.Count++; len(to.First) < maxListed {
		to.First = append(to.First, api.NamedPartition{Topic: topic, Partition: number})
	}
}

func partitionsAre(p *api.PartitionCount) string {
	return humanize.Plural(p.Count, "partition is", "partitions are")
}
