package workload

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/kraftside/kraftside/internal/text/humanize"
)

// This file finds a topic's producers. Kafka does not record their addresses, so only the user or a pod template can name them.

// discoverProducers returns the workloads whose environment or arguments name the topic. They may also be consumers, so those that name a
// group count only if there is no other.
func (f *finder) discoverProducers(ctx context.Context) []*object {
	var producers, others []*object
	for _, o := range f.workloads(ctx, templateKinds, "", "") {
		containers := o.template().Spec.Containers
		switch at := slices.IndexFunc(containers, func(c container) bool { return c.namesTopic(f.ID) }); {
		case at < 0:
		case len(containers[at].groups()) == 0:
			producers = append(producers, o)
		default:
			others = append(others, o)
		}
	}
	if producers == nil {
		producers = others
	}
	return f.followTemplates(ctx, producers)
}

func (c *container) namesTopic(topic string) bool {
	settings := strings.Fields(strings.Join(slices.Concat(c.Command, c.Args), " "))
	if slices.ContainsFunc(settings, adminTool.MatchString) {
		return false
	}
	for i := 1; i < len(settings); i++ {
		if strings.HasPrefix(settings[i-1], "-") && !strings.Contains(settings[i-1], "=") {
			settings[i-1] += "=" + settings[i]
		}
	}
	for _, variable := range c.Env {
		settings = append(settings, variable.Name+"="+variable.Value)
	}
	return slices.ContainsFunc(settings, func(setting string) bool {
		key, value, _ := strings.Cut(setting, "=")
		return strings.Contains(strings.ToLower(key), "topic") && slices.Contains(strings.Split(strings.Trim(value, `"'`), ","), topic)
	})
}

// ProducerLogs returns the logs of the pods that have restarted most, and sentences about them.
func (w *Workload) ProducerLogs(ctx context.Context) (logs []Log, summary string) {
	restarts := func(p *pod) (count int) {
		for _, s := range p.statuses() {
			count += s.RestartCount
		}
		return count
	}
	pods := slices.SortedStableFunc(slices.Values(w.pods), func(a, b *pod) int { return restarts(b) - restarts(a) })
	logs = w.logsOf(ctx, pods, false)
	summary = fmt.Sprintf("%s, found by %s, has %s.", w.top, linkPhrases[w.via], humanize.Count(len(pods), "pod"))
	return logs, strings.Join(append([]string{summary}, w.gaps...), " ")
}
