//go:build e2e && unix

package e2e

import (
	"fmt"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/internal/text/kafkacmd"
	"github.com/kraftside/kraftside/web/api"
)

// testPlaintext runs the command that explain prints for a leftover throttle, which must work without a properties file. The answer
// comes from a sidecar, and from a one-shot query.
func (s *commandStage) testPlaintext(t *testing.T) {
	p := build(t)
	sidecar := p.start(t, s.ControllerBootstrap(), s.Bootstrap(), t.TempDir())
	var address string
	eventually(t, "the sidecar listens", func() (err error) {
		address, err = sidecar.Address()
		return err
	})
	sources := map[string][]string{"sidecar": {"--server", address}, "one-shot": {"--bootstrap-server", s.Bootstrap()[0]}}
	const throttled = "leader.replication.throttled.replicas"
	rate := kafkacmd.Entity{Type: "brokers", Name: new("1")}
	s.do(t, kafkacmd.SetConfig("leader.replication.throttled.rate", "1000000", rate))
	defer s.do(t, kafkacmd.SetConfig("leader.replication.throttled.rate", "", rate))
	for source, flags := range sources {
		t.Run(source, func(t *testing.T) {
			replicas := func() string { return s.dynamicConfig(t, kmsg.ConfigResourceTypeTopic, "orders", throttled) }
			s.do(t, kafkacmd.SetConfig(throttled, "0:1", kafkacmd.Entity{Type: "topics", Name: new("orders")}))
			awaitEqual(t, "0:1", replicas)
			var line string
			eventually(t, "explain prints a command", func() error {
				var got struct{ Diagnosis api.Diagnosis }
				if err := p.decode(t, &got, append([]string{"explain", "--cluster"}, flags...)...); err != nil {
					return err
				}
				for _, f := range got.Diagnosis.Findings {
					if line = f.Command; line != "" {
						return nil
					}
				}
				return fmt.Errorf("the diagnosis is %+v", got.Diagnosis)
			})
			s.Run(t, line)
			awaitEqual(t, "", replicas)
		})
	}
}
