// Command bench measures the metadata image on a large snapshot file, for comparison with Kafka's own image on the same
// file in the same run. It prints one JSON object, which test/bench/compare reads. See README.md.
package main

import (
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"path/filepath"

	"github.com/kraftside/kraftside/metadatalog"
)

// result is the command's output. Times are medians over the runs, except for the cold load, which happens once, and
// the single change, which is the best time.
type result struct {
	ColdLoadMs       float64 `json:"coldLoadMs"`
	LoadMs           float64 `json:"loadMs"`
	HeapBytes        uint64  `json:"heapBytes"`
	PeakRssBytes     uint64  `json:"peakRssBytes"`
	OutageApplyMs    float64 `json:"outageApplyMs"`
	StormRecords     int     `json:"stormRecords"`
	StormMs          float64 `json:"stormMs"`
	PipelineChangeNs float64 `json:"pipelineChangeNs"`
	ExplanationNs    float64 `json:"explanationNs"`
	SingleChangeNs   float64 `json:"singleChangeNs"`
	ChangeNs         float64 `json:"changeNs"`
	HeapAfterChanges uint64  `json:"heapAfterChangesBytes"`
	Topics           int     `json:"topics"`
	HashNsPerTopic   float64 `json:"hashNsPerTopic"`
	HashXor          int64   `json:"hashXor,string"`
	StoreWriteMs     float64 `json:"storeWriteMs"`
	StoreBytes       int64   `json:"storeBytes"`
	StoreOpenMs      float64 `json:"storeOpenMs"`
}

func main() {
	snapshot := flag.String("snapshot", "", "snapshot `FILE`, named ENDOFFSET-EPOCH.checkpoint")
	runs := flag.Int("runs", 5, "number of runs per measurement")
	brief := flag.Bool("brief", false, "measure only the first load, changes and explanations")
	flag.Parse()
	if err := run(*snapshot, *runs, *brief); err != nil {
		fmt.Fprintln(os.Stderr, "bench:", err)
		os.Exit(1)
	}
}

func run(file string, runs int, brief bool) error {
	if file == "" {
		return fmt.Errorf("no snapshot specified: generate one with test/harness/jvm, then pass -snapshot FILE")
	}
	id, err := metadatalog.ParseSnapshotID(filepath.Base(file))
	if err != nil {
		return err
	}
	b := &bench{file: file, id: id, runs: max(1, runs)}
	b.change.Reset()
	steps := []func() error{b.coldLoad, b.load, b.verifyRoundTrip, b.hash, b.outages, b.singleChange, b.manyChanges, b.storeRoundTrip, b.inPipeline}
	if brief {
		steps = []func() error{b.coldLoad, b.singleChange, b.manyChanges, b.inPipeline}
	}
	for _, step := range steps {
		if err := step(); err != nil {
			return err
		}
	}
	return json.NewEncoder(os.Stdout).Encode(&b.result)
}
