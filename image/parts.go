package image

import (
	"encoding/binary"
	"slices"
	"strings"

	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/metadatalog/record"
)

// PartKey identifies a part, which is one item of non-topic metadata such as a broker registration, a feature level or
// a config entry. Keys sort by kind. A store keeps one record per key, so a change rewrites only one row.
type PartKey string

// These constants identify the kind of non-topic metadata item (part), and are stored in the first byte of a PartKey.
const (
	featurePart    = 'f'
	brokerPart     = 'b'
	controllerPart = 'c'
	configPart     = 'g'
	quotaPart      = 'q'
	producerPart   = 'p'
	aclPart        = 'a'
	scramPart      = 's'
	tokenPart      = 't'
)

// PartOf returns the key of the non-topic metadata item (part) that record m creates, changes or removes. Parts
// correspond to the records that Write emits. It returns false for topic records and for records that do not affect the
// image.
func PartOf(m record.Message) (PartKey, bool) {
	switch r := m.(type) {
	case *record.FeatureLevelRecord:
		return partKey(featurePart, r.Name), true
	// All broker records modify the registration, which a snapshot stores as a single record.
	case *record.RegisterBrokerRecord:
		return nodeKey(brokerPart, r.BrokerID), true
	case *record.UnregisterBrokerRecord:
		return nodeKey(brokerPart, r.BrokerID), true
	case *record.BrokerRegistrationChangeRecord:
		return nodeKey(brokerPart, r.BrokerID), true
	case *record.FenceBrokerRecord:
		return nodeKey(brokerPart, r.ID), true
	case *record.UnfenceBrokerRecord:
		return nodeKey(brokerPart, r.ID), true
	case *record.RegisterControllerRecord:
		return nodeKey(controllerPart, r.ControllerID), true
	case *record.UnregisterControllerRecord:
		return nodeKey(controllerPart, r.ControllerID), true
	case *record.ConfigRecord:
		return partKey(configPart, string([]byte{byte(r.ResourceType)}), r.ResourceName, r.Name), true
	case *record.ProducerIdsRecord:
		return partKey(producerPart), true
	}
	return securityPartOf(m)
}

func securityPartOf(m record.Message) (PartKey, bool) {
	switch r := m.(type) {
	case *record.ClientQuotaRecord:
		return quotaRecordKey(r), true
	case *record.AccessControlEntryRecord:
		return partKey(aclPart, string(r.ID[:])), true
	case *record.RemoveAccessControlEntryRecord:
		return partKey(aclPart, string(r.ID[:])), true
	case *record.UserScramCredentialRecord:
		return partKey(scramPart, string([]byte{byte(r.Mechanism)}), r.Name), true
	case *record.RemoveUserScramCredentialRecord:
		return partKey(scramPart, string([]byte{byte(r.Mechanism)}), r.Name), true
	case *record.DelegationTokenRecord:
		return partKey(tokenPart, r.TokenID), true
	case *record.RemoveDelegationTokenRecord:
		return partKey(tokenPart, r.TokenID), true
	}
	return "", false
}

func partKey(kind byte, fields ...string) PartKey {
	b := []byte{kind}
	for _, f := range fields {
		// The length prefix ensures that different field lists never produce the same key.
		b = binary.AppendUvarint(b, uint64(len(f)))
		b = append(b, f...)
	}
	return PartKey(b)
}

func nodeKey(kind byte, id int32) PartKey {
	return PartKey(binary.BigEndian.AppendUint32([]byte{kind}, uint32(id)))
}

// quotaRecordKey returns the key of a quota. The key is independent of the order of the entity's components.
func quotaRecordKey(r *record.ClientQuotaRecord) PartKey {
	entity := slices.Clone(r.Entity)
	sorting.StableFunc(entity, func(a, b record.EntityData) int { return strings.Compare(a.EntityType, b.EntityType) })
	fields := []string{r.Key}
	for _, e := range entity {
		if e.EntityName == nil {
			fields = append(fields, e.EntityType, "")
			continue
		}
		// The "=" distinguishes an empty name from a nil name, which denotes the default entity.
		fields = append(fields, e.EntityType, "="+*e.EntityName)
	}
	return partKey(quotaPart, fields...)
}
