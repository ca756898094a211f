//go:build unix

package scenarios

import (
	"fmt"
	"time"

	"github.com/kraftside/kraftside/test/replay/score"
)

// jobFaults returns Flink and Parallel Consumer applications, which commit on their own schedule.
func jobFaults() []scenario {
	const checkpoint = 10 * time.Second
	interval, memberless := fmt.Sprint(checkpoint.Milliseconds()), []string{"noConsumers", "commitsWithoutMembers", empty}
	young := outage("one of two jobs with the same group ID fails", checkpoint, because("checkpointsStopped"), memberless...)
	young.PageWithin = 7 * time.Minute // it has run for less than 5 min, so its stall is critical only after 5 min
	return []scenario{
		{
			name: "flink-crashed", batch: "baselines", client: "Flink",
			truth: score.Truth{
				Fault:  "a job without members that committed every 10 s crashes",
				Causes: []string{"noConsumers", "stuck"}, Ongoing: true, Pages: true,
				Interval: 10 * time.Second, PageWithin: score.HabitDeadline(10 * time.Second),
				Symptoms: []string{"commitsWithoutMembers", empty, "cause/checkpointsStopped"},
			},
			play: func(s *reproduction) {
				start := func() *member { return s.flink().do("start", orders, "10000") }
				s.at(3.7)
				m := start()
				s.at(deathsBegin + 0.4)
				s.begin()
				m.kill()
				s.askAt(deathsAsked)
				s.repairAt(deathsRepaired+1, func() { start() }, orders)
			},
		},
		{
			name: "flink-crash-loop", batch: "frameworks", client: "Flink",
			truth: outage("the job throws on every message, and keeps restarting", checkpoint, because("checkpointsStopped"), memberless...),
			play: func(s *reproduction) {
				s.at(2.9)
				m := s.flink().do("start", orders, interval)
				s.failAt(0.8)
				m.do("fail", orders)
			},
		},
		{
			name: "flink-shared-id", batch: "frameworks", client: "Flink",
			truth: young,
			play: func(s *reproduction) {
				s.at(3.4)
				m := s.flink().do("start", orders, interval).do("start", payments, interval)
				s.at(frameworksFail + 1)
				s.beginIn(payments, 0, 1)
				m.do("fail", payments)
			},
		},
		{
			name: "parallel-blocked", batch: "frameworks", client: "Parallel Consumer",
			truth: score.Truth{
				Fault: "one message is retried forever, while later ones are processed", Causes: []string{"messagesUnfinished"}, Ongoing: true,
			},
			play: func(s *reproduction) {
				in := s.feed(s.group + "-in")
				s.at(4)
				s.parallelConsumer().do("fail", "poison").do("start", in)
				s.at(frameworksFail + 0.1)
				s.beginIn(in, 0)
				s.poison(in)
			},
		},
	}
}
