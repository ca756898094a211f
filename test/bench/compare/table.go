package main

import (
	"fmt"
	"strconv"
	"strings"
)

// row is a table row that compares a measurement of kraftside (own) with the same measurement of Kafka's classes (jvm).
// The JVM's value, if present, is already expressed in unit.
type row struct {
	work, unit string
	jvm, own   string
	perUnit    float64 // divisor that converts own to unit
}

var (
	coldLoad       = row{"cold load", "ms", "cold", "coldLoadMs", 1}
	heap           = row{"heap of the image", "MB", "heap", "heapBytes", 1e6}
	bestChange     = row{"one change, best", "µs", "change", "singleChangeNs", 1e3}
	meanChange     = row{"one change, mean", "µs", "changes", "changeNs", 1e3}
	pipelineChange = row{"one change, whole pipeline", "µs", "", "pipelineChangeNs", 1e3}
	explanation    = row{"one explanation", "µs", "", "explanationNs", 1e3}

	briefRows = []row{coldLoad, heap, bestChange, meanChange, pipelineChange, explanation}
	allRows   = []row{
		coldLoad, {"warm load", "ms", "load", "loadMs", 1}, heap, bestChange, meanChange,
		{"one broker leaves its ISRs", "ms", "outage", "outageApplyMs", 1},
		{"one rack leaves its ISRs", "ms", "storm", "stormMs", 1},
		{"topic hash", "µs", "topic-hash", "hashNsPerTopic", 1e3},
		{"peak RSS during a cold load", "MB", "", "peakRssBytes", 1e6},
		{"heap after a million changes", "MB", "", "heapAfterChangesBytes", 1e6},
		{"write the image to the store", "ms", "", "storeWriteMs", 1},
		{"load the image from the store", "ms", "", "storeOpenMs", 1},
		{"image size in the store", "MB", "", "storeBytes", 1e6},
	}
)

func (r row) ofOwn(f *file) float64 { return f.own.median(r.own) / r.perUnit }
func (r row) ofJVM(f *file) float64 { return f.jvm.median(r.jvm) }

func printTable(files []*file, rows []row) {
	fmt.Print("\n| kraftside (JVM, ratio) |")
	for _, f := range files {
		fmt.Printf(" %s |", f.title)
	}
	fmt.Println("\n|" + strings.Repeat("---|", 1+len(files)))
	for _, r := range rows {
		fmt.Printf("| %s, %s |", r.work, r.unit)
		for _, f := range files {
			if fmt.Print(" ", round(r.ofOwn(f))); r.jvm != "" {
				fmt.Printf(" (%s, %.1fx)", round(r.ofJVM(f)), r.ofJVM(f)/r.ofOwn(f))
			}
			fmt.Print(" |")
		}
		fmt.Println()
	}
}

// round formats v with three significant digits, or as a whole number if it is 100 or more.
func round(v float64) string {
	if v < 100 {
		return strconv.FormatFloat(v, 'g', 3, 64)
	}
	text := strconv.FormatFloat(v, 'f', 0, 64)
	for at := len(text) - 3; at > 0; at -= 3 {
		text = text[:at] + "," + text[at:]
	}
	return text
}
