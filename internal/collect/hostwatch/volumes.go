package hostwatch

import (
	"path/filepath"
	"time"

	"github.com/prometheus/procfs/blockdevice"

	"github.com/kraftside/kraftside/internal/facts/signals"
)

// device is the number of a block device.
type device struct{ major, minor uint32 }

// volumes measures the block devices of the log directories. A file system without one, such as NFS, ZFS or Btrfs, has no signals.
type volumes struct {
	// devices maps each device to its first directory.
	devices map[device]string
	last    map[device]blockdevice.IOStats
	lastAt  time.Time
}

func findDevices(dirs []string) map[device]string {
	devices := make(map[device]string)
	for _, dir := range dirs {
		if file, err := identify(dir); err == nil && devices[file.device] == "" {
			devices[file.device] = dir
		}
	}
	return devices
}

// read returns the highest latency and the highest utilization of any volume since the last call.
func (v *volumes) read(root string, now time.Time) (values []signals.Value) {
	before, elapsed := v.last, now.Sub(v.lastAt)
	v.last, v.lastAt = v.readCounters(root), now
	latency, utilization := signals.Value{Kind: signals.DiskLatency}, signals.Value{Kind: signals.DiskUtilization}
	keepHighest := func(highest *signals.Value, value float64, d device) {
		if highest.Source == "" || value > highest.Value {
			highest.Value, highest.Source = value, v.devices[d]
		}
	}
	for d, after := range v.last {
		old, isKnown := before[d]
		operations := float64(after.ReadIOs+after.WriteIOs) - float64(old.ReadIOs+old.WriteIOs)
		readingMs := float64(after.ReadTicks) - float64(old.ReadTicks)
		writingMs := float64(after.WriteTicks) - float64(old.WriteTicks)
		busyMs := float64(after.IOsTotalTicks) - float64(old.IOsTotalTicks)
		if hasWrapped := min(operations, readingMs, writingMs, busyMs) < 0; !isKnown || hasWrapped || elapsed <= 0 { // the times have 32 bits
			continue
		}
		keepHighest(&utilization, min(1, busyMs/1000/elapsed.Seconds()), d)
		if operations > 0 {
			keepHighest(&latency, (readingMs+writingMs)/1000/operations, d)
		}
	}
	for _, value := range []signals.Value{latency, utilization} {
		if value.Source != "" {
			values = append(values, value)
		}
	}
	return values
}

func (v *volumes) readCounters(root string) map[device]blockdevice.IOStats {
	fs, err := blockdevice.NewFS(filepath.Join(root, "proc"), filepath.Join(root, "sys"))
	if err != nil || len(v.devices) == 0 {
		return nil
	}
	all, _ := fs.ProcDiskstats() // the lines before an error still count
	counters := make(map[device]blockdevice.IOStats)
	for i := range all {
		if d := (device{all[i].MajorNumber, all[i].MinorNumber}); v.devices[d] != "" {
			counters[d] = all[i].IOStats
		}
	}
	return counters
}
