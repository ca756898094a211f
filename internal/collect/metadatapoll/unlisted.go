package metadatapoll

import (
	"context"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/internal/kafkaclient"
	"github.com/kraftside/kraftside/internal/replay/pollreport"
	"github.com/kraftside/kraftside/internal/requests/refusal"
)

// maxLookups limits the topics that one poll requests by name.
const maxLookups = 1000

// unlisted holds what is known about the topics that a listing omits. A broker silently omits the topics that the
// principal may not describe. With allow.everyone.if.no.acl.found=true, those are the topics that have ACLs for other
// principals, so only a request for the topic itself shows whether it is hidden or does not exist.
type unlisted struct {
	topics *pollreport.Topics
	// wildcardDenied is set if a made-up topic may not be described, which suggests that some topics are hidden.
	wildcardDenied bool
	// deniedDue is when denied requests are sent again. Brokers log each denial.
	deniedDue time.Time
}

// hidesTopics reports whether the principal is known to lack access to some topics.
func (u *unlisted) hidesTopics() bool { return u.wildcardDenied || len(u.topics.Denied()) > 0 }

// lookUpUnlisted requests the missing topics by name. The broker must let a request disable topic creation.
func (d *details) lookUpUnlisted(ctx context.Context, via kmsg.Requestor, missing []string, c *cluster) {
	u, lookups := &d.unlisted, make(map[string]pollreport.Lookup, len(missing))
	retryDenied := time.Now().After(u.deniedDue)
	req := kmsg.NewPtrMetadataRequest()
	req.AllowAutoTopicCreation = false
	if retryDenied {
		req.Topics = append(req.Topics, kmsg.MetadataRequestTopic{Topic: new(kafkaclient.ProbeName)})
	}
	for _, name := range missing {
		if lookups[name] = pollreport.Inconclusive; u.topics.Lookup(name) == pollreport.Denied && !retryDenied {
			lookups[name] = pollreport.Denied
		} else if c.mayDisableCreation && len(req.Topics) < maxLookups {
			req.Topics = append(req.Topics, kmsg.MetadataRequestTopic{Topic: &name})
		}
	}
	if u.topics = (&pollreport.Topics{Lookups: lookups}); len(req.Topics) == 0 {
		return
	}
	d.try(ctx, kmsg.Metadata, func(ctx context.Context) error {
		resp, err := req.RequestWith(ctx, via)
		if err != nil {
			return err
		}
		for _, t := range resp.Topics {
			switch {
			case t.Topic == nil:
			case *t.Topic == kafkaclient.ProbeName:
				u.wildcardDenied = lookupOf(t.ErrorCode) == pollreport.Denied
			case lookups[*t.Topic] != pollreport.Pending:
				lookups[*t.Topic] = lookupOf(t.ErrorCode)
			}
		}
		if retryDenied {
			u.deniedDue = time.Now().Add(refusedInterval)
		}
		return refusal.ForCode(resp.ErrorCode)
	})
}

func lookupOf(code int16) pollreport.Lookup {
	switch code {
	case kerr.TopicAuthorizationFailed.Code:
		return pollreport.Denied
	case kerr.UnknownTopicOrPartition.Code, kerr.InvalidTopicException.Code:
		return pollreport.Absent
	}
	return pollreport.Inconclusive
}
