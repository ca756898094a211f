package logentry

import (
	"bytes"
	"slices"
)

// This file searches a text for ordinary English words, whatever their case and punctuation.

// folded maps letters to lowercase, digits to themselves, and all other bytes to 0.
var folded = func() (table [256]byte) {
	for c := byte('a'); c <= 'z'; c++ {
		table[c], table[c&^0x20] = c, c
	}
	for c := byte('0'); c <= '9'; c++ {
		table[c] = c
	}
	return table
}()

// IsAlphanumeric reports whether c is an ASCII letter or a digit.
func IsAlphanumeric(c byte) bool { return folded[c] != 0 }

// AppendFolded appends only the letters and digits of a text, in lowercase. INVALID_SESSION_TIMEOUT, InvalidSessionTimeoutException and
// "Invalid session timeout" then start alike.
func AppendFolded(dst, text []byte) []byte {
	n := len(dst)
	dst = append(dst, text...)
	for _, c := range text {
		if dst[n] = folded[c]; folded[c] != 0 {
			n++
		}
	}
	return dst[:n]
}

// BadWords say that something has failed, and LossWords that something was dropped. They are folded.
var (
	BadWords  = bytes.Fields([]byte("error fail exception cannot couldnot unableto refused timedout invalid missing isrequired isnotset"))
	LossWords = bytes.Fields([]byte("dropping dropped discarding discarded"))
)

// HasAny reports whether a text contains one of some words.
func HasAny(text []byte, words [][]byte) bool {
	return slices.ContainsFunc(words, func(word []byte) bool { return bytes.Contains(text, word) })
}

// Affirms reports whether a folded text has one of some words, other than as in "error=<nil>", "failures: 0" or "no errors".
func Affirms(text []byte, words [][]byte) bool {
	for _, word := range words {
		for before, after, found := bytes.Cut(text, word); found; before, after, found = bytes.Cut(after, word) {
			for _, suffix := range []string{"ure", "ed", "s", "count"} {
				after = bytes.TrimPrefix(after, []byte(suffix))
			}
			isDenied := bytes.HasSuffix(before, []byte("no")) || bytes.HasSuffix(before, []byte("without"))
			if !isDenied && !StartsWith(after, "nil", "null", "none", "false", "0") {
				return true
			}
		}
	}
	return false
}
