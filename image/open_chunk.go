package image

import (
	"encoding/binary"
	"slices"
)

// openChunk is a chunk that is being built or changed.
type openChunk struct {
	head   []byte // the topic's id and name
	layout layout
	n      int
	rows   []byte
	wide   map[int][]byte // unpacked partitions by row
	size   int            // of a row

	spare   []byte    // memory for repack
	callers Partition // of TopicsBuilder.Scratch
}

// reset makes an empty chunk, and keeps the memory.
func (o *openChunk) reset() {
	o.wide = nil
	o.layout, o.size, o.n, o.rows = smallest, smallest.size(), 0, o.rows[:0]
}

// load unpacks c.
func (o *openChunk) load(c chunk) {
	o.reset()
	o.layout, o.n = c.layout(), c.rows()
	o.size = o.layout.size()
	end := chunkHeader + o.n*o.size
	o.rows = append(o.rows, c[chunkHeader:end]...)
	for i := range o.n {
		if o.rows[i*o.size] == rowWide {
			// An unpacked form does not have its length. Only reading it finds its end.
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

// read is chunk.read.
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

// set stores p as row i; r is its packed form if it has one. A partition that does not fit
// the rows stays unpacked behind them. It is rare, and must not make the rows of 255 others larger.
func (o *openChunk) set(i int, p *Partition, r *packed, isPacked bool) {
	for o.n <= i { // a snapshot may name the partitions of a topic in any order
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

// appendRow writes a row that the layout holds behind the others.
func (o *openChunk) appendRow(r *packed) {
	end := len(o.rows)
	o.rows = slices.Grow(o.rows, rowRoom)[:end+o.size]
	o.layout.putRow((*[rowRoom]byte)(o.rows[end:end+rowRoom]), r)
}

// makeRoom widens the layout until a row fits; false where
// the number of replicas is not that of the other rows. Wider numbers cost each row a byte
// or two. One more replica would cost each of them a replica that it does not have.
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

// repack writes every row again, after the layout was widened.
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

// settle packs wide rows again where most rows are wide only because their
// number of replicas is not that of the chunk's layout, as after every
// partition of a topic went from two replicas to three.
func (o *openChunk) settle(dirs *directoryTable) {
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

// rebuild starts over with a layout for the number of replicas of first.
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

// packedSize is the number of bytes that appendTo adds.
func (o *openChunk) packedSize() int {
	n := chunkHeader + len(o.rows)
	for _, w := range o.wide {
		n += len(w)
	}
	return n
}

// appendTo adds the chunk to b.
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
			// The place is known only now. The marker is written over the row that is there.
			o.layout.appendMarker(b[:at], rowWide, len(b)-end)
			b = append(b, w...)
		}
	}
	return b
}
