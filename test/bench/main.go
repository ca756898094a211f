// Command bench measures the metadata image on a large snapshot file, for comparison with Kafka's own image on the same
// file in the same run. See docs/performance.md.
package main

import (
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"strings"

	"github.com/kraftside/kraftside/metadatalog"
)

// result is the command's output. Times are medians over the runs, except for the cold load, which happens once, and
// the single change, which is the best time.
type result struct {
	Records             int     `json:"records"`
	Bytes               int64   `json:"bytes"`
	ColdLoadMs          float64 `json:"coldLoadMs"`
	LoadMs              float64 `json:"loadMs"`
	HeapBytes           uint64  `json:"heapBytes"`
	PeakRssBytes        uint64  `json:"peakRssBytes"`
	AllocsPerRecord     float64 `json:"allocsPerRecord"`
	OutageRecords       int     `json:"outageRecords"`
	OutageApplyMs       float64 `json:"outageApplyMs"`
	StormRecords        int     `json:"stormRecords"`
	StormMs             float64 `json:"stormMs"`
	PipelineChangeNs    float64 `json:"pipelineChangeNs"`
	ExplanationNs       float64 `json:"explanationNs"`
	SingleChangeNs      float64 `json:"singleChangeNs"`
	SingleChangeBytes   float64 `json:"singleChangeBytes"`
	Changes             int     `json:"changes"`
	ChangeNs            float64 `json:"changeNs"`
	HeapAfterChanges    uint64  `json:"heapAfterChangesBytes"`
	Topics              int     `json:"topics"`
	HashAllMs           float64 `json:"hashAllMs"`
	HashNsPerTopic      float64 `json:"hashNsPerTopic"`
	HashXor             int64   `json:"hashXor,string"`
	RecordsComeBackSame bool    `json:"recordsComeBackSame"`
	StoreWriteMs        float64 `json:"storeWriteMs"`
	StoreBytes          int64   `json:"storeBytes"`
	StoreOpenMs         float64 `json:"storeOpenMs"`
}

func main() {
	snapshot := flag.String("snapshot", "", "snapshot `FILE`, named ENDOFFSET-EPOCH.checkpoint")
	runs := flag.Int("runs", 5, "number of runs per measurement")
	changes := flag.Int("changes", 1_000_000, "number of consecutive random changes")
	asJSON := flag.Bool("json", false, "print one JSON object")
	coldOnly := flag.Bool("cold", false, "measure only the first load, including its memory and allocations")
	brief := flag.Bool("brief", false, "measure only the first load, changes and explanations")
	flag.Parse()
	if err := run(*snapshot, *runs, *changes, *asJSON, *coldOnly, *brief); err != nil {
		fmt.Fprintln(os.Stderr, "bench:", err)
		os.Exit(1)
	}
}

func run(file string, runs, changes int, asJSON, coldOnly, brief bool) error {
	if file == "" {
		return fmt.Errorf("no snapshot specified: generate one with test/jvm, then pass -snapshot FILE")
	}
	id, err := metadatalog.ParseSnapshotID(filepath.Base(file))
	if err != nil {
		return err
	}
	b := &bench{file: file, id: id, runs: max(1, runs)}
	b.change.Reset()
	many := func() error { return b.manyChanges(changes) }
	steps := []func() error{b.coldLoad, b.load, b.verifyRoundTrip, b.hash, b.outages, b.singleChange, many, b.storeRoundTrip, b.inPipeline}
	if coldOnly {
		steps = steps[:1]
	} else if brief {
		steps = []func() error{b.coldLoad, b.singleChange, many, b.inPipeline}
	}
	for _, step := range steps {
		if err := step(); err != nil {
			return err
		}
	}
	return print(&b.result, asJSON)
}

func print(r *result, asJSON bool) error {
	if asJSON {
		return json.NewEncoder(os.Stdout).Encode(r)
	}
	v := reflect.ValueOf(r).Elem()
	for i := range v.NumField() {
		name, _, _ := strings.Cut(v.Type().Field(i).Tag.Get("json"), ",")
		fmt.Printf("%-22s %v\n", name, v.Field(i).Interface())
	}
	return nil
}
