package access

import (
	"cmp"
	"fmt"
	"net"
	"slices"
	"strings"

	"github.com/kraftside/kraftside/internal/config"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/kafkacmd"
	"github.com/kraftside/kraftside/kafka"
)

// FirstACLWarning must accompany every kafka-acls.sh command.
const FirstACLWarning = "with allow.everyone.if.no.acl.found=true, as on Amazon MSK, a resource's first ACL locks out " +
	"all other principals, so grant them access first"

// iamPermissions holds the Amazon MSK action and resource that provide each kind of data. AWS lists AlterGroup as a
// dependency of ReadData, but kraftside never joins a group, and so should not need it.
var iamPermissions = map[Data]struct{ action, resource string }{
	Topics:        {"DescribeTopic", "topic/CLUSTER/UUID/*"},
	UsedTopics:    {"DescribeTopic", "topic/CLUSTER/UUID/*"},
	Groups:        {"DescribeGroup", "group/CLUSTER/UUID/*"},
	Offsets:       {"DescribeTopic and kafka-cluster:ReadData", "topic/CLUSTER/UUID/" + kafka.OffsetsTopic},
	TopicConfigs:  {"DescribeTopicDynamicConfiguration", "topic/CLUSTER/UUID/*"},
	BrokerConfigs: {"DescribeClusterDynamicConfiguration", "cluster/CLUSTER/UUID"},
	Reassignments: {"DescribeCluster", "cluster/CLUSTER/UUID"},
}

// Do returns the command or advice that fixes a failed check, or "". addsACL reports that it is a kafka-acls.sh command.
func (c *Check) Do(settings *config.Config) (do string, addsACL bool) {
	k := &settings.Kafka
	if c.ACL == "" {
		return c.Advice, false
	}
	if usesIAM(k) { // Kafka's ACLs have no effect on such a principal
		p, exists := iamPermissions[c.Data]
		if !exists {
			return "", false
		}
		return fmt.Sprintf("in the IAM policy, allow kafka-cluster:%s on arn:aws:kafka:REGION:ACCOUNT:%s", p.action, p.resource), false
	}
	user := k.User()
	if c.ACL == controllerFetchACL {
		user = cmp.Or(settings.Controllers.User(), "CONTROLLERS_PRINCIPAL")
	}
	if user == "" && k.IsPlaintext() { // DefaultKafkaPrincipalBuilder
		user = "ANONYMOUS"
	} else if user == "" {
		user = "PRINCIPAL"
	}
	to := kafkacmd.Connection{Bootstrap: k.Bootstrap[0]}
	if !k.IsPlaintext() {
		to.ConfigFile = kafkacmd.AdminProperties
	}
	return kafkacmd.AddACL("--allow-principal " + humanize.ShellWord("User:"+user) + " " + c.ACL).Line(to), true
}

// usesIAM reports whether Amazon MSK authorizes the client by an IAM policy. With OAUTHBEARER, MSK accepts only
// IAM tokens.
func usesIAM(k *config.Kafka) bool {
	host, _, _ := net.SplitHostPort(k.Bootstrap[0]) // validated when the configuration was loaded
	labels := strings.Split(strings.ToLower(host), ".")
	isMSK := slices.Contains(labels, "amazonaws") && (slices.Contains(labels, "kafka") || slices.Contains(labels, "kafka-serverless"))
	return k.SASL.Mechanism == config.AWSMSKIAM || k.SASL.Mechanism == config.OAuthBearer && isMSK
}

// DeniedTopics returns the failed check for topics that groups use, and that the principal may not describe.
func DeniedTopics(names []string) Check {
	const maxInCommand = 20
	var acl strings.Builder
	acl.WriteString("--operation Describe")
	for _, name := range names[:min(len(names), maxInCommand)] {
		acl.WriteString(" --topic " + humanize.ShellWord(name))
	}
	return Check{
		Data: UsedTopics, ACL: acl.String(),
		Problem: "not authorized to describe " + humanize.And(humanize.Limit(humanize.Names(names), humanize.MaxListed)),
	}
}

// HasSeparatePrincipal reports whether the controllers.* settings identify the client differently from kafka.*.
func HasSeparatePrincipal(c *config.Config) bool {
	return identityOf(&c.Controllers) != identityOf(&c.Kafka.Security)
}

// identity holds the settings from which Kafka derives a principal.
type identity struct {
	username, tokenFile                    string
	kerberosPrincipal, keytab, ticketCache string
	certFile, keystoreFile                 string
	certText                               config.Secret
}

func identityOf(s *config.Security) identity {
	a, t := &s.SASL, &s.TLS
	if a.Mechanism == config.NoSASL { // a SASL listener ignores the certificate's subject
		return identity{certFile: t.CertFile, keystoreFile: t.KeystoreFile, certText: t.CertText}
	}
	return identity{
		username: a.Username, tokenFile: a.TokenFile,
		kerberosPrincipal: a.Kerberos.Principal, keytab: a.Kerberos.KeytabFile, ticketCache: a.Kerberos.TicketCache,
	}
}
