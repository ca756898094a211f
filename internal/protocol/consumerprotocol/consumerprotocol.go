// Package consumerprotocol inspects the encoding of the data that classic consumers embed in their group's record. The
// coordinator relays this data without validating it, so clients get away with irregular encodings. Unlike the decoders
// in groups/record, this package skips names and partitions, and does not allocate for valid input.
package consumerprotocol

import "github.com/kraftside/kraftside/internal/protocol/wire"

// Encoding describes an encoded subscription or assignment.
type Encoding struct {
	// Version is the version that the data declares.
	Version int16
	// UserData is a part of the input. It is nil if the client sent null, and non-nil if the client sent no bytes.
	UserData []byte
	// Parsable is set if the data has the fields of version 0, which are all that Kafka needs of a subscription
	// (ClassicGroup.computeSubscribedTopics). Complete is set if it also has the fields of the declared version.
	Parsable, Complete bool
}

// Subscription inspects an encoded ConsumerProtocolSubscription. TestAgreesWithDecoders compares it with the decoder.
func Subscription(b []byte) (e Encoding) {
	r := wire.NewReader(b)
	e.Version = r.Int16()
	for n := count(&r); n > 0 && r.OK(); n-- {
		take(&r, int(r.Int16()))
	}
	if e.UserData = userData(&r); !r.OK() {
		return Encoding{}
	}
	if e.Version >= 1 {
		skipPartitions(&r)
	}
	if e.Version >= 2 {
		r.Int32() // the generation
	}
	if e.Version >= 3 {
		if n := r.Int16(); n != -1 { // the rack, which may be null
			take(&r, int(n))
		}
	}
	e.Parsable, e.Complete = true, r.OK() && e.Version >= 0
	return e
}

// Assignment inspects an encoded ConsumerProtocolAssignment. All versions have the same fields.
func Assignment(b []byte) (e Encoding) {
	r := wire.NewReader(b)
	e.Version = r.Int16()
	skipPartitions(&r)
	if e.UserData = userData(&r); !r.OK() || e.Version < 0 {
		return Encoding{}
	}
	e.Parsable, e.Complete = true, true
	return e
}

// Unparsable returns the names of the arguments that cannot be parsed: "subscription", "assignment", both or neither.
// An empty assignment is valid, because the group leader may omit a member that gets no partitions.
func Unparsable(subscription, assignment []byte) (names []string) {
	if !Subscription(subscription).Parsable {
		names = append(names, "subscription")
	}
	if len(assignment) > 0 && !Assignment(assignment).Parsable {
		names = append(names, "assignment")
	}
	return names
}

// count reads the length of an array that must not be null.
func count(r *wire.Reader) int {
	n := int(r.Int32())
	if n < 0 || n > r.Len() {
		r.Fail(wire.ErrMalformed)
		return 0
	}
	return n
}

// take reads n bytes, where n is untrusted.
func take(r *wire.Reader, n int) []byte {
	if n < 0 {
		r.Fail(wire.ErrMalformed)
		return nil
	}
	return r.Raw(n)
}

func skipPartitions(r *wire.Reader) {
	for n := count(r); n > 0 && r.OK(); n-- {
		take(r, int(r.Int16()))
		r.Raw(4 * count(r))
	}
}

func userData(r *wire.Reader) []byte {
	switch n := r.Int32(); {
	case n == -1:
		return nil
	case n == 0:
		return []byte{}
	default:
		return take(r, int(n))
	}
}
