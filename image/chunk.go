package image

import "github.com/kraftside/kraftside/internal/kafka"

// chunkRows is how many partitions, by number, one chunk covers: 0–255,
// 256–511 and so on. A change of a partition copies its chunk.
const chunkRows = 256

// chunk is the packed form of up to chunkRows consecutive partitions:
//
//	layout 2 bytes, number of rows 2 bytes, rows, unpacked partitions
//
// It is a string because strings cannot change and hold no pointers.
type chunk string

const chunkHeader = 4

func (c chunk) layout() layout { return layoutOf(uint16(c[0]) | uint16(c[1])<<8) }

// rows is one more than the highest partition of the chunk, counted from the
// chunk's first; absent ones in between count.
func (c chunk) rows() int { return int(c[2]) | int(c[3])<<8 }

func (c chunk) row(i int, size int) string {
	at := chunkHeader + i*size
	return string(c[at : at+size])
}

// wide returns the unpacked form that a wide row points to.
func (c chunk) wide(row string, size int) string {
	return string(c[chunkHeader+c.rows()*size+widePlace(row):])
}

// read fills p with row i; false if there is no such partition.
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

// replicas adds the replicas of row i to list; false if there is no such
// partition.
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

// count is the number of partitions in the chunk.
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
