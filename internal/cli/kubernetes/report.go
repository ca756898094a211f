package kubernetes

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/humanize"
)

// Result is the outcome of a check.
type Result string

// These are the possible results of a preflight check, from worst to best.
const (
	Fail    Result = "fail"
	Unknown Result = "unknown" // could not be determined
	Pass    Result = "pass"
)

// Check is one row of the report, covering one or more brokers.
type Check struct {
	Check  string `json:"check"`
	Result Result `json:"result"`
	// Pods lists the broker pods that the row applies to. It is empty for checks that are not per pod.
	Pods []string `json:"pods"`
	Seen string   `json:"seen"`
	// Todo is the recommended action, if any.
	Todo string `json:"todo,omitempty"`
}

// Preflight is the output of `preflight`.
type Preflight struct {
	Namespace string `json:"namespace"`
	Cluster   string `json:"cluster"`
	Flavour   string `json:"flavour"`
	// Brokers lists the pods that were checked.
	Brokers []string `json:"brokers"`
	// Checks has at least one row per check, in a fixed order.
	Checks []Check `json:"checks"`

	title string
}

// finding is the result of one preflight check, for one broker or for all brokers.
type finding struct {
	result Result
	seen   string
	todo   string
}

func passing(format string, args ...any) finding {
	return finding{Pass, fmt.Sprintf(format, args...), ""}
}

func failing(todo, format string, args ...any) finding {
	return finding{Fail, fmt.Sprintf(format, args...), todo}
}

func unknown(todo, format string, args ...any) finding {
	return finding{Unknown, fmt.Sprintf(format, args...), todo}
}

// add adds the result of a check that applies to the cluster as a whole rather than to each pod.
func (p *Preflight) add(check string, f finding) {
	p.Checks = append(p.Checks, Check{Check: check, Result: f.result, Pods: []string{}, Seen: f.seen, Todo: f.todo})
}

// addEach adds a check's results for all brokers, worst first. Brokers with the same result share a row.
func (p *Preflight) addEach(check string, of func(i int) finding) {
	var rows []Check
	var keys []finding
	for i, name := range p.Brokers {
		f := of(i)
		key := f
		key.seen = strings.ReplaceAll(f.seen, name, "")
		at := slices.Index(keys, key)
		if at < 0 {
			keys = append(keys, key)
			rows = append(rows, Check{Check: check, Result: f.result, Seen: f.seen, Todo: f.todo})
			at = len(rows) - 1
		}
		rows[at].Pods = append(rows[at].Pods, name)
	}
	slices.SortStableFunc(rows, func(a, b Check) int {
		return slices.Index(worstFirst, a.Result) - slices.Index(worstFirst, b.Result)
	})
	p.Checks = append(p.Checks, rows...)
}

var worstFirst = []Result{Fail, Unknown, Pass}

// Worst returns the worst result of any check.
func (p *Preflight) Worst() Result {
	for _, r := range worstFirst {
		if p.count(r) > 0 {
			return r
		}
	}
	return Pass
}

func (p *Preflight) count(r Result) (n int) {
	for _, c := range p.Checks {
		if c.Result == r {
			n++
		}
	}
	return n
}

// Text renders a summary line and one row per check, followed by any recommended action.
func (p *Preflight) Text(t *display.Text) {
	var counts []string
	for _, r := range worstFirst {
		if n := p.count(r); n > 0 {
			counts = append(counts, fmt.Sprintf("%d %s", n, r.text(t)))
		}
	}
	t.Printf("%s   %s in namespace %s   flavor %s   %s\n\n", p.title, humanize.Count(len(p.Brokers), "broker"),
		humanize.Name(p.Namespace), p.Flavour, strings.Join(counts, ", "))
	var rows [][]string
	for i := 0; i < len(p.Checks); i++ {
		c := p.Checks[i]
		seen := c.Seen
		if n := p.countSameSkipped(i); n > 1 {
			var names []string
			for _, other := range p.Checks[i : i+n] {
				names = append(names, other.Check)
			}
			c.Check, seen = humanize.Count(n, "check"), seen+": "+strings.Join(names, ", ")
			i += n - 1
		}
		if n := len(c.Pods); n > 0 && n < len(p.Brokers) {
			seen = abbreviate(c.Pods) + ": " + seen
		}
		rows = append(rows, []string{c.Result.text(t), c.Check, humanize.Escape(seen)})
		if c.Todo != "" {
			rows = append(rows, []string{"", "", t.Dim("-> ") + humanize.Escape(c.Todo)})
		}
	}
	t.Table("  ", rows)
}

// countSameSkipped returns the number of consecutive checks, starting at from, that were skipped for the same reason.
func (p *Preflight) countSameSkipped(from int) int {
	n := 1
	for _, c := range p.Checks[from+1:] {
		first := p.Checks[from]
		if first.Result != Unknown || first.Todo != "" || c.Result != Unknown || c.Seen != first.Seen ||
			!slices.Equal(c.Pods, first.Pods) {
			break
		}
		n++
	}
	return n
}

func (r Result) text(t *display.Text) string {
	switch r {
	case Fail:
		return t.Red(string(r))
	case Unknown:
		return t.Yellow(string(r))
	}
	return t.Green(string(r))
}
