package convert

import (
	"slices"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/web/api"
)

// BrokerList lists the brokers registered in m.
func BrokerList(m *image.MetadataImage) api.BrokerList {
	l := api.BrokerList{Brokers: []api.Broker{}}
	for b := range m.Cluster().Brokers() {
		rack, _ := m.Cluster().Rack(b.ID)
		l.Brokers = append(l.Brokers, api.Broker{Broker: b.ID, Rack: api.OrNull(rack), Fenced: b.Fenced})
	}
	return l
}

// AddBrokerDetail sets each broker's detail, in a single scan of all partitions. now is in Unix milliseconds.
func AddBrokerDetail(l api.BrokerList, m *image.MetadataImage, observers readings.Snapshot, now int64) {
	details := make(map[kafka.NodeID]*api.BrokerDetail, len(l.Brokers))
	for i := range l.Brokers {
		b := &l.Brokers[i]
		b.Detail = &api.BrokerDetail{Hosts: api.OrEmpty(AdvertisedHosts(m, b.Broker)), Disks: []api.Disk{}}
		setDisks(b.Detail, readings.DisksOf(observers[b.Broker], now))
		details[b.Broker] = b.Detail
	}
	for t := range m.Topics().All() {
		for _, p := range t.Partitions() {
			for _, id := range p.Replicas {
				if d := details[id]; d != nil {
					countReplica(d, id, p)
				}
			}
		}
	}
}

func countReplica(d *api.BrokerDetail, id kafka.NodeID, p *image.Partition) {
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

func setDisks(d *api.BrokerDetail, disks *readings.Disks) {
	if disks == nil {
		return
	}
	d.DisksReadAt = api.TimeOf(disks.At)
	for _, dir := range disks.Dirs {
		disk := api.Disk{Dir: dir.Dir, TotalBytes: dir.Total, AvailableBytes: dir.Available, Fault: dir.Fault}
		if dir.Filling != nil {
			disk.FullAt = api.TimeOf(dir.Filling.FullAt)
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
