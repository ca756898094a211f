package rebalance

import "github.com/kraftside/kraftside/internal/rowvalue"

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
	return r, nil
}
