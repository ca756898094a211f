package recordbatch

import (
	"errors"
	"fmt"
	"io"

	"github.com/kraftside/kraftside/internal/platform/fault"
)

// blockSize is the size of one file read, in bytes. A block holds whole batches, and grows if a single batch is larger.
const blockSize = 1 << 20

// blocksAhead is the number of blocks used for read-ahead: one held by the caller, and one being filled.
const blocksAhead = 2

// Reader reads the batches of a segment or snapshot file sequentially. It uses one block of memory (two with
// ReadAhead), which is 1 MiB or slightly more than the largest batch.
//
// Next returns io.EOF after the last batch, even if the rest of the file is zeros, as after preallocation or an unclean
// shutdown. If the file ends inside a batch, which may be a write in progress, Next returns ErrPartial. Position then
// reports how much of the file is valid.
//
// A Reader is not safe for concurrent use.
type Reader struct {
	blocks   blocks
	pending  []Batch // batches of the current block that are not yet returned
	position int64
	err      error
}

// blocks yields a file block by block. A block is valid until the next call. If a block is returned together with an
// error, the block's batches must be consumed before the error is reported.
type blocks interface {
	next() (*block, error)
	close()
}

// block is a chunk of a file. It holds complete, validated batches, followed by any bytes that do not yet form a
// complete batch.
type block struct {
	buf     []byte // file data; the batches alias it
	batches []Batch
	used    int // total size of the batches
}

func (b *block) tail() []byte { return b.buf[b.used:] }

// NewReader returns a Reader for src, whose first byte is at the given position in the file. Errors and Position report
// file positions.
func NewReader(src io.Reader, position int64) *Reader {
	return &Reader{position: position, blocks: &inline{src: src, position: position}}
}

// ReadAhead is like NewReader, but reads and validates batches on a goroutine while the caller processes earlier ones.
// Close stops the goroutine.
func ReadAhead(src io.Reader, position int64) *Reader {
	return &Reader{position: position, blocks: startPrefetch(filler{src: src, position: position})}
}

// Reset restarts the Reader on src, reusing its memory and invalidating previously returned batches. A Reader from
// ReadAhead is closed first, and no longer reads ahead.
func (r *Reader) Reset(src io.Reader, position int64) {
	in, ok := r.blocks.(*inline)
	if !ok {
		r.Close()
		in = new(inline)
	}
	in.filler = filler{src: src, position: position}
	in.block = block{buf: in.block.buf[:0], batches: in.block.batches[:0]}
	*r = Reader{blocks: in, position: position}
}

// Next returns the next batch, which is valid until the following call. Any error other than io.EOF is an *Error.
// Errors are sticky.
func (r *Reader) Next() (Batch, error) {
	for len(r.pending) == 0 {
		if r.err != nil {
			return Batch{}, r.err
		}
		var b *block
		b, r.err = r.blocks.next()
		r.pending = b.batches
	}
	b := r.pending[0]
	r.pending = r.pending[1:]
	r.position += int64(b.Size)
	return b, nil
}

// Position returns the file position just after the last batch that Next returned.
func (r *Reader) Position() int64 { return r.position }

// Close stops the read-ahead goroutine and waits for it to exit, after which the source may be closed. Next must not be
// called after Close.
func (r *Reader) Close() { r.blocks.close() }

// inline reads blocks on demand, always into the same buffer.
type inline struct {
	filler
	block block
}

func (i *inline) next() (*block, error) {
	return &i.block, i.fill(&i.block, i.block.tail())
}

func (i *inline) close() {}

// prefetch reads blocks ahead on a separate goroutine. The caller returns used blocks through the free channel.
type prefetch struct {
	filler
	current *block
	free    chan *block
	filled  chan filled
	done    chan struct{}
	panics  fault.Relay
}

type filled struct {
	block *block
	err   error
}

func startPrefetch(f filler) *prefetch {
	p := &prefetch{
		filler: f,
		free:   make(chan *block, blocksAhead),
		filled: make(chan filled, blocksAhead),
		done:   make(chan struct{}),
	}
	for range blocksAhead {
		p.free <- new(block)
	}
	go p.run()
	return p
}

// run fills blocks until the first error, or until the free channel is closed. Only this goroutine fills blocks, so a
// block's trailing bytes are always copied out before that block is reused.
func (p *prefetch) run() {
	defer close(p.done)
	defer close(p.filled)
	defer p.panics.Recover()
	var tail []byte
	for b := range p.free {
		err := p.fill(b, tail)
		tail = b.tail()
		p.filled <- filled{b, err} // never blocks: the channel has room for every block
		if err != nil {
			return
		}
	}
}

func (p *prefetch) next() (*block, error) {
	if p.current != nil {
		p.free <- p.current
	}
	f, open := <-p.filled
	if !open {
		p.panics.Repanic()
	}
	p.current = f.block
	return f.block, f.err
}

func (p *prefetch) close() {
	if p.free == nil {
		return
	}
	for len(p.free) > 0 {
		select {
		case <-p.free:
		default: // the goroutine took it first
		}
	}
	close(p.free)
	<-p.done
	p.free = nil
}

// filler reads blocks from a source.
type filler struct {
	src      io.Reader
	position int64 // position of the first byte that is not in a complete batch
}

// fill reads the next block into b, starting with tail, the bytes left over from the previous block. An error takes
// effect after the block's batches.
//
// A file can end in four ways: after a batch, inside a batch that is being written, in preallocated zeros, or in
// corrupt data. They can be distinguished only when nothing more can be read, so the cases below consider both the
// batch error and the read error.
func (f *filler) fill(b *block, tail []byte) error {
	if cap(b.buf) < blockSize {
		b.buf = make([]byte, blockSize)
	}
	b.buf = append(b.buf[:0], tail...) // the tail may be larger than this block
	n := len(tail)
	for start := f.position; ; {
		b.batches, b.used = b.batches[:0], 0
		m, readErr := io.ReadFull(f.src, b.buf[n:cap(b.buf)])
		n += m
		b.buf = b.buf[:n]
		err := f.split(b)
		f.position = start + int64(b.used)
		switch {
		case errors.Is(err, ErrPartial) && readErr == nil && b.used < blockSize/2:
			// A large batch does not fit. In a snapshot, a small batch precedes each large one, and a block that held
			// only the small batch would defeat read-ahead. The block grows in proportion to the data received,
			// whatever length the batch claims.
			b.grow()
		case errors.Is(err, ErrPartial) && readErr == nil:
			return nil // the rest of the batch comes with the next block
		case err == nil && readErr == nil:
			return nil
		case readErr != nil && !endOfFile(readErr):
			return f.fail(b, fmt.Errorf("read: %w", readErr))
		case zeros(b.tail()):
			return f.end(b, err, readErr)
		default:
			return f.fail(b, err)
		}
	}
}

// grow enlarges the block to fit its next batch, but to at most ten times the bytes received so far. That factor is
// enough to reach the size of a snapshot batch in one step. Snapshot batches vary slightly in size, so grow rounds up.
func (b *block) grow() {
	size := 10 * len(b.buf)
	if claimed, err := frameSize(b.tail()); err == nil && claimed > len(b.tail()) {
		size = min(size, (b.used+claimed+blockSize-1)/blockSize*blockSize)
	}
	grown := make([]byte, len(b.buf), size)
	copy(grown, b.buf)
	b.buf = grown
}

func endOfFile(err error) bool { return err == io.EOF || err == io.ErrUnexpectedEOF }

// split finds the complete batches in b. Its error describes the bytes that follow them.
func (f *filler) split(b *block) error {
	rest := b.buf
	for len(rest) > 0 {
		batch, after, err := Split(rest)
		if err != nil {
			return errors.Unwrap(err)
		}
		b.batches = append(b.batches, batch)
		b.used += batch.Size
		rest = after
	}
	return nil
}

// end distinguishes the end of the file from corruption when only zeros follow the last batch in b. err is the error
// from parsing those zeros, and readErr indicates whether the source has ended. A source that has ended is not read
// again, because a writer may have appended new bytes, which belong to the next block.
func (f *filler) end(b *block, err, readErr error) error {
	failure := f.fail(b, err)
	rest := b.buf[b.used:cap(b.buf)]
	for readErr == nil {
		var n int
		n, readErr = io.ReadFull(f.src, rest)
		switch {
		case !zeros(rest[:n]):
			return failure
		case readErr != nil && !endOfFile(readErr):
			return f.fail(b, fmt.Errorf("read: %w", readErr))
		case len(rest) == 0: // the block is completely full
			rest = make([]byte, blockSize)
		}
	}
	return io.EOF
}

func (f *filler) fail(b *block, err error) error {
	return &Error{Position: f.position, Offset: baseOffset(b.tail()), Err: err}
}

func zeros(b []byte) bool {
	for _, v := range b {
		if v != 0 {
			return false
		}
	}
	return true
}
