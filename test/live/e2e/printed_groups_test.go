//go:build e2e && unix

package e2e

import (
	"errors"
	"fmt"
	"maps"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/kafkacmd"
	"github.com/kraftside/kraftside/test/harness/groupmember"
)

// groupOffsets holds a group's committed offsets, or a share group's start offsets, by "TOPIC/PARTITION".
type groupOffsets map[string]int64

// testGroup takes one group through the states in which the rules print each command. Its members subscribe to orders and -returns.
func (s *commandStage) testGroup(t *testing.T, kind groups.Type, id string) {
	g := kafkacmd.Group{ID: id, Type: kind.String()}
	s.joinGroup(t, kind, id)()
	s.setOffsets(t, g)

	t.Run("ResetOffsets", func(t *testing.T) {
		want := s.offsetsOf(t, g)
		maps.Copy(want, groupOffsets{"-returns/0": 4, "orders/1": 7})
		s.do(t, g.ResetOffsets([]kafkacmd.Offset{{Topic: "-returns", Offset: 4}, {Topic: "orders", Partition: 1, Offset: 7}}))
		require.Equal(t, want, s.offsetsOf(t, g))
	})
	t.Run("DeleteOffsets", func(t *testing.T) {
		defer s.joinGroup(t, kind, id)()
		want := s.offsetsOf(t, g)
		require.Contains(t, want, "-retired/0")
		if command := g.DeleteOffsets("-retired"); command != (kafkacmd.Command{}) {
			s.do(t, command)
			delete(want, "-retired/0")
			delete(want, "-retired/1")
		} else { // no command is printed, so the tool must be unable to do it
			require.Equal(t, groups.Share, kind)
			output, err := s.Try(t, fmt.Sprintf("kafka-share-groups.sh --bootstrap-server %s --delete-offsets --group=%s --topic=-retired",
				s.Bootstrap()[0], humanize.ShellWord(id)))
			require.Regexp(t, `(?i)not empty`, fmt.Sprint(output, err))
		}
		require.Equal(t, want, s.offsetsOf(t, g))
	})
	t.Run("Delete", func(t *testing.T) { s.testDelete(t, g) })
}

func (s *commandStage) testDelete(t *testing.T, g kafkacmd.Group) {
	want := s.listGroups(t)
	require.Equal(t, g.Type+" empty", want[g.ID])
	delete(want, g.ID)
	s.do(t, g.Delete())
	require.Equal(t, want, s.listGroups(t))
}

// joinGroup adds a member to a group, and returns a function that removes the member.
func (s *commandStage) joinGroup(t *testing.T, kind groups.Type, id string) (leave func()) {
	topics := []string{"orders", "-returns"}
	if kind == groups.Classic {
		m := groupmember.ForTest(t, nil, kgo.SeedBrokers(s.Bootstrap()...), kgo.ConsumerGroup(id), kgo.ConsumeTopics(topics...), kgo.DisableAutoCommit())
		eventually(t, "the member joins", func() error {
			if state := s.listGroups(t)[id]; state != "classic stable" {
				return fmt.Errorf("the group is %q", state)
			}
			return nil
		})
		return m.Close
	}
	m := &autoMember{kind: kind, id: id, topics: topics, member: fmt.Sprintf("member-%024d", 0)}
	beat := func() error {
		if err := m.find(within(t), s.client); err != nil {
			return err
		}
		code, err := m.heartbeat(within(t), s.client.Broker(int(m.coordinator)))
		return errors.Join(err, kerr.ErrorForCode(code))
	}
	eventually(t, "the member joins", beat)
	return func() {
		m.epoch = -1
		require.NoError(t, beat())
	}
}

// listGroups returns the type and the state of each group, such as "share empty".
func (s *commandStage) listGroups(t *testing.T) map[string]string {
	all := map[string]string{}
	eventually(t, "the groups are listed", func() error {
		resp, err := kmsg.NewPtrListGroupsRequest().RequestWith(within(t), s.client)
		if err != nil {
			return err
		}
		for _, g := range resp.Groups {
			all[g.Group] = strings.ToLower(g.GroupType + " " + g.GroupState)
		}
		return kerr.ErrorForCode(resp.ErrorCode)
	})
	return all
}

// setOffsets gives an empty group offset 2 in every partition.
func (s *commandStage) setOffsets(t *testing.T, g kafkacmd.Group) {
	var offsets kadm.Offsets
	for _, topic := range commandTopics {
		offsets.AddOffset(topic, 0, 2, -1)
		offsets.AddOffset(topic, 1, 2, -1)
	}
	eventually(t, "the offsets are set", func() (err error) {
		if g.Type == "share" {
			_, err = s.admin.AlterShareGroupOffsets(within(t), g.ID, offsets)
		} else {
			err = s.admin.CommitAllOffsets(within(t), g.ID, offsets)
		}
		if got := s.offsetsOf(t, g); err == nil && len(got) != 2*len(commandTopics) {
			return fmt.Errorf("the offsets are %v", got)
		}
		return err
	})
}

func (s *commandStage) offsetsOf(t *testing.T, g kafkacmd.Group) groupOffsets {
	all := groupOffsets{}
	add := func(topic string, partition int32, offset int64) {
		if offset >= 0 {
			all[fmt.Sprint(topic, "/", partition)] = offset
		}
	}
	if g.Type == "share" {
		described, err := s.admin.DescribeShareGroupOffsets(within(t), g.ID)
		require.NoError(t, errors.Join(err, described.Error()))
		described[g.ID].Offsets.Each(func(o kadm.ShareOffset) { add(o.Topic, o.Partition, o.StartOffset) })
		return all
	}
	fetched, err := s.admin.FetchOffsets(within(t), g.ID)
	require.NoError(t, errors.Join(err, fetched.Error()))
	fetched.Each(func(o kadm.OffsetResponse) { add(o.Topic, o.Partition, o.At) })
	return all
}
