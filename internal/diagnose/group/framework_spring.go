package group

import (
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/protocol/clients"
	"github.com/kraftside/kraftside/internal/text/humanize"
)

var _ = defineFramework(framework{
	Delay:  func(_ *diagnosis, p *lag.PartitionLag) int64 { return retryDelay(p.Topic) },
	Revise: (*diagnosis).reviseForSpring,
})

func isRetryTopic(topic string) bool {
	suffix, _ := clients.RetryTier(topic)
	return suffix != ""
}

func retryDelay(topic string) int64 {
	_, delay := clients.RetryTier(topic)
	return delay
}

func (d *diagnosis) reviseForSpring(f *engine.Finding) {
	lacksConsumer := f.Kind == "noConsumers" || f.Kind == "topicUnsubscribed"
	if lacksConsumer && d.objective() == 0 && f.IsOnlyAbout(clients.IsDeadLetterTopic) {
		f.Severity, f.Persists = engine.Info, false
		f.Text.LeadWith("A dead letter topic need not have a consumer.")
	}
	for topic := range f.Partitions {
		if delay := retryDelay(topic); delay > 0 && len(f.Partitions) == 1 && f.Rule.Problem == engine.ProgressProblem {
			f.Text.LeadWith("The topic's name suggests a retry delay of " + humanize.Millis(delay) + ".")
		}
	}
}
