package alerts

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/alerting/notify"
)

func TestPageSuggestsThePodsOnlyOnKubernetes(t *testing.T) {
	simulate(t, func(w *world) {
		w.Topic("orders", 10)
		reader := w.Reader("billing", "orders", 100)
		w.Run(6 * time.Minute)
		reader.Rate = 0
		w.Run(3 * time.Minute)
		for _, kind := range []string{"stuck", "noConsumers"} {
			require.Equal(t, []string{kind + " critical billing"}, w.active())
			w.rules.IsOnKubernetes = false
			plain := w.observe().Active[0]
			assert.NotContains(t, plain.Remedy+plain.Command, "--pods")

			w.rules.IsOnKubernetes = true
			a := w.observe().Active[0]
			t.Log(a.Summary, a.Evidence, a.Remedy, a.Command)
			assert.Contains(t, a.Remedy, "kraftside explain billing --pods")
			assert.Equal(t, plain.Summary, a.Summary)
			assert.LessOrEqual(t, a.Words(), notify.MaxWords)

			if kind == "stuck" {
				w.Wait(time.Since(w.Now()))
				reader.Leave()
				w.Run(3 * time.Minute)
			}
		}
	})
}

func TestReasonsToBelieveInKubernetes(t *testing.T) {
	simulate(t, func(w *world) {
		w.Topic("orders", 10)
		w.Reader("billing", "orders", 100)
		w.Groups(0, `5 {"groupId":"mailer","memberId":"m"} {"clientId":"mailer-5d86c67777-7828r","subscribedTopicNames":["orders"]}`,
			`3 {"groupId":"mailer"} {"epoch":1,"metadataHash":"$hash orders"}`)
		w.Run(time.Minute)
		o := w.observe()
		assert.False(t, o.mayRunInPods("billing", nil))
		assert.False(t, o.mayRunInPods("billing", map[string]string{"workload": "batch"}))
		assert.True(t, o.mayRunInPods("billing", map[string]string{"workload": "shop/deploy/billing"}))
		assert.True(t, o.mayRunInPods("mailer", nil))
	})
}
