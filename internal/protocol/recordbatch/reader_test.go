package recordbatch

import (
	"bytes"
	"errors"
	"io"
	"slices"
	"testing"
	"testing/iotest"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/kafka"
)

// openers lists the two Reader constructors, which must behave identically.
var openers = map[string]func(io.Reader, int64) *Reader{"inline": NewReader, "ahead": ReadAhead}

// segment returns n consecutive batches, one of them large, and the position at which each ends.
func segment(t testing.TB, n int) (b []byte, bounds []int64) {
	offset := kafka.Offset(0)
	for i := range n {
		records := 1 + i%7
		if i == n/2 {
			records = 3 * blockSize / 15 // larger than two blocks
		}
		b = append(b, simpleBatch(t, offset, records)...)
		bounds = append(bounds, int64(len(b)))
		offset += kafka.Offset(records)
	}
	return b, bounds
}

// drain reads to the end, and returns the batch count, the final position and the terminating error.
func drain(t testing.TB, r *Reader) (n int, position int64, err error) {
	defer r.Close()
	next := kafka.Offset(0)
	for {
		batch, err := r.Next()
		if err != nil {
			_, again := r.Next()
			require.Equal(t, err, again)
			return n, r.Position(), err
		}
		require.Equal(t, next, batch.BaseOffset)
		next = batch.NextOffset()
		n++
	}
}

func TestReaderReadsEverything(t *testing.T) {
	const batches = 20_000
	b, _ := segment(t, batches)
	for name, open := range openers {
		for shape, src := range map[string]io.Reader{
			"whole": bytes.NewReader(b), "halves": iotest.HalfReader(bytes.NewReader(b)), "data with EOF": iotest.DataErrReader(bytes.NewReader(b)),
		} {
			t.Run(name+"/"+shape, func(t *testing.T) {
				n, position, err := drain(t, open(src, 1000))
				require.Equal(t, io.EOF, err)
				require.Equal(t, batches, n)
				require.Equal(t, int64(1000+len(b)), position)
			})
		}
	}
}

// The Reader must handle a file in which every batch is larger than a read block. The partial batch carried over is
// then larger than the block that it is copied into.
func TestReaderReadsLargeBatches(t *testing.T) {
	var b []byte
	offset := kafka.Offset(0)
	for range 12 {
		const records = 4 * blockSize / 15
		b = append(b, simpleBatch(t, offset, records)...)
		offset += records
	}
	for name, open := range openers {
		t.Run(name, func(t *testing.T) {
			n, position, err := drain(t, open(bytes.NewReader(b), 0))
			require.Equal(t, io.EOF, err)
			require.Equal(t, 12, n)
			require.Equal(t, int64(len(b)), position)
		})
	}
}

func TestReaderOfNothing(t *testing.T) {
	for name, open := range openers {
		t.Run(name, func(t *testing.T) {
			n, position, err := drain(t, open(bytes.NewReader(nil), 0))
			require.Equal(t, io.EOF, err)
			require.Zero(t, n)
			require.Zero(t, position)
		})
	}
}

// A file that is truncated anywhere but at a batch boundary returns ErrPartial. The position is the end of the last
// complete batch.
func TestReaderOfEveryPrefix(t *testing.T) {
	b := append(simpleBatch(t, 0, 2), simpleBatch(t, 2, 1)...)
	first := int64(len(simpleBatch(t, 0, 2)))
	for name, open := range openers {
		t.Run(name, func(t *testing.T) {
			for cut := range len(b) {
				_, position, err := drain(t, open(bytes.NewReader(b[:cut]), 0))
				sound := int64(0)
				if int64(cut) >= first {
					sound = first
				}
				require.Equal(t, sound, position)
				if zeros(b[sound:cut]) { // nothing, or the first bytes of a base offset
					require.Equal(t, io.EOF, err, "cut at %d", cut)
				} else {
					require.ErrorIs(t, err, ErrPartial, "cut at %d", cut)
				}
			}
		})
	}
}

func TestReaderStopsAtZeros(t *testing.T) {
	b := simpleBatch(t, 0, 2)
	size := int64(len(b))
	for name, open := range openers {
		for _, n := range []int{1, 11, 12, 61, 4096, 3 * blockSize} {
			t.Run(name, func(t *testing.T) {
				_, position, err := drain(t, open(bytes.NewReader(append(bytes.Clone(b), make([]byte, n)...)), 0))
				require.Equal(t, io.EOF, err)
				require.Equal(t, size, position)

				dirty := append(bytes.Clone(b), make([]byte, n+100)...)
				dirty[len(dirty)-1] = 1
				_, position, err = drain(t, open(bytes.NewReader(dirty), 0))
				require.ErrorIs(t, err, ErrCorrupt, "zeros followed by data are corruption")
				require.Equal(t, size, position)
			})
		}
	}
}

// growing simulates a file that is appended to each time the reader reaches its end.
type growing struct{ parts []io.Reader }

func (g *growing) Read(b []byte) (int, error) {
	n, err := g.parts[0].Read(b)
	if err == io.EOF && len(g.parts) > 1 {
		g.parts = g.parts[1:]
	}
	return n, err
}

// If a file grows just after the Reader hits its end, the Reader still stops there. The appended data is left for the
// next Reader.
func TestReaderEndsWhereAGrowingFileEnded(t *testing.T) {
	b, bounds := segment(t, 20)
	for name, open := range openers {
		for _, padding := range []int{0, 1, 11, 12, 100, blockSize} {
			for i, bound := range bounds[:len(bounds)-1] {
				now := append(slices.Clip(b[:bound]), make([]byte, padding)...)
				n, position, err := drain(t, open(&growing{[]io.Reader{bytes.NewReader(now), bytes.NewReader(b[bound:])}}, 0))
				require.ErrorIs(t, err, io.EOF, "%s, %d zeros, after batch %d", name, padding, i)
				require.Equal(t, i+1, n)
				require.Equal(t, bound, position)
			}
		}
	}
}

func TestReaderReportsCorruptionPosition(t *testing.T) {
	b, bounds := segment(t, 100)
	at := bounds[70]
	b[at+30] ^= 1
	for name, open := range openers {
		t.Run(name, func(t *testing.T) {
			n, position, err := drain(t, open(bytes.NewReader(b), 500))
			require.Equal(t, 71, n)
			require.Equal(t, 500+at, position)
			var e *Error
			require.ErrorAs(t, err, &e)
			require.Equal(t, 500+at, e.Position)
			require.Positive(t, e.Offset)
			require.ErrorIs(t, err, ErrCorrupt)
		})
	}
}

func TestReaderPassesReadErrorsOn(t *testing.T) {
	b := simpleBatch(t, 0, 2)
	broken := errors.New("disk on fire")
	for name, open := range openers {
		t.Run(name, func(t *testing.T) {
			n, position, err := drain(t, open(io.MultiReader(bytes.NewReader(b), iotest.ErrReader(broken)), 0))
			require.Equal(t, 1, n)
			require.Equal(t, int64(len(b)), position)
			require.ErrorIs(t, err, broken)
		})
	}
}

// Closing in the middle of a file stops the goroutine, even with blocks queued. synctest fails the test if it leaks.
func TestReadAheadClosesEarly(t *testing.T) {
	b, _ := segment(t, 20_000)
	b = bytes.Repeat(b, 1+2*blocksAhead*blockSize/len(b))
	synctest.Test(t, func(t *testing.T) {
		file := bytes.NewReader(b)
		r := ReadAhead(file, 0)
		_, err := r.Next()
		require.NoError(t, err)
		synctest.Wait()
		unread := file.Len()
		require.NotZero(t, unread, "the goroutine is blocked in the middle of the file")
		r.Close()
		r.Close()
		synctest.Wait()
		require.Equal(t, unread, file.Len())
	})
}

// A batch length that exceeds the file does not cause an allocation of that size.
func TestReaderAllocatesByTheFileNotByItsClaims(t *testing.T) {
	b := simpleBatch(t, 0, 2)
	b[8] = 6 // 100 MB
	r := NewReader(bytes.NewReader(b), 0)
	_, _, err := drain(t, r)
	require.ErrorIs(t, err, ErrPartial)
	require.LessOrEqual(t, cap(r.blocks.(*inline).block.buf), 2*blockSize)
}

func TestReaderReset(t *testing.T) {
	const batches = 50
	b, bounds := segment(t, batches)
	for name, open := range openers {
		t.Run(name, func(t *testing.T) {
			r := open(bytes.NewReader(b[:bounds[2]-1]), 0)
			for range 2 {
				_, err := r.Next()
				require.NoError(t, err)
			}
			_, err := r.Next()
			require.ErrorIs(t, err, ErrPartial)

			r.Reset(bytes.NewReader(b[bounds[1]:]), bounds[1])
			batch, err := r.Next()
			require.NoError(t, err)
			require.Equal(t, b[bounds[1]:bounds[2]], batch.Bytes())
			require.Equal(t, bounds[2], r.Position())

			r.Reset(bytes.NewReader(b), 0)
			n, position, err := drain(t, r)
			require.ErrorIs(t, err, io.EOF)
			require.Equal(t, batches, n)
			require.Equal(t, int64(len(b)), position)
		})
	}
}

// A small batch shares its read-ahead block with a large batch. Kafka's snapshot writer emits a small batch after each
// full one, and if that batch had a block to itself, nothing else would be read ahead.
func TestSmallBatchSharesItsBlockWithALargeOne(t *testing.T) {
	var file []byte
	for _, size := range []int{10, 3 * blockSize, 10, 3 * blockSize} {
		var err error
		file, err = Append(file, Header{}, []Record{{Value: make([]byte, size)}})
		require.NoError(t, err)
	}
	f := filler{src: bytes.NewReader(file)}
	var first, second block
	require.NoError(t, f.fill(&first, nil))
	require.Len(t, first.batches, 3)
	require.Equal(t, io.EOF, f.fill(&second, first.tail()))
	require.Len(t, second.batches, 1)
	require.EqualValues(t, len(file), f.position)
}
