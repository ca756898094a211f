package web

import (
	"bufio"
	"bytes"
	"crypto/sha256"
	"errors"
	"strings"
)

var errNoToken = errors.New("the file contains no tokens; put one token on each line")

// parseTokens parses one token per line.
func parseTokens(contents ...[]byte) (all []token, err error) {
	lines := bufio.NewScanner(bytes.NewReader(contents[0]))
	// By default a scanner stops at a long line, and would ignore the tokens after it.
	lines.Buffer(nil, len(contents[0])+1)
	for lines.Scan() {
		if t := strings.TrimSpace(lines.Text()); t != "" {
			all = append(all, token{text: t, digest: sha256.Sum256([]byte(t))})
		}
	}
	if len(all) == 0 {
		return nil, errNoToken
	}
	return all, nil
}
