package web

import (
	"context"
	"net/http"
	"net/url"
	"slices"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/facts/authority"
	"github.com/kraftside/kraftside/kafka"
)

type partitionKey struct{}

// aboutGroup returns a request whose response depends only on one group's __consumer_offsets partition, so that the
// owners of other partitions cannot make it incomplete.
func aboutGroup(r *http.Request, id string) *http.Request {
	v := viewOf(r)
	number, known := v.PartitionOf(id)
	// A group stays where it is if partitions are added to the topic.
	if g, found := v.Group(id); !known || found && g.Partition != number {
		return r
	}
	return r.WithContext(context.WithValue(r.Context(), partitionKey{}, number))
}

// aboutSelectedGroup is aboutGroup for a route whose group parameter is optional.
func aboutSelectedGroup(r *http.Request, q url.Values) *http.Request {
	if q.Get("group") == "" {
		return r
	}
	return aboutGroup(r, q.Get("group"))
}

// partitionOf returns the partition that aboutGroup selected for r, or authority.AllPartitions.
func partitionOf(r *http.Request) int32 {
	if number, ok := r.Context().Value(partitionKey{}).(int32); ok {
		return number
	}
	return authority.AllPartitions
}

// replicasOf returns the replicas of the partition that aboutGroup selected for r, or nil if they are unknown.
func replicasOf(r *http.Request) []kafka.NodeID {
	var p image.Partition
	topic, ok := viewOf(r).Image.Topics().ByName(kafka.OffsetsTopic)
	if number := partitionOf(r); !ok || number == authority.AllPartitions || !topic.Partition(number, &p) {
		return nil
	}
	return slices.Clone(p.Replicas)
}

// announcing passes the requested group to Options.OnGroupQuery before it calls next.
func (s *Server) announcing(next func(http.ResponseWriter, *http.Request) error) func(http.ResponseWriter, *http.Request) error {
	return func(w http.ResponseWriter, r *http.Request) error {
		if s.o.OnGroupQuery != nil {
			s.o.OnGroupQuery(r.PathValue("group"))
		}
		return next(w, r)
	}
}
