package telemetry

import (
	"bytes"
	"io"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"

	"github.com/klauspost/compress/gzip"

	"github.com/kraftside/kraftside/internal/platform/fault"
	"github.com/kraftside/kraftside/internal/text/humanize"
)

// streamer serves the registry's metrics, followed by the group labels and the per-partition series. The registry would
// allocate and sort every sample, so these series are formatted straight into the response. They are copied first, so
// no lock is held while the client reads.
type streamer struct {
	meter    *Meter
	registry http.Handler
	scrapes  chan struct{} // one element per scrape in progress
	// idle holds the buffers of the last scrape. The garbage collector would empty a sync.Pool between two scrapes.
	idle atomic.Pointer[scrapeBuffers]
}

// withStreams adds the streamed series to the responses of the registry's handler.
func (m *Meter) withStreams(registry http.Handler) http.Handler {
	return &streamer{meter: m, registry: registry, scrapes: make(chan struct{}, maxScrapes)}
}

// scrapeBuffers is the memory that one scrape needs.
type scrapeBuffers struct {
	registry bufferedResponse
	groups   groupSeries
	topics   topicSeries
	labels   labelSeries
	out      seriesWriter
	gzip     *gzip.Writer
}

// openMetricsEnd is the last line of an OpenMetrics response.
const openMetricsEnd = "# EOF\n"

func (s *streamer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	o := &s.meter.o
	rules := o.GroupRules()
	if !o.LagSeries.Partitions && rules == nil {
		s.serveRegistry(w, r)
		return
	}
	select {
	case s.scrapes <- struct{}{}:
		defer func() { <-s.scrapes }()
	default:
		http.Error(w, "too many concurrent scrapes; try again later", http.StatusServiceUnavailable)
		return
	}
	b := s.idle.Swap(nil)
	if b == nil {
		b = new(scrapeBuffers)
	}
	defer s.idle.Store(b)

	b.registry.reset(w.Header())
	s.registry.ServeHTTP(&b.registry, asPlainText(r))
	if b.registry.status != http.StatusOK {
		w.WriteHeader(b.registry.status)
		_, _ = b.registry.WriteTo(w) // a write fails only if the client is gone
		return
	}
	// After a panic the response has only the registry's metrics. The next scrape reports the panic.
	failed := o.Guard.Run(fault.Subject{Component: fault.Request, Name: "a metrics scrape"}, func() {
		v := o.View().Known()
		b.labels.collect(rules, v)
		if o.LagSeries.Partitions {
			fresh := v.Freshness(o.Now())
			b.groups.collect(o, v, fresh)
			b.topics.collect(&o.LagSeries, v, fresh)
		}
	})

	to := io.Writer(w)
	if acceptsGzip(r.Header) {
		if b.gzip == nil {
			b.gzip, _ = gzip.NewWriterLevel(nil, gzip.BestSpeed) // the level is valid
		}
		w.Header().Set("Content-Encoding", "gzip")
		b.gzip.Reset(w)
		defer b.gzip.Close()
		to = b.gzip
	}
	text, openMetrics := bytes.CutSuffix(b.registry.Bytes(), []byte(openMetricsEnd))
	b.out.reset(to, o.ClusterName, r.URL.Query()["name[]"])
	b.out.buf = append(b.out.buf, text...)
	if failed == nil {
		b.labels.write(&b.out)
	}
	if failed == nil && o.LagSeries.Partitions {
		b.groups.write(&b.out)
		b.topics.write(&b.out)
	}
	if openMetrics {
		b.out.buf = append(b.out.buf, openMetricsEnd...)
	}
	b.out.flush()
}

// serveRegistry serves only the registry's metrics. The registry's own compressor would allocate 1 MB per scrape, which
// is far more than the response.
func (s *streamer) serveRegistry(w http.ResponseWriter, r *http.Request) {
	if !acceptsGzip(r.Header) {
		s.registry.ServeHTTP(w, r)
		return
	}
	r = r.Clone(r.Context())
	r.Header.Del("Accept-Encoding")
	var plain bufferedResponse
	plain.reset(w.Header())
	s.registry.ServeHTTP(&plain, r)
	to := io.Writer(w)
	if plain.status == http.StatusOK {
		w.Header().Set("Content-Encoding", "gzip")
		compressed, _ := gzip.NewWriterLevel(w, gzip.StatelessCompression) // the level is valid
		defer compressed.Close()
		to = compressed
	}
	w.WriteHeader(plain.status)
	_, _ = plain.WriteTo(to) // a write fails only if the client is gone
}

// asPlainText returns a copy of r that accepts neither compression nor Protocol Buffers.
func asPlainText(r *http.Request) *http.Request {
	r = r.Clone(r.Context())
	r.Header.Del("Accept-Encoding")
	r.Header.Set("Accept", strings.Join(slices.DeleteFunc(strings.Split(r.Header.Get("Accept"), ","),
		func(format string) bool { return strings.Contains(format, "protobuf") }), ","))
	return r
}

func acceptsGzip(h http.Header) bool {
	for coding := range strings.SplitSeq(strings.Join(h.Values("Accept-Encoding"), ","), ",") {
		if name, weight, _ := strings.Cut(coding, ";"); strings.EqualFold(strings.TrimSpace(name), "gzip") {
			q, err := strconv.ParseFloat(strings.TrimPrefix(strings.TrimSpace(weight), "q="), 64)
			return err != nil || q > 0
		}
	}
	return false
}

// bufferedResponse is an http.ResponseWriter that holds back the status and the body.
type bufferedResponse struct {
	bytes.Buffer
	header http.Header
	status int
}

func (b *bufferedResponse) reset(header http.Header) {
	b.Reset()
	b.header, b.status = header, http.StatusOK
}

func (b *bufferedResponse) Header() http.Header    { return b.header }
func (b *bufferedResponse) WriteHeader(status int) { b.status = status }

// gauge is a streamed metric. Its help text must not need escaping.
type gauge struct{ name, help string }

// absent is the value of a sample that is unknown, and therefore not written. Streamed values are never negative.
const absent = -1

// flushAt is the number of buffered bytes at which a seriesWriter writes to the client.
const flushAt = 64 << 10

// seriesWriter formats gauges in the syntax that the Prometheus and OpenMetrics text formats have in common.
type seriesWriter struct {
	to      io.Writer
	failed  bool // a write failed, so the client is gone
	buf     []byte
	cluster []byte   // the kafka_cluster label, or empty
	only    []string // the metrics that the client requested, or empty for all

	gauge     gauge
	skipped   bool // the client did not request the gauge
	described bool // the gauge's HELP and TYPE lines were written
}

func (w *seriesWriter) reset(to io.Writer, cluster string, only []string) {
	*w = seriesWriter{to: to, buf: w.buf[:0], cluster: w.cluster[:0], only: only}
	if cluster != "" {
		w.cluster = appendLabel(w.cluster, "kafka_cluster", cluster)
	}
}

// begin makes g the metric of the following samples. Both formats require a metric's samples to be contiguous.
func (w *seriesWriter) begin(g gauge) {
	w.gauge, w.described, w.skipped = g, false, len(w.only) > 0 && !slices.Contains(w.only, g.name)
}

// sample writes a sample, unless its value is negative. Each element of labels is a result of appendLabel.
func (w *seriesWriter) sample(value int64, labels ...[]byte) {
	if w.series(value, labels) {
		w.buf = append(strconv.AppendInt(w.buf, value, 10), '\n')
	}
}

// seconds is like sample, but converts the value from milliseconds to seconds.
func (w *seriesWriter) seconds(ms int64, labels ...[]byte) {
	if w.series(ms, labels) {
		w.buf = append(strconv.AppendFloat(w.buf, inSeconds(ms), 'f', -1, 64), '\n')
	}
}

// series writes the part of a sample that precedes its value. It returns false if the sample must be omitted.
func (w *seriesWriter) series(value int64, labels [][]byte) bool {
	if len(w.buf) >= flushAt {
		w.flush()
	}
	if value < 0 || w.skipped || w.failed {
		return false
	}
	b, g := w.buf, &w.gauge
	if !w.described {
		b = append(b, "# HELP "+g.name+" "+g.help+"\n# TYPE "+g.name+" gauge\n"...)
		w.described = true
	}
	b = append(append(append(b, g.name...), '{'), w.cluster...)
	for _, label := range labels {
		b = append(b, label...)
	}
	if last := len(b) - 1; b[last] == ',' {
		b[last] = '}'
	} else {
		b = b[:last] // no labels
	}
	w.buf = append(b, ' ')
	return true
}

func (w *seriesWriter) flush() {
	if !w.failed {
		_, err := w.to.Write(w.buf)
		w.failed = err != nil
	}
	w.buf = w.buf[:0]
}

// appendLabel appends a label and a comma. The value is untrusted. As in the registry's metrics, its control characters
// are escaped and invalid UTF-8 is replaced.
func appendLabel(b []byte, name, value string) []byte {
	b = append(append(b, name...), '=', '"')
	value = humanize.Escape(value)
	for i := range len(value) {
		if value[i] == '\\' || value[i] == '"' {
			b = append(b, '\\')
		}
		b = append(b, value[i])
	}
	return append(b, '"', ',')
}

// appendNumberLabel appends a label with a numeric value, and a comma.
func appendNumberLabel(b []byte, name string, value int32) []byte {
	b = append(append(b, name...), '=', '"')
	return append(strconv.AppendInt(b, int64(value), 10), '"', ',')
}
