package readings

import (
	"cmp"
	"slices"

	"github.com/kraftside/kraftside/kafka"
)

const (
	// DiskStep is the length of a step of a disk's history, in milliseconds.
	DiskStep = 60_000
	// diskSteps keeps 6 hours, in 3 KiB per broker.
	diskSteps = 360
)

// DiskSample is the peak usage of a broker's fullest log directory in one step.
type DiskSample struct {
	// Second is the time of the step's last reading, in Unix seconds.
	Second uint32
	// Used is a fraction of the file system.
	Used float32
}

// Step returns the number of the sample's step since 1970.
func (s DiskSample) Step() int64 { return int64(s.Second) * 1000 / DiskStep }

// noteDisks adds a reading to its broker's history. Reports repeat and overtake each other, so a reading may be an old one.
func (r *Registry) noteDisks(n *Node) {
	if n.Disks == nil {
		return
	}
	sample := DiskSample{Second: uint32(n.Disks.At / 1000), Used: -1}
	for _, d := range n.Disks.Dirs {
		if d.Total > 0 && d.Fault == "" { // a faulty directory may still have its last size
			sample.Used = max(sample.Used, 1-float32(d.Available)/float32(d.Total))
		}
	}
	if sample.Used < 0 {
		return
	}
	all := r.diskHistory[n.ID]
	i, exists := slices.BinarySearchFunc(all, sample.Step(), func(s DiskSample, step int64) int { return cmp.Compare(s.Step(), step) })
	if exists {
		all[i] = DiskSample{max(all[i].Second, sample.Second), max(all[i].Used, sample.Used)}
		return
	}
	all = slices.Insert(all, i, sample)
	r.diskHistory[n.ID] = slices.Delete(all, 0, max(0, len(all)-diskSteps))
}

// DiskHistory returns the last readings of a broker's disks that have reached this process, oldest first.
func (r *Registry) DiskHistory(id kafka.NodeID) []DiskSample {
	if r == nil {
		return nil
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.diskHistory[id])
}
