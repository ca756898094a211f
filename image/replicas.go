package image

import "github.com/kraftside/kraftside/internal/kafka"

// Replicas walks over the replicas of the partitions 0, 1, 2 and so on, and
// ends at the first number that is missing.
type Replicas struct {
	topic  Topic
	chunk  chunk
	layout layout
	size   int
	next   int32
}

// Replicas returns a walk over the replicas of the partitions.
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

// Next adds the replicas of the next partition to list; false if there is no
// partition of the next number. It allocates only to grow list.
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

// Triples is the replicas of the usual topic, read where they lie: three for each of at most 256 partitions,
// with broker ids below 65536. It is several times as fast as Replicas.
type Triples struct {
	rows     string
	size, at int // of a row, and of the replicas in it
}

// Triples returns them and the number of partitions, which is 0 if the topic is not a usual one.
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

// Has reports whether At can tell of a partition. It cannot of one that is missing or being reassigned, for example.
func (t Triples) Has(number int) bool { return t.rows[number*t.size] < rowAbsent }

// At returns the replicas of a partition.
func (t Triples) At(number int) (x, y, z uint16) {
	at := number*t.size + t.at
	s := t.rows[at : at+6]
	return uint16(s[0]) | uint16(s[1])<<8, uint16(s[2]) | uint16(s[3])<<8, uint16(s[4]) | uint16(s[5])<<8
}
