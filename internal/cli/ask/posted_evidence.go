package ask

import (
	"encoding/json"

	"github.com/kraftside/kraftside/web/api"
)

// postedEvidence is what the later calls of Group and Rebalances send along. They must all be about the same group.
type postedEvidence struct {
	api.GroupEvidence
	// These are the bodies of the two requests, or nil.
	forGroup, forRebalances []byte
}

// UseBrokerLog adds the events of the brokers' logs to the evidence.
func (c *Client) UseBrokerLog(log *api.BrokerLog) (err error) {
	c.evidence.Events = log.Events
	c.evidence.forRebalances, err = json.Marshal(log)
	c.evidence.forGroup = c.evidence.forRebalances
	return err
}

// UseApplicationFacts adds what the application's logs and pods say to the evidence. Either may be nil. Call it after UseBrokerLog.
func (c *Client) UseApplicationFacts(client *api.ClientFacts, pods *api.PodFacts) (err error) {
	c.evidence.Client, c.evidence.Pods = client, pods
	c.evidence.forGroup, err = json.Marshal(c.evidence.GroupEvidence)
	return err
}
