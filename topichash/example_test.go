package topichash_test

import (
	"fmt"
	"log"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/image/loader"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog"
	"github.com/kraftside/kraftside/topichash"
)

// newest is a metadatalog.Sink that keeps the newest image of the log.
type newest struct{ *loader.Loader }

func (n newest) LoadSnapshot(s *metadatalog.SnapshotReader) error {
	return n.Loader.LoadSnapshot(s.ID().EndOffset, s.ID().Epoch, s.LastContainedLogTimestamp(), s.Next)
}

func (n newest) Reset(error) error {
	n.Loader.Reset()
	return nil
}

func (newest) Progress(metadatalog.Progress) error { return nil }

// This example reads a copy of a broker's metadata log and prints the hash of a topic as a group coordinator computes
// it.
func Example() {
	sink := newest{loader.New(image.Empty(), loader.Options{})}
	if err := metadatalog.ReadDir("../image/loader/testdata/log", kafka.UnknownOffset, sink); err != nil {
		log.Fatal(err)
	}
	topic, found := sink.Image().Topics().ByName("topic-1")
	if !found {
		log.Fatal("topic-1 does not exist")
	}
	var scratch []kafka.NodeID
	racks := topichash.RacksOf(sink.Image().Cluster())
	hash, err := topichash.HashTopic(topichash.NewHasher(), topichash.Kafka, racks, topic, &scratch)
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(topic.Name(), hash)
	// Output: topic-1 -8121847264613572464
}
