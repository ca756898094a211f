package image

import (
	"encoding/binary"
	"slices"
)

// openChunk is the mutable form of a chunk.
type openChunk struct {
	head   []byte // the topic's encoded ID and name
	layout layout
	n      int
	rows   []byte
	wide   map[int][]byte // wide encodings by row index
	size   int            // row size in bytes

	spare   []byte    // scratch buffer for repack
	scratch Partition // returned by TopicsBuilder.Scratch
}

// reset empties the chunk but keeps its buffers.
func (o *openChunk) reset() {
	o.wide = nil
	o.layout, o.size, o.n, o.rows = smallest, smallest.size(), 0, o.rows[:0]
}

// load replaces the contents of o with c.
func (o *openChunk) load(c chunk) {
	o.reset()
	o.layout, o.n = c.layout(), c.rows()
	o.size = o.layout.size()
	end := chunkHeader + o.n*o.size
	o.rows = append(o.rows, c[chunkHeader:end]...)
	for i := range o.n {
		if o.rows[i*o.size] == rowWide {
			// A wide encoding has no length prefix, so decode it to find its end.
			var p Partition
			row := c.row(i, o.size)
			readWide(c.wide(row, o.size), &p)
			o.setWide(i, &p)
		}
	}
}

func (o *openChunk) setWide(i int, p *Partition) {
	if o.wide == nil {
		o.wide = make(map[int][]byte)
	}
	o.wide[i] = appendWide(nil, p)
}

// read decodes row i into p and reports whether the partition exists, like chunk.read.
func (o *openChunk) read(i int, dirs *directoryTable, p *Partition) bool {
	if i >= o.n {
		return false
	}
	p.Reset()
	row := o.rows[i*o.size : (i+1)*o.size]
	switch row[0] {
	case rowAbsent:
		return false
	case rowWide:
		readWide(string(o.wide[i]), p)
	default:
		o.layout.readRow(string(row), dirs, p)
	}
	return true
}

// set stores p as row i. If isPacked is true, r is the packed form of p. A partition that does not fit the layout uses
// the wide encoding, so that one unusual partition does not enlarge the other 255 rows.
func (o *openChunk) set(i int, p *Partition, r *packed, isPacked bool) {
	for o.n <= i { // a snapshot may list a topic's partitions in any order
		o.rows = o.layout.appendMarker(o.rows, rowAbsent, 0)
		o.n++
	}
	if !isPacked || !o.makeRoom(r) {
		o.setWide(i, p)
		o.layout.appendMarker(o.rows[:i*o.size], rowWide, 0)
		return
	}
	delete(o.wide, i)
	var row [rowRoom]byte
	o.layout.putRow(&row, r)
	copy(o.rows[i*o.size:], row[:o.size])
}

// appendRow appends r, which must fit the layout.
func (o *openChunk) appendRow(r *packed) {
	end := len(o.rows)
	o.rows = slices.Grow(o.rows, rowRoom)[:end+o.size]
	o.layout.putRow((*[rowRoom]byte)(o.rows[end:end+rowRoom]), r)
}

// makeRoom widens the layout until r fits. It returns false if r's replica count differs from the existing rows. Wider
// fields cost only a byte or two per row, but a higher replica count would add an unused replica to every row.
func (o *openChunk) makeRoom(r *packed) bool {
	if o.layout.holds(r) {
		return true
	}
	if o.layout.replicas != r.count && !o.onlyMarkers() {
		return false
	}
	from := o.layout
	o.layout.widen(r)
	if o.size = o.layout.size(); o.n > 0 {
		o.repack(&from)
	}
	return true
}

func (o *openChunk) onlyMarkers() bool {
	for i := range o.n {
		if o.rows[i*o.size] < rowAbsent {
			return false
		}
	}
	return true
}

// repack re-encodes every row after the chunk's layout has been widened. The from argument is the previous layout.
func (o *openChunk) repack(from *layout) {
	size := from.size()
	o.spare = append(o.spare[:0], o.rows...)
	old := o.spare
	o.rows = o.rows[:0]
	for ; len(old) > 0; old = old[size:] {
		if old[0] >= rowAbsent {
			o.rows = o.layout.appendMarker(o.rows, old[0], 0)
			continue
		}
		var r packed
		from.getRow(string(old[:size]), &r)
		o.appendRow(&r)
	}
}

// compact repacks the chunk if most rows use the wide encoding only because their replica count differs from the
// layout's. This happens, for example, after a topic's replication factor goes from two to three.
func (o *openChunk) compact(dirs *directoryTable) {
	if len(o.wide) <= o.n/2 {
		return
	}
	var p Partition
	for i := range o.n {
		if !o.read(i, dirs, &p) || o.rows[i*o.size] != rowWide {
			continue
		}
		if r := new(packed); r.pack(&p, dirs) {
			o.rebuild(r, dirs)
			return
		}
	}
}

// rebuild re-encodes the chunk with a new layout whose replica count is taken from the row first.
func (o *openChunk) rebuild(first *packed, dirs *directoryTable) {
	var fresh openChunk
	fresh.reset()
	fresh.makeRoom(first)
	var p Partition
	for i := range o.n {
		if o.read(i, dirs, &p) {
			var r packed
			fresh.set(i, &p, &r, r.pack(&p, dirs))
		}
	}
	o.layout, o.size, o.n, o.rows, o.wide = fresh.layout, fresh.size, fresh.n, fresh.rows, fresh.wide
}

// packedSize returns the number of bytes that appendTo appends.
func (o *openChunk) packedSize() int {
	n := chunkHeader + len(o.rows)
	for _, w := range o.wide {
		n += len(w)
	}
	return n
}

// appendTo appends the encoded chunk to b.
func (o *openChunk) appendTo(b []byte) []byte {
	b = binary.LittleEndian.AppendUint16(b, o.layout.bits())
	b = binary.LittleEndian.AppendUint16(b, uint16(o.n))
	rows := len(b)
	b = append(b, o.rows...)
	if len(o.wide) == 0 {
		return b
	}
	end := len(b)
	for i := range o.n {
		if w, ok := o.wide[i]; ok {
			at := rows + i*o.size
			// The offset was not known until now, so overwrite the marker in place.
			o.layout.appendMarker(b[:at], rowWide, len(b)-end)
			b = append(b, w...)
		}
	}
	return b
}
