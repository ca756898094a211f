// Package volume reads how full the file system of a broker's log directory is, and what the directory contains. It works while the
// broker is down, and opens no segment.
//
// The readings are plain values with JSON tags, so that a recording can hold them. Every call may block on a hung volume.
package volume

import "github.com/kraftside/kraftside/kafka"

// Reader reads log directories. Local reads the real ones, and a replay substitutes recorded readings.
type Reader interface {
	// Space takes a few system calls.
	Space(logDir string) Space
	// Contents takes one system call per file.
	Contents(logDir string) Contents
}

// Fault is why a log directory is unusable, or empty if it is usable.
type Fault string

// These are the faults. Sidecars exchange them, so they are never renamed.
const (
	// Missing means that the directory or its meta.properties does not exist, as when its volume is not mounted.
	Missing Fault = "missing"
	// Denied means that this process may not read the directory. The broker may run as another user.
	Denied Fault = "denied"
	// IOError is any other error from the file system.
	IOError Fault = "ioError"
	// ReadOnly means that the file system itself is read-only, not only this process's mount of it. Linux does that after errors.
	ReadOnly Fault = "readOnly"
)

// Space describes the file system of a log directory. The sizes are in bytes, and are 0 if they cannot be read.
type Space struct {
	// Device is equal for the directories of one file system.
	Device uint64 `json:"device,omitempty"`
	Total  int64  `json:"total,omitempty"`
	// Available is what an unprivileged process can still write (f_bavail). It equals UsableBytes in DescribeLogDirs.
	Available int64 `json:"available,omitempty"`
	// Reserved is free, but only for root.
	Reserved int64 `json:"reserved,omitempty"`
	// Inodes is 0 on a file system without a fixed number of inodes.
	Inodes     int64 `json:"inodes,omitempty"`
	FreeInodes int64 `json:"freeInodes,omitempty"`
	// DirectoryID is the directory.id of meta.properties, by which the metadata refers to the directory, or zero.
	DirectoryID kafka.UUID `json:"directoryId,omitzero"`
	Fault       Fault      `json:"fault,omitempty"`
}

// Contents lists what Kafka keeps in a log directory.
type Contents struct {
	// Partitions includes the metadata log, and the copies that are being moved here from another directory.
	Partitions []Partition `json:"partitions,omitempty"`
	// Deleted is the size in bytes of the segments and partitions that Kafka has renamed, and is about to delete.
	Deleted int64 `json:"deleted,omitempty"`
	// Stray is the size in bytes of the partitions that the broker has set aside as not its own. Kafka never deletes them.
	Stray int64 `json:"stray,omitempty"`
	// IsPartial means that the listing failed or reached its limit, so the sizes are lower bounds.
	IsPartial bool `json:"isPartial,omitempty"`
}

// Partition is the size of one replica.
type Partition struct {
	Topic string `json:"topic"`
	Index int32  `json:"index"`
	// Bytes counts allocated blocks, because Kafka's index files are sparse.
	Bytes int64 `json:"bytes"`
	Files int64 `json:"files,omitempty"`
	// Dirty is the size in bytes of the closed segments that the log cleaner has not compacted. It only has a meaning for a
	// compacted topic.
	Dirty int64 `json:"dirty,omitempty"`
	// IsFuture is set for a copy that is being moved here from another directory of the broker.
	IsFuture bool `json:"isFuture,omitempty"`
}
