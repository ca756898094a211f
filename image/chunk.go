package image

import "github.com/kraftside/kraftside/kafka"

// chunkRows is the number of consecutive partition numbers that one chunk covers: 0–255, 256–511 and so on. Changing a
// partition copies its chunk.
const chunkRows = 256

// chunk is the packed encoding of up to chunkRows consecutive partitions:
//
//	layout (2 bytes), row count (2 bytes), rows, wide partitions
//
// It is a string because strings are immutable and their contents hold no pointers.
type chunk string

const chunkHeader = 4

func (c chunk) layout() layout { return layoutOf(uint16(c[0]) | uint16(c[1])<<8) }

// rows returns the number of rows in the chunk, including placeholders for absent partitions below the highest one.
func (c chunk) rows() int { return int(c[2]) | int(c[3])<<8 }

func (c chunk) row(i int, size int) string {
	at := chunkHeader + i*size
	return string(c[at : at+size])
}

// wide returns the variable-length (wide) partition encoding that a rowWide row points to.
func (c chunk) wide(row string, size int) string {
	return string(c[chunkHeader+c.rows()*size+wideOffset(row):])
}

// read decodes row i into p and reports whether the partition exists.
func (c chunk) read(i int, dirs *directoryTable, p *Partition) bool {
	if i >= c.rows() {
		return false
	}
	l := c.layout()
	size := l.size()
	row := c.row(i, size)
	p.Reset()
	switch row[0] {
	case rowAbsent:
		return false
	case rowWide:
		readWide(c.wide(row, size), p)
	default:
		l.readRow(row, dirs, p)
	}
	return true
}

// replicas appends the replicas of row i to list and reports whether the partition exists.
func (c chunk) replicas(i int, list []kafka.NodeID) ([]kafka.NodeID, bool) {
	if i >= c.rows() {
		return list, false
	}
	l := c.layout()
	size := l.size()
	row := c.row(i, size)
	switch row[0] {
	case rowAbsent:
		return list, false
	case rowWide:
		return readWideReplicas(c.wide(row, size), list), true
	}
	return l.readReplicas(row, list), true
}

// leader returns the leader of row i and reports whether the partition exists.
func (c chunk) leader(i int) (kafka.NodeID, bool) {
	if i >= c.rows() {
		return kafka.NoNode, false
	}
	l := c.layout()
	size := l.size()
	row := c.row(i, size)
	switch row[0] {
	case rowAbsent:
		return kafka.NoNode, false
	case rowWide:
		var p Partition
		readWide(c.wide(row, size), &p)
		return p.Leader, true
	}
	return l.readLeader(row), true
}

// count returns the number of partitions present in the chunk.
func (c chunk) count() int {
	l := c.layout()
	n, size := 0, l.size()
	for i := range c.rows() {
		if c[chunkHeader+i*size] != rowAbsent {
			n++
		}
	}
	return n
}
