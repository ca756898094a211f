//go:build unix

package scenarios

import (
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
)

// team is some members of a matrix group.
type team []*member

func (all team) do(words ...string) team {
	for _, m := range all {
		m.do(words...)
	}
	return all
}

// hang makes the handlers block on their next message.
func (all team) hang() { all.do("work", "3600000") }

// newMember prepares a member with the library's default timeouts. settings are key-value pairs with their Java names.
func (c *cell) newMember(settings ...string) (m *member) {
	c.started++
	id := c.clientID(c.started)
	switch c.lib {
	case java:
		m = c.start("GroupMember", id).set("bootstrap.servers", c.bootstrap(), "max.poll.records", "5", "fetch.max.wait.ms", "2000")
		if c.user != "" {
			m.set("sasl.jaas.config",
				fmt.Sprintf("org.apache.kafka.common.security.scram.ScramLoginModule required username=%q password=%[1]q;", c.user))
		}
		if c.commits {
			m.set("enable.auto.commit", "false").do("commit")
		}
	case librdkafka:
		m = c.defaultLibrdkafka(fmt.Sprint(c.started), c.protocol, "bootstrap.servers", c.bootstrap(), "client.id", id)
		if c.user != "" {
			m.set("sasl.username", c.user, "sasl.password", c.user)
		}
		if c.commits {
			m.set("enable.auto.commit", "false").do("commit", "0")
		}
	default:
		if m = c.library(c.lib, id); c.user != "" {
			m.set("sasl.username", c.user)
		}
		if c.commits {
			m.do("commit", "next")
		}
	}
	if c.user != "" && c.lib != franzGo {
		m.set("security.protocol", "SASL_PLAINTEXT", "sasl.mechanism", "SCRAM-SHA-256")
	}
	if c.protocol == "consumer" {
		m.set("group.protocol", c.protocol)
	}
	return m.set(settings...)
}

func (c *cell) clientID(member int) string { return fmt.Sprint(c.run.Scenario, "-", member) }

// join starts a member.
func (c *cell) join(m *member, topics ...string) *member {
	if c.protocol == "share" {
		return m.do(append([]string{"share"}, topics...)...)
	}
	return m.do(append([]string{"start"}, topics...)...)
}

// startTeam starts count members that consume a topic.
func (c *cell) startTeam(count int, topic string, settings ...string) (all team) {
	for range count {
		all = append(all, c.join(c.newMember(settings...), topic))
	}
	return all
}

// persist makes Java members keep polling after an error, as the members of the other libraries do.
func (c *cell) persist(all team) team {
	if c.lib == java {
		all.do("persist")
	}
	return all
}

// retry makes the members fail on a message and seek back to it, again and again. They must commit each message.
func (c *cell) retry(all team, partition int32, offset int64) {
	if all.do("work", "100"); c.lib == franzGo {
		all.do("at", fmt.Sprint(partition), fmt.Sprint(offset), "retry")
	} else {
		all.do("retry", fmt.Sprint(partition), fmt.Sprint(offset))
	}
}

// crashAt makes a member stop when it reaches a message.
func (c *cell) crashAt(m *member, partition int32, offset int64) *member {
	if c.lib == franzGo {
		return m.do("at", fmt.Sprint(partition), fmt.Sprint(offset), "fail")
	}
	return m.do("fail", fmt.Sprint(partition), fmt.Sprint(offset))
}

// longSession is a session timeout that outlasts the matrix.
const longSession = 10 * time.Minute

// withLongSession sets the group's session timeout to longSession, and returns the member settings that this needs.
func (c *cell) withLongSession() []string {
	ms := fmt.Sprint(longSession.Milliseconds())
	switch {
	case c.protocol == "consumer":
		c.configure(configOfGroup, c.group, "consumer.session.timeout.ms", ms)
		return nil
	case c.lib == librdkafka: // it rejects a session timeout above the poll interval
		return []string{"session.timeout.ms", ms, "max.poll.interval.ms", ms}
	}
	return []string{"session.timeout.ms", ms}
}

// authenticate makes the next members use the SASL listener as a new user, who may read the group and the topic.
func (c *cell) authenticate(topic string) {
	c.user, c.seeds = c.run.Scenario, c.SecuredBootstrap()[:1]
	created, err := c.Admin().AlterUserSCRAMs(c.t.Context(), nil,
		[]kadm.UpsertSCRAM{{User: c.user, Mechanism: kadm.ScramSha256, Iterations: 4096, Password: c.user}})
	c.must(err)
	c.must(created.Error())
	c.createACLs(mayRead(c.user).Topics(topic).Groups(c.group))
	time.Sleep(3 * time.Second) // the brokers apply both changes asynchronously
}
