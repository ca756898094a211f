// Package ui embeds and serves the web UI, which make ui builds from the sources in this directory.
package ui

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"crypto/sha256"
	"embed"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/kraftside/kraftside/docs"
)

//go:embed dist
var dist embed.FS

// policy is the Content-Security-Policy. It limits the web UI to its own files and server, and keeps text from being
// parsed as markup.
const policy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; " +
	"base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'"

// Routes returns a handler for each web UI file, keyed by http.ServeMux pattern. The files contain no cluster data, and
// use no memory until they are first requested.
func Routes() map[string]http.Handler {
	return map[string]http.Handler{
		"GET /{$}":          serve("index.html", "text/html"),
		"GET /page.js":      serve("page.js", "text/javascript"),
		"GET /page.css":     serve("page.css", "text/css"),
		"GET /icon.svg":     serve("icon.svg", "image/svg+xml"),
		"GET /licences.txt": serve("licences.txt", "text/plain"),
		"GET /manual":       http.HandlerFunc(serveManual),
	}
}

// serveManual serves the requested Markdown file of the manual.
func serveManual(w http.ResponseWriter, r *http.Request) {
	text, err := docs.Pages.ReadFile(cmp.Or(r.URL.Query().Get("page"), "README.md"))
	if err != nil {
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(http.StatusNotFound)
		fmt.Fprintln(w, `{"error":{"code":"notFound","message":"the manual has no such page"}}`)
		return
	}
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	w.Header().Set("X-Content-Type-Options", "nosniff")
	_, _ = w.Write(text) // the browser may have disconnected
}

func serve(name, kind string) http.Handler {
	load := sync.OnceValues(func() (plain, packed []byte) { return read(name) })
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		h := w.Header()
		body, packed := load()
		if strings.Contains(r.Header.Get("Accept-Encoding"), "gzip") {
			h.Set("Content-Encoding", "gzip")
			body = packed
		}
		h.Set("Content-Type", kind+"; charset=utf-8")
		h.Set("Content-Security-Policy", policy)
		h.Set("X-Content-Type-Options", "nosniff")
		h.Set("Referrer-Policy", "no-referrer")
		h.Set("Vary", "Accept-Encoding")
		h.Set("Cache-Control", "no-cache") // a forwarded port may serve a different release tomorrow
		h.Set("ETag", fmt.Sprintf(`"%x"`, sha256.Sum224(body)))
		http.ServeContent(w, r, name, time.Time{}, bytes.NewReader(body))
	})
}

// read returns the contents of an embedded file, both uncompressed and compressed. The files are embedded compressed, which keeps
// the sidecar's binary small. make lint verifies them, so reading cannot fail.
func read(name string) (plain, packed []byte) {
	packed, _ = dist.ReadFile("dist/" + name + ".gz")
	if z, err := gzip.NewReader(bytes.NewReader(packed)); err == nil {
		plain, _ = io.ReadAll(z)
	}
	return plain, packed
}
