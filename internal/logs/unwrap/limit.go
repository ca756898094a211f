package unwrap

import "io"

// limitedReader fails with err once more than left bytes have been read. Several readers can share one budget.
type limitedReader struct {
	r    io.Reader
	left *int64
	err  error
}

func (l *limitedReader) Read(b []byte) (int, error) {
	if *l.left < 0 {
		return 0, l.err
	}
	n, err := l.r.Read(b[:min(int64(len(b)), *l.left+1)])
	*l.left -= int64(n)
	return n, err
}

// stickyReader repeats its first error. Peek clears the error of a bufio.Reader, which would otherwise be lost.
type stickyReader struct {
	r   io.Reader
	err error
}

func (s *stickyReader) Read(b []byte) (n int, _ error) {
	if s.err == nil {
		n, s.err = s.r.Read(b)
	}
	return n, s.err
}

// countingReader adds the number of bytes that it reads to total.
type countingReader struct {
	r     io.Reader
	total *int64
}

func (c *countingReader) Read(b []byte) (int, error) {
	n, err := c.r.Read(b)
	*c.total += int64(n)
	return n, err
}
