package rebalance

import "github.com/kraftside/kraftside/internal/platform/rowvalue"

// whole is the form in which a rebalance is encoded as a single value. It includes the rebalance's members but not its
// ID.
type whole struct {
	Rebalance
	Members []Member `cbor:"Members"`
}

// Encode returns a snapshot of the rebalance for storage, without its ID. It uses the same CBOR encoding as a Row.
func (r *Rebalance) Encode() []byte { return rowvalue.Encode(&whole{*r, r.Members}) }

// Decode decodes the output of Encode and gives the rebalance the specified ID. Errors wrap ErrRow.
func Decode(id ID, encoded []byte) (*Rebalance, error) {
	var w whole
	if err := read(encoded, &w); err != nil {
		return nil, err
	}
	r := &w.Rebalance
	r.ID, r.Members = id, w.Members
	upgradeCauses(r.Causes)
	return r, nil
}

// upgradeCauses sets the fields that releases up to commit 0fc29260 do not store, and drop from the rebalances that they
// relay. Those releases store advice with a cause of these kinds exactly if the field applies.
func upgradeCauses(causes []Cause) {
	for i := range causes {
		if c := &causes[i]; c.Advice != "" {
			c.EndsConnectDelay = c.EndsConnectDelay || c.Kind == FollowUp
			c.LongerTimeoutHelps = c.LongerTimeoutHelps || c.Kind == MemberJoined
		}
	}
}
