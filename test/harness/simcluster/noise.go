package simcluster

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/internal/protocol/recordbatch"
	"github.com/kraftside/kraftside/metadatalog/record"
)

// keptACL is the only noise that is never removed.
const keptACL = `AccessControlEntryRecord {"id":"bm9pc2UtZ3JvdXAtYWNsAA","resourceType":3,"resourceName":"noise","patternType":3,` +
	`"principal":"User:noise","host":"*","operation":3,"permissionType":3}`

// noise lists metadata records about a user, a client, a topic, a group and a broker that no scenario uses. It can repeat.
var noise = []string{
	`RegisterBrokerRecord {"brokerId":99,"brokerEpoch":1,"fenced":false,"endPoints":[{"name":"PLAINTEXT","host":"noise","port":9092}]}`,
	keptACL,
	`TopicRecord {"name":"noise","topicId":"bm9pc2UtdG9waWMtaWQAAA"}`,
	`PartitionRecord {"topicId":"bm9pc2UtdG9waWMtaWQAAA","partitionId":0,"replicas":[99],"isr":[99],"leader":99}`,
	`AccessControlEntryRecord {"id":"bm9pc2UtdG9waWMtYWNsAA","resourceType":2,"resourceName":"noise","patternType":3,` +
		`"principal":"User:noise","host":"*","operation":3,"permissionType":3}`,
	`UserScramCredentialRecord {"name":"noise","mechanism":1,"iterations":4096}`,
	`ClientQuotaRecord {"entity":[{"entityType":"user","entityName":"noise"}],"key":"consumer_byte_rate","value":1}`,
	`ClientQuotaRecord {"entity":[{"entityType":"client-id","entityName":"noise"}],"key":"consumer_byte_rate","value":1}`,
	`ConfigRecord {"resourceType":2,"resourceName":"noise","name":"retention.ms","value":"1000"}`,
	`ConfigRecord {"resourceType":4,"resourceName":"99","name":"max.connections","value":"1"}`,
	`UserScramCredentialRecord {"name":"noise","mechanism":1,"iterations":8192}`,
	`ConfigRecord {"resourceType":4,"resourceName":"99","name":"max.connections","value":null}`,
	`RemoveAccessControlEntryRecord {"id":"bm9pc2UtdG9waWMtYWNsAA"}`,
	`RemoveUserScramCredentialRecord {"name":"noise","mechanism":1}`,
	`ClientQuotaRecord {"entity":[{"entityType":"user","entityName":"noise"}],"key":"consumer_byte_rate","remove":true}`,
	`ClientQuotaRecord {"entity":[{"entityType":"client-id","entityName":"noise"}],"key":"consumer_byte_rate","remove":true}`,
	`RemoveTopicRecord {"topicId":"bm9pc2UtdG9waWMtaWQAAA"}`,
	`BrokerRegistrationChangeRecord {"brokerId":99,"brokerEpoch":1,"fenced":1}`,
}

// noiseInterval is the time between two noise records in milliseconds. The list then repeats within the period in which
// any fault can have begun.
const noiseInterval = 1500

// WithNoise returns a copy whose metadata log also has unrelated changes. They replace NoOpRecords, so no offset moves.
func (r *Recording) WithNoise() (*Recording, error) {
	noOp, err := encodeRecord(`NoOpRecord {}`)
	noisy, log := *r, slices.Clone(r.logs[metadataLog])
	noisy.logs = maps.Clone(r.logs)
	noisy.logs[metadataLog] = log
	noise := r.unrelatedNoise()
	count, due := 0, r.Start().UnixMilli()
	for i := 0; i < len(log) && err == nil; i++ {
		var b recordbatch.Batch
		b, _, err = recordbatch.Split(log[i].bytes)
		isNoOp := err == nil && b.Count == 1 && bytes.HasSuffix(log[i].bytes, append(noOp, 0)) // a record ends with its number of headers
		if !isNoOp || log[i].at < due {
			continue
		}
		if count%len(noise) == 0 && r.fallsSilent(log[i].at) {
			due = log[i].at + noiseInterval
			continue
		}
		line := noise[count%len(noise)]
		if count++; count > len(noise) && line == keptACL { // that ACL stays, because it ties the user to its own group
			continue
		}
		var value []byte
		if value, err = encodeRecord(line); err == nil {
			log[i].bytes, err = recordbatch.Append(nil, b.Header, []recordbatch.Record{{Offset: b.BaseOffset, Timestamp: b.MaxTimestamp, Value: value}})
		}
		due = log[i].at + noiseInterval
	}
	if err == nil && count < len(noise) {
		err = fmt.Errorf("the metadata log has room for only %d noise records", count)
	}
	return &noisy, err
}

// unrelatedNoise omits the noise's broker if a recorded broker keeps failing. The two would together be a problem of the cluster.
func (r *Recording) unrelatedNoise() []string {
	const routineFencings = 2 // an upgrade and a restart
	hasFlapping := slices.ContainsFunc(r.registrations, func(c registrationChange) bool { return c.Fencings > routineFencings })
	if !hasFlapping || !r.HasReadings() {
		return noise
	}
	return slices.DeleteFunc(slices.Clone(noise), func(line string) bool { return strings.Contains(line, "99") })
}

// fallsSilent reports whether all brokers are down within two rounds of the noise from the given time on. The noise's broker
// would then be the only one that runs, which is not an unrelated change.
func (r *Recording) fallsSilent(from int64) bool {
	for at := from; at < from+2*int64(len(noise))*noiseInterval; at += noiseInterval {
		if !slices.ContainsFunc(r.Brokers(), func(id int32) bool { return r.Responds(id, time.UnixMilli(at)) }) {
			return true
		}
	}
	return false
}

func encodeRecord(line string) ([]byte, error) {
	m, err := delta.ParseRecord(line)
	if err != nil {
		return nil, err
	}
	return record.AppendFrame(nil, m, m.Type().HighestVersion())
}
