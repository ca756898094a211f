package image

import "github.com/kraftside/kraftside/kafka"

// Replicas iterates over the replica lists of partitions 0, 1, 2 and so on, stopping at the first missing partition.
type Replicas struct {
	topic  Topic
	chunk  chunk
	layout layout
	size   int
	next   int32
}

// Replicas returns an iterator over the topic's replica lists.
func (t Topic) Replicas() Replicas {
	r := Replicas{topic: t}
	r.open(t.row.first())
	return r
}

func (r *Replicas) open(c chunk) {
	if r.chunk = c; c != "" {
		r.layout = c.layout()
		r.size = r.layout.size()
	}
}

// Next appends the next partition's replicas to list. It returns false if that partition does not exist. It allocates
// only to grow list.
func (r *Replicas) Next(list []kafka.NodeID) ([]kafka.NodeID, bool) {
	i := int(r.next) % chunkRows
	if i == 0 && r.next > 0 {
		r.open(r.topic.row.chunk(uint32(r.next) / chunkRows))
	}
	if r.chunk == "" || i >= r.chunk.rows() {
		return list, false
	}
	r.next++
	row := r.chunk.row(i, r.size)
	switch row[0] {
	case rowAbsent:
		return list, false
	case rowWide:
		return readWideReplicas(r.chunk.wide(row, r.size), list), true
	}
	return r.layout.readReplicas(row, list), true
}

// Triples provides in-place access to the replicas of a typical topic: at most 256 partitions, three replicas each, and
// broker IDs below 65536. It is several times faster than Replicas.
type Triples struct {
	rows     string
	size, at int // row size, and offset of the replicas within a row
}

// Triples returns the topic's replica triples and its partition count. The count is 0 if the topic does not qualify.
func (t Topic) Triples() (Triples, int) {
	c := t.row.first()
	if c == "" || t.row.more != nil {
		return Triples{}, 0
	}
	l := c.layout()
	if l.replicas != 3 || l.idBytes != 2 {
		return Triples{}, 0
	}
	return Triples{string(c[chunkHeader:]), l.size(), l.replicasAt()}, c.rows()
}

// Has reports whether At can be called for the given partition number. It returns false, for example, for a partition
// that is missing or being reassigned.
func (t Triples) Has(number int) bool { return t.rows[number*t.size] < rowAbsent }

// At returns the broker IDs of the three replicas of a partition.
func (t Triples) At(number int) (x, y, z uint16) {
	at := number*t.size + t.at
	s := t.rows[at : at+6]
	return uint16(s[0]) | uint16(s[1])<<8, uint16(s[2]) | uint16(s[3])<<8, uint16(s[4]) | uint16(s[5])<<8
}
