package serverlog

import (
	"fmt"
	"slices"
	"time"

	"github.com/kraftside/kraftside/internal/logs/brokerlog"
	"github.com/kraftside/kraftside/internal/logs/logline"
	"github.com/kraftside/kraftside/web/api"
)

// Merge returns the events of the files, which are about the same group, oldest first. It finds each file's time zone by comparing
// its epochs with the rebalances that recorded returns. A file without such an epoch gets the zone that all others have, or else the
// given zone, which may be nil. The notes say if the given zone is contradicted, or unconfirmed.
func Merge(
	files []*File, given *time.Location, recorded func(group string) []api.Rebalance,
) (events []brokerlog.Event, notes []string, err error) {
	all, zones, zone := brokerlog.NewLog(nil), make([]*time.Location, len(files)), given
	needsZone := func(f *File) bool { return len(f.eventsIn(f.local)) > 0 }
	var found []int64
	for i := 0; slices.ContainsFunc(files, needsZone) && i < len(files); i++ {
		offset, fitsGiven, isAligned := files[i].align(given, recorded)
		if fitsGiven {
			zones[i] = given // unlike an offset, it knows about daylight saving time
		} else if isAligned {
			zones[i], found = logline.FixedZone(offset), append(found, offset)
		}
		if given != nil && isAligned && !fitsGiven {
			notes = append(notes, fmt.Sprintf("ignored --broker-log-zone for %s, whose lines match the recorded rebalances only in the time zone %s",
				files[i].name, time.Time{}.In(zones[i]).Format("UTC-07:00")))
		}
	}
	if given != nil && len(found) == 0 && !slices.Contains(zones, given) && slices.ContainsFunc(files, needsZone) {
		notes = append(notes, "no line matches a recorded rebalance, so --broker-log-zone could not be checked; if it is wrong, the lines explain nothing")
	}
	if len(slices.Compact(found)) == 1 && (given == nil || !slices.Contains(zones, given)) {
		zone = logline.FixedZone(found[0])
	}
	for i, f := range files {
		if zones[i] == nil {
			zones[i] = zone
		}
		if zones[i] == nil && needsZone(f) {
			return nil, nil, fmt.Errorf("the times in %s have no zone, and none of its lines matches a recorded rebalance: "+
				"add --broker-log-zone with the broker's time zone, such as UTC, or use kubectl logs --timestamps", f.name)
		}
		for _, e := range f.eventsIn(f.zoned) {
			all.Add(&e)
		}
		for _, e := range f.eventsIn(f.local) {
			e.At, e.Since, e.IsLocal = logline.InZone(e.At, zones[i]), logline.InZone(e.Since, zones[i]), false
			all.Add(&e)
		}
	}
	return files[0].eventsIn(all), notes, nil
}

// align returns the offset on which most of the file's epochs and their records agree, and whether any agree in the given zone.
func (f *File) align(given *time.Location, recorded func(group string) []api.Rebalance) (best int64, fitsGiven, found bool) {
	votes, fetched := make(map[int64]int), make(map[string][]api.Rebalance)
	for _, epochs := range [][]brokerlog.Event{f.ownEpochs, f.otherEpochs} {
		for _, e := range epochs {
			if _, isFetched := fetched[e.Group]; !isFetched {
				fetched[e.Group] = recorded(e.Group)
			}
			for _, r := range fetched[e.Group] {
				offset, isZone := logline.Offset(e.At, int64(r.StartedAt))
				if !isZone || r.Epoch != e.Epoch || r.Polled != nil {
					continue
				}
				fitsGiven = fitsGiven || given != nil && e.At-logline.InZone(e.At, given) == offset
				if votes[offset]++; votes[offset] >= votes[best] {
					best, found = offset, true
				}
			}
		}
		if found {
			break
		}
	}
	return best, fitsGiven, found
}
