// Package check verifies log files against the rules for writing and replaying them: batches are valid, offsets and
// epochs advance correctly, every record can be decoded and applied, and each snapshot matches the log that it
// replaces.
//
// It reads each file once, in order, and holds one metadata image (two while comparing a snapshot) or one partition's
// groups in memory. It continues past corruption for as long as the checks remain meaningful.
package check

import (
	"fmt"

	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/cli/logfile"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/kafka"
)

// Kind classifies a finding.
type Kind string

// These are the kinds of findings.
const (
	// Damage means that the file differs from what Kafka wrote, or is internally inconsistent.
	Damage Kind = "damage"
	// Unchecked means that something could not be verified. The summary says why.
	Unchecked Kind = "unchecked"
	// Note is informational and does not indicate a problem.
	Note Kind = "note"
)

// Result is the overall outcome for one log or for all logs.
type Result string

// These are the possible results of checking a log. Group anomalies are listed in the report, but do not prevent an OK
// result.
const (
	OK               Result = "ok"
	Damaged          Result = "damaged"
	PartlyUnverified Result = "unchecked"
)

// Report is the output of `check`.
type Report struct {
	Result Result       `json:"result"`
	Logs   []*LogReport `json:"logs"`
}

// LogReport holds the check results for one partition's log.
type LogReport struct {
	Path      string      `json:"path"`
	Log       logfile.Log `json:"log"`
	Partition *int32      `json:"partition,omitempty"`
	Result    Result      `json:"result"`
	Segments  int         `json:"segments"`
	Snapshots int         `json:"snapshots"`
	Bytes     int64       `json:"bytes"`
	Batches   int64       `json:"batches"`
	Records   int64       `json:"records"`
	// StartOffset is the first offset, and EndOffset is the log end offset. Both are -1 if no segment contains a batch.
	StartOffset kafka.Offset `json:"startOffset"`
	EndOffset   kafka.Offset `json:"endOffset"`
	// Image and Groups summarize the state after replaying the whole log. Groups holds counts by group type.
	Image  *Image         `json:"image,omitempty"`
	Groups map[string]int `json:"groups,omitempty"`
	// SnapshotsEqual is the number of snapshots that match the log.
	SnapshotsEqual int       `json:"snapshotsEqual"`
	Findings       []Finding `json:"findings"`
	// MoreFindings is the number of findings omitted from Findings.
	MoreFindings int64       `json:"moreFindings"`
	Anomalies    []Anomalies `json:"anomalies,omitempty"`
}

// Image counts the objects in a metadata image.
type Image struct {
	Brokers    int `json:"brokers"`
	Topics     int `json:"topics"`
	Partitions int `json:"partitions"`
}

// Finding is a problem or note, with its location.
type Finding struct {
	Kind Kind   `json:"kind"`
	File string `json:"file,omitempty"`
	// Position is the byte position of the batch in the file. Offset is the record's offset, or its index in a
	// snapshot. Each is null if it does not apply.
	Position *int64        `json:"position"`
	Offset   *kafka.Offset `json:"offset"`
	Summary  string        `json:"summary"`
}

// Anomalies summarizes one kind of group record that a coordinator would refuse to replay.
type Anomalies struct {
	Kind  string `json:"kind"`
	Count int64  `json:"count"`
	// First holds the first few occurrences.
	First []Anomaly `json:"first"`
}

// Anomaly is one group record that a coordinator would refuse to replay.
type Anomaly struct {
	Offset kafka.Offset `json:"offset"`
	Group  string       `json:"group"`
	Reason string       `json:"reason"`
}

// maxFindings limits the findings kept per log, and maxAnomalies limits the examples kept per anomaly kind.
const (
	maxFindings  = 100
	maxAnomalies = 5
)

// add records a finding and updates the result.
func (l *LogReport) add(f Finding) {
	switch {
	case f.Kind == Damage:
		l.Result = Damaged
	case f.Kind == Unchecked && l.Result == OK:
		l.Result = PartlyUnverified
	}
	if len(l.Findings) == maxFindings {
		l.MoreFindings++
		return
	}
	l.Findings = append(l.Findings, f)
}

// note adds a finding about the named file or, if file is empty, about the log as a whole.
func (l *LogReport) note(kind Kind, file, format string, args ...any) {
	l.add(Finding{Kind: kind, File: file, Summary: fmt.Sprintf(format, args...)})
}

// computeResult sets the overall result to the worst result of any log.
func (r *Report) computeResult() {
	r.Result = OK
	for _, l := range r.Logs {
		if l.Result == Damaged || l.Result == PartlyUnverified && r.Result == OK {
			r.Result = l.Result
		}
	}
}

// Err returns the error, with its exit code, that corresponds to the result, or nil if the result is OK.
func (r *Report) Err() error {
	count := 0
	for _, l := range r.Logs {
		if l.Result == r.Result {
			count++
		}
	}
	switch r.Result {
	case Damaged:
		return cli.Errorf(cli.Corrupt, "check: found corruption in %d of %s; see the report", count,
			humanize.Count(len(r.Logs), "log"))
	case PartlyUnverified:
		return cli.Errorf(cli.Failed, "check: could not fully verify %d of %s; see the report", count,
			humanize.Count(len(r.Logs), "log"))
	}
	return nil
}
