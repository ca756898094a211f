package textfile

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"
	"unicode/utf16"

	"github.com/stretchr/testify/require"
)

// units encodes s as UTF-16.
func units(s string, little bool) (b []byte) {
	for _, u := range utf16.Encode([]rune(s)) {
		if little {
			b = append(b, byte(u), byte(u>>8))
		} else {
			b = append(b, byte(u>>8), byte(u))
		}
	}
	return b
}

func TestDecode(t *testing.T) {
	const text = "größe: 1\nпример: 中😀\n"
	for name, saved := range map[string][]byte{
		"as it is":    []byte(text),
		"with a mark": []byte("\ufeff" + text),
		"Windows":     []byte("größe: 1\r\nпример: 中😀\r\n"),
		"old Mac":     []byte("größe: 1\rпример: 中😀\r"),
		"PowerShell":  units("\ufeffgröße: 1\r\nпример: 中😀\r\n", true),
		"UTF-16, big": units("\ufeff"+text, false),
	} {
		require.Equal(t, text, string(Decode(saved)), name)
	}
	for _, same := range []string{"", "x", "gr\xf6\xdfe", "\x00"} {
		require.Equal(t, same, string(Decode([]byte(same))))
	}
}

func TestPlain(t *testing.T) {
	require.Equal(t, "a: [ü, b]", string(Plain([]byte("a:\u00a0[ü,\u00a0b]"))))
}

func TestYAMLError(t *testing.T) {
	require.EqualError(t, YAMLError([]byte("a:\n  b: 1\n\tc: 2"), os.ErrInvalid), "line 3: indent with spaces, not tabs")
	require.EqualError(t, YAMLError([]byte("```yaml\na: 1\n```\n"), os.ErrInvalid), "line 1: remove the Markdown code fence")
	require.Equal(t, os.ErrInvalid, YAMLError([]byte("a:\n\t# b\n  c:\t2]"), os.ErrInvalid))
}

func TestRead(t *testing.T) {
	path := filepath.Join(t.TempDir(), "f")
	require.NoError(t, os.WriteFile(path, []byte("\ufeffab\r\n"), 0o600))
	b, err := Read(path, 7)
	require.NoError(t, err)
	require.Equal(t, "ab\n", string(b))
	_, err = Read(path, 6)
	require.EqualError(t, err, path+" is larger than 6 bytes")
	_, err = Read(path+"x", 6)
	require.ErrorIs(t, err, os.ErrNotExist)
}

// FuzzDecode checks that the output never contains a carriage return and is not much longer than the input.
func FuzzDecode(f *testing.F) {
	f.Add([]byte("\ufeffa\r\nb\rc"))
	f.Add(units("\ufeffa: b\r\n", true))
	f.Add([]byte("\xff\xfe\x00\xd8"))
	f.Fuzz(func(t *testing.T, b []byte) {
		text := Decode(b)
		require.NotContains(t, string(text), "\r")
		require.LessOrEqual(t, len(text), 3*len(b))
	})
}

func TestReadNamesTheCauseOfNULs(t *testing.T) {
	_, err := ReadFrom(bytes.NewReader(units("a: b", true)), "the plan", 100)
	require.EqualError(t, err, "the plan is binary, or UTF-16 without a byte order mark; save it as UTF-8")
}

func TestYAMLErrorNamesTheLineOfAnInvalidByte(t *testing.T) {
	require.EqualError(t, YAMLError([]byte("a: b\nteam: caf\xe9\n"), os.ErrInvalid), "line 2: save the file as UTF-8")
}
