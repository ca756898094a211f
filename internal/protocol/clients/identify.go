package clients

import (
	"bytes"
	"strings"

	"github.com/kraftside/kraftside/internal/protocol/consumerprotocol"
)

// Group holds the properties of a group that reveal its members' library. Any field may be empty.
type Group struct {
	ID string
	// Type is "classic", "consumer", "share" or "streams".
	Type string
	// ProtocolType, Assignor and Leader are set for a classic group. Leader is a member ID.
	ProtocolType, Assignor, Leader string
	// Topics lists the subscribed topics.
	Topics  []string
	Members []Member
}

// Member holds the properties of a group member that reveal its library.
type Member struct {
	ID, ClientID string
	// Classic is set if the member uses the classic protocol, which a member of a consumer group may do too.
	Classic bool
	// Subscription and Assignment are the protocol data of a classic group member, or nil if they are unknown.
	Subscription, Assignment []byte
}

// Identify returns the libraries that the group's members may use. If one library fits all members, they are assumed
// to use the same library. Otherwise, the result holds the candidates of every member. Set.Name names the library if
// there is only one candidate.
func (g *Group) Identify() Set {
	common, either := ^Set(0), Set(0)
	for i := range g.Members {
		s := g.IdentifyMember(&g.Members[i])
		common, either = common&s, either|s
	}
	switch {
	case len(g.Members) == 0:
		return Unknown
	case common.Libraries() == 0:
		return either & (Unknown | Unconfirmed)
	}
	return common
}

// IdentifyMember returns the libraries that a member of g may use, judging from that member alone. It ignores
// g.Members. The protocol data takes precedence over the client ID, which applications can choose freely.
func (g *Group) IdentifyMember(m *Member) Set {
	s, tag := g.libraries(m), g.framework(m)
	if library := frameworks[tag].library; s.MayBe(library) {
		return library | tag
	}
	return s
}

func (g *Group) libraries(m *Member) Set {
	if s := g.byAssignor(m); s != 0 {
		return s
	}
	s, named := g.byShape(m), byDefaultClientID(m.ClientID)
	switch {
	case named != 0 && (s.MayBe(named) || m.Classic && s.Name() == ""):
		return named
	case g.isJavaClientID(m.ClientID) && s.MayBe(Java):
		return Java
	case s == Unknown:
		return s
	}
	return s | Unconfirmed
}

// byAssignor returns the library that names the group's protocol or assignor, or 0.
func (g *Group) byAssignor(m *Member) Set {
	switch {
	case g.Type == "streams", g.ProtocolType == "connect", g.Assignor == "stream":
		return Java
	case m.Classic && g.Assignor == "RoundRobinAssigner":
		return KafkaJS
	case m.Classic && g.Assignor == "rack-affinity":
		return KafkaGo
	}
	return 0
}

// byShape returns the libraries that encode their protocol data as the member does.
func (g *Group) byShape(m *Member) Set {
	switch {
	case !m.Classic:
		return byMemberID(m.ID)
	case g.ProtocolType != "consumer":
		return Unknown
	}
	return g.bySubscription(m)
}

// byMemberID recognizes a library from a member ID that the client generated (KIP-1082). All libraries encode a UUID in
// base64, but only franz-go pads it, and only librdkafka uses the standard alphabet instead of the URL alphabet.
func byMemberID(id string) Set {
	const uuidLength = 22
	switch {
	case strings.HasSuffix(id, "=="):
		return FranzGo
	case len(id) == uuidLength && strings.ContainsAny(id, "+/"):
		return Librdkafka
	}
	return Java | Librdkafka
}

// bySubscription recognizes a library from the version and user data of a classic member's subscription.
func (g *Group) bySubscription(m *Member) Set {
	e := consumerprotocol.Subscription(m.Subscription)
	null, empty := e.UserData == nil, e.UserData != nil && len(e.UserData) == 0
	switch {
	case !e.Complete && e.Version == 1 && null:
		return KafkaGo
	case !e.Complete:
		return Unknown
	case e.Version >= 3 && null:
		return Java | FranzGo
	case e.Version >= 3 && empty:
		return Librdkafka
	case e.Version >= 3:
		return g.byStickyData(m, e.UserData)
	case e.Version > 0 && null:
		return Java | FranzGo | Sarama
	case e.Version > 0 && empty:
		return Librdkafka | KafkaPython
	case null:
		return Java | FranzGo | Sarama
	case empty: // including old releases of Java and librdkafka
		return Java | Librdkafka | KafkaJS | KafkaPython | Aiokafka
	}
	return Unknown &^ KafkaGo
}

// byStickyData recognizes a library from the non-empty user data of a subscription with version 3 or later.
func (g *Group) byStickyData(m *Member, data []byte) Set {
	switch {
	case !strings.HasSuffix(g.Assignor, "sticky"):
	case g.Assignor == "cooperative-sticky" && len(data) == 4 && string(data) != "\x00\x00\x00\x00":
		return Java // only the generation; the other libraries start with a list of partitions
	case m.ID == g.Leader && bytes.Equal(consumerprotocol.Assignment(m.Assignment).UserData, data):
		return Librdkafka // as the leader, it copies each member's user data to that member's assignment
	}
	return Java | Librdkafka | FranzGo
}

// IsDefaultClientID reports whether id is a library's default, which says nothing about the application.
func IsDefaultClientID(id string) bool { return byDefaultClientID(id) != 0 }

// byDefaultClientID returns the library whose name is in its default client ID, or 0 if id is no such default.
func byDefaultClientID(id string) Set {
	versioned := func(prefix string) bool {
		rest, ok := strings.CutPrefix(id, prefix)
		return ok && rest != "" && isDigit(rest[0]) && strings.Contains(rest, ".")
	}
	switch {
	case id == "rdkafka":
		return Librdkafka
	case id == "kgo":
		return FranzGo
	case id == "sarama":
		return Sarama
	case id == "kafkajs":
		return KafkaJS
	case strings.HasSuffix(id, "(github.com/segmentio/kafka-go)"):
		return KafkaGo
	case versioned("kafka-python-"):
		return KafkaPython
	case versioned("aiokafka-"):
		return Aiokafka
	}
	return 0
}

// isJavaClientID reports whether id has the form that the Java consumer, Kafka Streams or Kafka Connect generates.
func (g *Group) isJavaClientID(id string) bool {
	return g.ID != "" && strings.HasPrefix(id, "consumer-"+g.ID+"-") || strings.HasPrefix(id, "connector-consumer-") || isStreamsClientID(id)
}

func isDigit(c byte) bool { return '0' <= c && c <= '9' }
