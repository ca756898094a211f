//go:build e2e && unix

package e2e

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/answer/kafkacmd"
	"github.com/kraftside/kraftside/web/api"
)

// testPlaintext runs the command that explain prints for a retired group, which must work without a properties file. The answer comes
// from a sidecar, and from a one-shot query.
func (s *commandStage) testPlaintext(t *testing.T) {
	p := build(t)
	sidecar := p.start(t, s.ControllerBootstrap(), s.Bootstrap(), t.TempDir())
	var address string
	eventually(t, "the sidecar listens", func() (err error) {
		address, err = sidecar.Address()
		return err
	})
	sources := map[string][]string{"sidecar": {"--server", address}, "one-shot": {"--bootstrap-server", s.Bootstrap()[0]}}
	for id := range sources {
		s.joinGroup(t, groups.Classic, id)()
		s.setOffsets(t, kafkacmd.Group{ID: id})
	}
	for id, flags := range sources {
		t.Run(id, func(t *testing.T) {
			var line string
			eventually(t, "explain prints a command", func() error {
				var got struct{ Diagnosis api.Diagnosis }
				if err := p.decode(t, &got, append([]string{"explain", id}, flags...)...); err != nil {
					return err
				}
				for _, f := range got.Diagnosis.Findings {
					if line = f.Command; line != "" {
						return nil
					}
				}
				return fmt.Errorf("the diagnosis is %+v", got.Diagnosis)
			})
			require.Contains(t, s.listGroups(t), id)
			s.Run(t, line)
			require.NotContains(t, s.listGroups(t), id)
		})
	}
}
