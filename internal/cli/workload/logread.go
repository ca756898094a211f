package workload

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io"
	"net/url"
	"time"

	"github.com/kraftside/kraftside/internal/text/humanize"
)

// This file reads the log of one run. The API can only limit a log's size from a start time on, so a busy log takes three requests: its
// head shows how fast it grows, and the other two fetch the onset and the end.

// These limit the bytes of the three parts. By default, the kubelet rotates a log at 10 MiB and serves only the newest file, so such a
// log is nearly always read in full. onsetLead is how much of the second part may precede the onset.
const (
	headBytes, onsetBytes, tailBytes = 2 << 20, 10 << 20, 4 << 20
	onsetLead                        = 3 << 20
	tailLines                        = 2000
)

// logRead is the reading of one run's log.
type logRead struct {
	*Workload
	run
	pod *pod

	text []byte
	// skipped holds the periods that were not read. beginsAt is the time of the log's first line, if that misses the onset.
	skipped  [][2]int64
	beginsAt int64
	err      error
}

// part is the result of one request, cut to whole lines.
type part struct {
	text []byte
	// isCut is set if the log continues after text.
	isCut bool
}

func (r *logRead) fetch(ctx context.Context, limit int, query url.Values) part {
	query.Set("container", r.container)
	query.Set("previous", fmt.Sprint(r.isPrevious))
	query.Set("timestamps", "true")
	query.Set("limitBytes", fmt.Sprint(limit))
	body, err := r.cluster.open(ctx, pathOf(podKind, r.pod.Metadata.Namespace)+"/"+humanize.PathSegment(r.pod.name())+"/log", query)
	if err != nil {
		r.err = err
		return part{isCut: true}
	}
	defer body.Close()
	text, err := io.ReadAll(io.LimitReader(body, int64(limit)))
	if len(text) > 0 && (text[0] < '0' || text[0] > '9') { // the kubelet reports a missing file with status 200
		text, err = nil, fmt.Errorf("%.200s", text)
	}
	if err == nil && len(text) < limit {
		return part{text: text}
	}
	r.err = cmp.Or(r.err, err)
	if end := bytes.LastIndexByte(text, '\n'); end >= 0 {
		text = text[:end+1]
	}
	return part{text, true}
}

func since(at int64) url.Values {
	return url.Values{"sinceTime": {time.UnixMilli(at).UTC().Format(time.RFC3339)}}
}

// read keeps what it has read before an error, which it also returns.
func (r *logRead) read(ctx context.Context) error {
	until := cmp.Or(r.Until, r.Now)
	onset := cmp.Or(r.Onset, until)
	head := r.fetch(ctx, headBytes, since(r.logsFrom()))
	r.text = head.text
	if len(head.text) == 0 {
		return r.err
	}
	r.checkRotation(ctx)
	from, reached := firstTime(head.text), lastTime(head.text)
	if !head.isCut || r.Until != 0 && reached >= until {
		return r.err
	}
	var tail part
	if r.Until == 0 { // it is small and shows a crash, so it must not wait for the larger part
		tail = r.fetch(ctx, tailBytes, url.Values{"tailLines": {fmt.Sprint(tailLines)}})
	}
	start := max(reached, onset-onsetLead*(reached-from)/int64(len(head.text)))
	middle := r.fetch(ctx, onsetBytes, since(start))
	r.add(middle.text, start)
	if !middle.isCut {
		return r.err
	}
	r.add(tail.text, firstTime(tail.text))
	if isOpen := len(tail.text) == 0 || tail.isCut; isOpen && lastTime(r.text) < until {
		r.skipped = append(r.skipped, [2]int64{lastTime(r.text), until})
	}
	return r.err
}

// add appends a part that covers the log from some time on. It omits the lines that were read already.
func (r *logRead) add(text []byte, from int64) {
	if len(text) == 0 {
		return
	}
	if reached := lastTime(r.text); from > reached {
		r.skipped = append(r.skipped, [2]int64{reached, from})
	} else if last := lastLine(r.text); bytes.Contains(text, last) {
		text = text[bytes.Index(text, last)+len(last):]
	} else if lastTime(text) <= reached {
		return
	}
	r.text = append(r.text, text...)
}

// checkRotation sets beginsAt if the kubelet no longer serves the lines from the onset. A quiet log also has no lines from then, but it
// still has those from the container's start.
func (r *logRead) checkRotation(ctx context.Context) {
	const silentStart, oneLine = minute, 256
	first := firstTime(r.text)
	if r.Onset == 0 || first <= r.Onset || r.startedAt == 0 || first < r.startedAt+silentStart {
		return
	}
	if firstTime(r.fetch(ctx, oneLine, url.Values{}).text) == first {
		r.beginsAt = first
	}
}

// describeGap returns a sentence about what was not read, or "".
func (r *logRead) describeGap() string {
	subject := "The log of " + humanize.Name(r.name)
	if r.isPrevious {
		subject = "The previous log of " + humanize.Name(r.name)
	}
	var periods []string
	for _, period := range r.skipped {
		periods = append(periods, "from "+r.at(period[0])+" to "+r.at(period[1]))
	}
	switch {
	case r.err != nil && len(r.text) == 0:
		return describeUnread(subject, r.err)
	case r.err != nil:
		return describeUnread("A part of t"+subject[1:], r.err)
	case periods != nil && r.beginsAt != 0:
		return subject + " begins at " + r.at(r.beginsAt) + ", after the onset, and was not read " + humanize.Or(periods) + "."
	case periods != nil:
		return subject + " is too large, and was not read " + humanize.Or(periods) + "."
	case r.beginsAt != 0:
		return subject + " begins at " + r.at(r.beginsAt) + ", after the onset. The kubelet may have rotated it."
	case r.isOfProxy:
		return "Only the proxy's log was read, and not the consumer's."
	}
	return ""
}

// firstTime returns the kubelet's timestamp of the first line, or 0.
func firstTime(text []byte) int64 {
	stamp, _, _ := bytes.Cut(text[:min(len(text), 64)], []byte(" "))
	at, err := time.Parse(time.RFC3339Nano, string(stamp))
	if err != nil {
		return 0
	}
	return at.UnixMilli()
}

func lastTime(text []byte) int64 { return firstTime(lastLine(text)) }

func lastLine(text []byte) []byte {
	return text[bytes.LastIndexByte(bytes.TrimSuffix(text, []byte("\n")), '\n')+1:]
}
