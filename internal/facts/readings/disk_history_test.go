package readings

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/kafka"
)

func TestDiskHistory(t *testing.T) {
	r := NewRegistry(1)
	reading := func(at int64, dirs ...Disk) *Disks { return &Disks{At: at, Dirs: dirs} }
	read := func(d *Disks) { r.Update(1, func(n *Node) { n.Disks = d }) }
	quarter, half := Disk{Total: 100, Available: 75}, Disk{Total: 100, Available: 50}

	read(reading(DiskStep, quarter, half))
	read(reading(DiskStep+5000, quarter))
	read(reading(2*DiskStep, Disk{Total: 100, Fault: DiskHung}))
	read(reading(4*DiskStep, quarter))
	require.Equal(t, []DiskSample{{65, 0.5}, {240, 0.25}}, r.DiskHistory(1), "the peak of the fullest directory, with gaps")

	// A peer keeps reporting the last reading of a broker that is down.
	for now := int64(DiskStep); now < 4*DiskStep; now += DiskStep {
		r.Learn([]Report{{Observer: 2, Nodes: []Node{{ID: 2, Disks: reading(DiskStep, half)}}}}, now)
	}
	require.Equal(t, []DiskSample{{60, 0.5}}, r.DiskHistory(2))

	for step := range int64(2 * diskSteps) {
		read(reading(step*DiskStep, half))
	}
	require.Len(t, r.DiskHistory(1), diskSteps)
	require.EqualValues(t, diskSteps, r.DiskHistory(1)[0].Step())

	r.Retain(func(id kafka.NodeID) bool { return id == 1 })
	require.Empty(t, r.DiskHistory(2))
}
