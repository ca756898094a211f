package supervisor

import (
	"errors"
	"io/fs"
	"os"
	"path"
	"strconv"
)

// startsFile is the path of the file that counts the consecutive container starts that have not ended in a clean
// shutdown, including the current start. It is the only evidence of a container that was killed together with its
// supervisor. An empty path disables counting.
type startsFile string

func startsFileIn(dir string) startsFile {
	if dir == "" {
		return ""
	}
	return startsFile(path.Join(dir, "STARTS"))
}

// maxStarts bounds the count, so that a corrupt file cannot make it overflow.
const maxStarts = 1000

// read returns the count. A missing or corrupt file counts as 0.
func (f startsFile) read() int {
	file, err := os.Open(string(f))
	if err != nil {
		return 0
	}
	defer file.Close()
	text := make([]byte, 16)
	n, _ := file.Read(text)
	return int(min(number(text[:n]), maxStarts))
}

// write sets the count. It does not sync, because the page cache survives the kill of a container.
func (f startsFile) write(n int) error {
	if f == "" {
		return nil
	}
	if n == 0 {
		if err := os.Remove(string(f)); !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		return nil
	}
	if err := os.MkdirAll(path.Dir(string(f)), 0o700); err != nil {
		return err
	}
	return os.WriteFile(string(f), []byte(strconv.Itoa(n)+"\n"), 0o600)
}
