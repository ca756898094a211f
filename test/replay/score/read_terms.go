package score

import (
	"slices"
	"time"

	"github.com/kraftside/kraftside/test/harness/simcluster"
)

// readTerms is like recordedTerms, for the terms that the readings of listeners, disks and the quorum show. These faults can
// deserve a page although the metadata shows no unavailable partition.
var readTerms = map[string]func(*state) bool{
	"clusterUnreachable": func(s *state) bool { return s.IsSilent },
	"quorumLost":         func(s *state) bool { return !s.recording.HasQuorum(s.at) },
	"quorumDegraded":     func(s *state) bool { return s.recording.LacksVoter(s.at) },
	"brokerFlapping":     func(s *state) bool { return s.registration().Fencings > 1 },
	"replicaLagging":     (*state).lacksReplica,
	"isrFlapping":        (*state).keepsLeavingISRs,
	"cause/logRecovery":  func(s *state) bool { return s.registration().IsStarting },
	"cause/diskFailed":   recordedTerms["logDirectoryOffline"],

	"brokerUnresponsive": ofBroker(func(r *simcluster.Readings) bool { return r.Reaction != simcluster.Responds }),
	"cause/brokerExited": ofBroker(func(r *simcluster.Readings) bool { return r.Reaction == simcluster.Refuses }),
	"cause/brokerFrozen": ofBroker(func(r *simcluster.Readings) bool { return r.Reaction.Hangs() }),
	"cause/brokerCutOff": ofBroker(func(r *simcluster.Readings) bool { return r.Reaction == simcluster.Responds && r.IsBehind }),

	"clientsCannotConnect": ofListener(func(l simcluster.Listener, at time.Time) bool {
		return l.Reaction != simcluster.Responds || l.ExpiresBy(at)
	}),
	"cause/listenerFailed":     ofListener(func(l simcluster.Listener, _ time.Time) bool { return l.Reaction != simcluster.Responds }),
	"cause/connectionLimit":    ofListener(func(l simcluster.Listener, _ time.Time) bool { return l.Reaction == simcluster.Closes }),
	"cause/certificateExpired": ofListener(simcluster.Listener.ExpiresBy),
	"certificateExpiring": ofListener(func(l simcluster.Listener, at time.Time) bool {
		return l.ExpiresBy(at.AddDate(0, 1, 0))
	}),

	"cause/diskFull": ofVolume(isFull),
	"diskFilling": ofVolume(func(v simcluster.VolumeTrend) bool {
		lastsForADay := float64(v.GrowthPerMinute)*(24*time.Hour).Minutes() < float64(v.Usable)
		return !lastsForADay || isFull(v)
	}),
}

// keepsLeavingISRs reports whether the broker has lacked a replica in three separate periods of the last 15 min.
func (s *state) keepsLeavingISRs() bool {
	const minPeriods = 3
	periods, wasMissing := 0, false
	for at := s.at; periods < minPeriods && s.at.Sub(at) < 15*time.Minute; at = at.Add(-time.Second) {
		then := state{s.recording.HealthAt(at), s.subject, s.recording, at}
		isMissing := !then.IsSilent && then.lacksReplica()
		if isMissing && !wasMissing {
			periods++
		}
		wasMissing = isMissing
	}
	return periods == minPeriods
}

func isFull(v simcluster.VolumeTrend) bool { return v.Usable < v.Total/100 }

// ofBroker returns a condition that holds if the subject is a broker whose readings match.
func ofBroker(matches func(*simcluster.Readings) bool) func(*state) bool {
	return func(s *state) bool {
		return slices.ContainsFunc(s.recording.Brokers(), func(id int32) bool {
			return s.subject == Broker(id) && matches(s.recording.ReadingsAt(id, s.at))
		})
	}
}

// ofListener returns a condition that holds if the subject is a running broker, and one of its listeners matches.
func ofListener(matches func(simcluster.Listener, time.Time) bool) func(*state) bool {
	return func(s *state) bool {
		return ofBroker(func(r *simcluster.Readings) bool {
			hasMatch := slices.ContainsFunc(r.Listeners, func(l simcluster.Listener) bool { return matches(l, s.at) })
			return hasMatch && r.Reaction == simcluster.Responds
		})(s)
	}
}

func ofVolume(matches func(simcluster.VolumeTrend) bool) func(*state) bool {
	return ofBroker(func(r *simcluster.Readings) bool { return slices.ContainsFunc(r.Volumes, matches) })
}
