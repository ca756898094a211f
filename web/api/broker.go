package api

import (
	"slices"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/kafka"
)

// BrokerList is the response of /v1/brokers: the registered brokers, sorted by ID.
type BrokerList struct {
	// Brokers lists the registered brokers, sorted by ID.
	Brokers []Broker `json:"brokers"`
	// NotCurrent is absent if the metadata is current.
	NotCurrent []NotCurrent `json:"notCurrent,omitempty"`
}

// Broker is a registered broker.
type Broker struct {
	// Broker is the broker ID.
	Broker kafka.NodeID `json:"broker"`
	// Rack is the broker's rack, or null if it has none.
	Rack *string `json:"rack"`
	// Fenced is true if the controller has fenced the broker.
	Fenced bool `json:"fenced"`
	// Detail is present only on request.
	Detail *BrokerDetail `json:"detail,omitempty"`
}

// BrokerDetail describes where a broker runs, and what it holds.
type BrokerDetail struct {
	// Hosts lists the host names that the broker advertises.
	Hosts []string `json:"hosts"`
	// Replicas is the number of partitions that have a replica on the broker.
	Replicas int `json:"replicas"`
	// OutOfSync is the number of those replicas that are not in their ISR.
	OutOfSync int `json:"outOfSync"`
	// Leaders is the number of partitions that the broker leads.
	Leaders int `json:"leaders"`
	// PreferredLeaders is the number of partitions whose first replica is on the broker.
	PreferredLeaders int `json:"preferredLeaders"`
	// Disks lists the broker's log directories. It is empty if there is no reading from the last 6 minutes.
	Disks []Disk `json:"disks"`
	// DisksReadAt is the time of that reading, or null.
	DisksReadAt *Time `json:"disksReadAt"`
}

// Disk is a log directory and its file system.
type Disk struct {
	// Dir is the path of the directory.
	Dir string `json:"dir"`
	// TotalBytes is the size of the file system, or 0 if it is unknown.
	TotalBytes int64 `json:"totalBytes"`
	// AvailableBytes is its free space, or 0 if its size is unknown.
	AvailableBytes int64 `json:"availableBytes"`
	// Fault is "missing", "denied", "ioError", "readOnly", "hung" or "offline". It is absent if none is known. Later releases may
	// add faults.
	Fault string `json:"fault,omitempty"`
	// FullAt is when the file system is forecast to run out of space or inodes. It is present only if that is soon enough for a finding.
	FullAt *Time `json:"fullAt,omitempty"`
}

// NewBrokerList lists the brokers registered in m.
func NewBrokerList(m *image.MetadataImage) BrokerList {
	l := BrokerList{Brokers: []Broker{}}
	for b := range m.Cluster().Brokers() {
		rack, _ := m.Cluster().Rack(b.ID)
		l.Brokers = append(l.Brokers, Broker{Broker: b.ID, Rack: text(rack), Fenced: b.Fenced})
	}
	return l
}

// AddDetail sets each broker's detail, in a single scan of all partitions. now is in Unix milliseconds.
func (l BrokerList) AddDetail(m *image.MetadataImage, witnesses readings.Snapshot, now int64) {
	details := make(map[kafka.NodeID]*BrokerDetail, len(l.Brokers))
	for i := range l.Brokers {
		b := &l.Brokers[i]
		b.Detail = &BrokerDetail{Hosts: list(AdvertisedHosts(m, b.Broker)), Disks: []Disk{}}
		b.Detail.setDisks(readings.DisksOf(witnesses[b.Broker], now))
		details[b.Broker] = b.Detail
	}
	for t := range m.Topics().All() {
		for _, p := range t.Partitions() {
			for _, id := range p.Replicas {
				if d := details[id]; d != nil {
					d.countReplica(id, p)
				}
			}
		}
	}
}

func (d *BrokerDetail) countReplica(id kafka.NodeID, p *image.Partition) {
	d.Replicas++
	if !slices.Contains(p.Isr, id) {
		d.OutOfSync++
	}
	if p.Leader == id {
		d.Leaders++
	}
	if p.Replicas[0] == id {
		d.PreferredLeaders++
	}
}

func (d *BrokerDetail) setDisks(disks *readings.Disks) {
	if disks == nil {
		return
	}
	d.DisksReadAt = timeOf(disks.At)
	for _, dir := range disks.Dirs {
		disk := Disk{Dir: dir.Dir, TotalBytes: dir.Total, AvailableBytes: dir.Available, Fault: dir.Fault}
		if dir.Filling != nil {
			disk.FullAt = timeOf(dir.Filling.FullAt)
		}
		d.Disks = append(d.Disks, disk)
	}
}

// AdvertisedHosts returns the distinct host names of a broker's or a controller's listeners.
func AdvertisedHosts(m *image.MetadataImage, id kafka.NodeID) (hosts []string) {
	var endPoints []image.EndPoint
	if b, exists := m.Cluster().Broker(id); exists {
		endPoints = b.EndPoints
	} else if c, exists := m.Cluster().Controller(id); exists {
		endPoints = c.EndPoints
	}
	for _, e := range endPoints {
		if !slices.Contains(hosts, e.Host) {
			hosts = append(hosts, e.Host)
		}
	}
	return hosts
}
