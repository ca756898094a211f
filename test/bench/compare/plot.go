package main

import (
	"bytes"
	"fmt"
	"math"
	"os"
	"path/filepath"
)

// curve is one measurement plotted against the number of topics.
type curve struct {
	label, color string
	dashed       bool
	of           func(*file) float64
}

// These are the plot colors for kraftside (blue) and the JVM (orange). Color-blind readers can tell them apart.
const ownColor, jvmColor = "#0b5cad", "#b45309"

func ofBoth(r row, suffix string, dashed bool) []curve {
	return []curve{{"kraftside" + suffix, ownColor, dashed, r.ofOwn}, {"JVM" + suffix, jvmColor, dashed, r.ofJVM}}
}

func drawPlots(dir string, files []*file) error {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	for name, svg := range map[string][]byte{
		"load":   draw("Cold load of a snapshot, ms", files, ofBoth(coldLoad, "", false)),
		"heap":   draw("Heap of the image, MB", files, ofBoth(heap, "", false)),
		"change": draw("One change, µs", files, append(ofBoth(meanChange, ", mean", false), ofBoth(bestChange, ", best", true)...)),
		"explanation": draw("From a new partition to its explanation, µs", files, []curve{
			{"kraftside, to the answer", ownColor, false, explanation.ofOwn},
			{"JVM, only to the new hash", jvmColor, true, row{jvm: "notice"}.ofJVM},
		}),
	} {
		if err := os.WriteFile(filepath.Join(dir, "growth-"+name+".svg"), svg, 0o644); err != nil {
			return err
		}
	}
	return nil
}

// axis is a logarithmic axis that maps 10^low and 10^high to the pixel positions from and to.
type axis struct{ low, high, from, to float64 }

func (a *axis) include(v float64) {
	a.low, a.high = min(a.low, math.Floor(math.Log10(v)+1e-9)), max(a.high, math.Ceil(math.Log10(v)-1e-9))
}

func (a *axis) at(v float64) float64 {
	return a.from + (a.to-a.from)*(math.Log10(v)-a.low)/max(1, a.high-a.low)
}

type plot struct {
	bytes.Buffer
	x, y axis
}

func (p *plot) printf(format string, args ...any) { fmt.Fprintf(p, format+"\n", args...) }

func draw(title string, files []*file, curves []curve) []byte {
	p := plot{x: axis{math.Inf(1), math.Inf(-1), 80, 385}, y: axis{math.Inf(1), math.Inf(-1), 290, 80}}
	for _, f := range files {
		p.x.include(f.own.median("topics"))
		for _, c := range curves {
			p.y.include(c.of(f))
		}
	}
	p.printf(`<svg xmlns="http://www.w3.org/2000/svg" width="420" height="340" viewBox="0 0 420 340" font-family="sans-serif" font-size="12" role="img">`)
	p.printf(`<title>%s</title><rect width="420" height="340" fill="#fff"/><text x="12" y="22" font-size="14" font-weight="bold">%[1]s</text>`, title)
	p.grid()
	for i, c := range curves {
		p.curve(i, c, files)
	}
	p.printf(`</svg>`)
	return p.Bytes()
}

func (p *plot) grid() {
	for power := p.y.low; power <= p.y.high; power++ {
		v := math.Pow(10, power)
		p.printf(`<path d="M64 %.1fH408" stroke="#ddd"/><text x="58" y="%.1[1]f" dy="4" text-anchor="end" fill="#555">%s</text>`, p.y.at(v), round(v))
	}
	for power := p.x.low; power <= p.x.high; power++ {
		v := math.Pow(10, power)
		p.printf(`<text x="%.1f" y="310" text-anchor="middle" fill="#555">%s</text>`, p.x.at(v), round(v))
	}
	p.printf(`<text x="232" y="330" text-anchor="middle" fill="#555">topics of 10 partitions; both axes are logarithmic</text>`)
}

// curve draws c and its legend entry. number is its position in the legend.
func (p *plot) curve(number int, c curve, files []*file) {
	x, y := 12+200*(number%2), 40+16*(number/2)
	p.printf(`<text x="%d" y="%d">%s</text>`, x+30, y+4, c.label)
	path, dashes := fmt.Sprintf("M%d %dh24M", x, y), "none"
	for _, f := range files {
		x, y := p.x.at(f.own.median("topics")), p.y.at(c.of(f))
		p.printf(`<circle cx="%.1f" cy="%.1f" r="3" fill="%s"><title>%s</title></circle>`, x, y, c.color, round(c.of(f)))
		path += fmt.Sprintf(" %.1f,%.1f", x, y)
	}
	if c.dashed {
		dashes = "5 4"
	}
	p.printf(`<path d="%s" fill="none" stroke="%s" stroke-width="2" stroke-dasharray="%s"/>`, path, c.color, dashes)
}
