package readings

import (
	"slices"

	"github.com/kraftside/kraftside/kafka"
)

// Disks describes a broker's log directories.
type Disks struct {
	// At is the time of the reading. Without access to the directories, it stops advancing when the broker goes down.
	At   int64  `json:"at"`
	Dirs []Disk `json:"dirs"`
}

// maxDisksAge covers the longest interval between two readings of a running broker.
const maxDisksAge = 6 * 60_000

// DisksOf returns the best reading of a broker's log directories that was still current at the given time, or nil.
func DisksOf(observers []Node, at int64) *Disks {
	return Best(observers, func(n *Node) *Disks {
		if n.Disks == nil || at-n.Disks.At > maxDisksAge {
			return nil
		}
		return n.Disks
	})
}

// Disk is one log directory and its file system. Sizes are in bytes, and are 0 if they are unknown.
type Disk struct {
	Dir string `json:"dir"`
	// ID is the directory's ID in the metadata, or zero if it is unknown.
	ID kafka.UUID `json:"id,omitzero"`
	// HasMetadata is set if the directory is known to hold the metadata log, without which the broker halts.
	HasMetadata bool  `json:"hasMetadata,omitempty"`
	Total       int64 `json:"total,omitempty"`
	Available   int64 `json:"available,omitempty"`
	Inodes      int64 `json:"inodes,omitempty"`
	FreeInodes  int64 `json:"freeInodes,omitempty"`
	// Rate is the growth since the previous reading, in bytes per second.
	Rate int64 `json:"rate,omitempty"`
	// LastFull is when the disk was last seen to be full, or 0.
	LastFull int64 `json:"lastFull,omitempty"`
	// Fault is one of the constants below, or empty. FaultSince is when it was first seen.
	Fault      string `json:"fault,omitempty"`
	FaultSince int64  `json:"faultSince,omitempty"`
	// TrendFullAt is when the growth of the last week fills the disk, or 0 unless that is within four weeks.
	TrendFullAt int64 `json:"trendFullAt,omitempty"`
	// Filling is nil unless the disk needs attention.
	Filling *Filling `json:"filling,omitempty"`
}

// These are the faults of a disk. The first four are the values of volume.Fault.
const (
	DiskMissing  = "missing"
	DiskDenied   = "denied"
	DiskIOError  = "ioError"
	DiskReadOnly = "readOnly"
	DiskHung     = "hung"    // a system call has not returned
	DiskOffline  = "offline" // the broker reports a storage error
)

// A write that fails for lack of space can leave some space free, and so does a start that truncates a torn segment. A new segment
// needs a few inodes.
const (
	fullBytes   = 64 << 20
	fullDivisor = 50
	fullInodes  = 8
)

// IsOutOfSpace reports whether so little space is left that a broker cannot run.
func (d *Disk) IsOutOfSpace() bool {
	return d.Total > 0 && d.Available <= min(fullBytes, d.Total/fullDivisor)
}

// IsOutOfInodes reports whether a broker cannot create a segment.
func (d *Disk) IsOutOfInodes() bool { return d.Inodes > 0 && d.FreeInodes <= fullInodes }

// IsFull reports whether the disk is out of space or inodes.
func (d *Disk) IsFull() bool { return d.IsOutOfSpace() || d.IsOutOfInodes() }

// Filling describes a disk that is nearly full, or is forecast to fill up.
type Filling struct {
	// IsUrgent is set if the disk is practically full, or will be within an hour. It outlasts the dips that retention causes.
	IsUrgent bool `json:"isUrgent,omitempty"`
	// OfInodes is set if the disk is running out of inodes rather than space.
	OfInodes bool  `json:"ofInodes,omitempty"`
	Since    int64 `json:"since"`
	// FullAt is the forecast, or 0 if the disk is not growing.
	FullAt int64 `json:"fullAt,omitempty"`
	// Peak is the highest percentage in use since Since.
	Peak int `json:"peak"`
	// Filler is nil if the directory could not be listed.
	Filler *Filler `json:"filler,omitempty"`
}

// Filler is what grows fastest on a disk, or else what takes the most of it.
type Filler struct {
	// Topic is empty for everything that is not one of the broker's partitions.
	Topic string `json:"topic,omitempty"`
	Bytes int64  `json:"bytes"`
	Files int64  `json:"files,omitempty"`
	// Rate is its growth in bytes per second, or 0 if the disk has no forecast.
	Rate int64 `json:"rate,omitempty"`
	// Dirty is the size of the topic's closed segments that have not been compacted, or 0 if that is unknown.
	Dirty int64 `json:"dirty,omitempty"`
	// IsCopying is set if some of the topic's replicas are catching up.
	IsCopying bool `json:"isCopying,omitempty"`
	// Stray is how many of the bytes that belong to no topic are in stray partitions.
	Stray int64 `json:"stray,omitempty"`
}

// IsVital reports whether the broker is known to halt if one of its directories fails.
func (d *Disks) IsVital(disk *Disk) bool { return disk.HasMetadata || len(d.Dirs) == 1 }

// KnowsMetadata reports whether the directory with the metadata log is known.
func (d *Disks) KnowsMetadata() bool {
	return slices.ContainsFunc(d.Dirs, func(disk Disk) bool { return disk.HasMetadata })
}
