package applog

import (
	"cmp"
	"maps"
	"slices"

	"github.com/zeebo/xxh3"

	facts "github.com/kraftside/kraftside/internal/facts/clientfacts"
	"github.com/kraftside/kraftside/internal/logs/logdigest"
	"github.com/kraftside/kraftside/internal/logs/logentry"
	"github.com/kraftside/kraftside/internal/logs/logline"
)

// clusterKey holds what all entries of a cluster have in common.
type clusterKey struct {
	stream     *stream
	kind       facts.Kind
	code       int16
	dependency facts.Dependency
	form       logline.Form
	isBound    bool
	// isCrash, isFatal and endsThread are as in entry and trace.
	isCrash, isFatal, endsThread bool
	owner                        owner
	consumer                     consumerKey
	group                        int
	position
	// class is a hash of the root exception's class and of the message's first word.
	class uint64
}

// cluster is a set of similar entries.
type cluster struct {
	clusterKey
	words logdigest.Words
	level logline.Level
	// isFailure is set if any of the entries says that something has failed or has been dropped.
	isFailure bool
	// isDropAtInfo is set if any of the entries has the mark dropsAtInfo.
	isDropAtInfo bool
	// first and root are from the entry that began the latest burst after a pause.
	first, root string
	bursts      logdigest.Bursts
	// template is the hash of the latest entry's template.
	template uint64
	// firstEntry and lastEntry are the numbers of those entries in their stream, and lastUse orders all clusters by their latest entry.
	firstEntry, lastEntry, lastUse int64
}

// clusterSet holds the clusters of all streams.
type clusterSet struct {
	clusters map[clusterKey][]*cluster
	size     int
	uses     int64
	// hasEvicted is set once a cluster has been dropped, so that any may be older than it seems.
	hasEvicted bool
}

// These limit the number of clusters, in all and for one key.
const maxClusters, maxPerKey = 2048, 16

// add adds an entry to the first cluster that resembles it.
func (s *stream) add(key clusterKey, e *entry) {
	w := logdigest.WordsOf(e.message)
	key.class = uint64(w[0])
	if logentry.IsExceptionLine(e.Root) {
		key.class ^= xxh3.Hash(logentry.LeadingName(e.Root))
	}
	similar := s.clusters[key]
	i := slices.IndexFunc(similar, func(c *cluster) bool { return c.words.Resemble(&w) })
	if i < 0 {
		similar = s.makeRoom(key)
		i, similar = len(similar), append(similar, &cluster{clusterKey: key, words: w, firstEntry: s.entries})
		s.clusters[key] = similar
		s.size++
		// Groups share topics, but are seldom at the same offset.
		s.mentionsGroup = s.mentionsGroup || similar[i].isAtCommit()
		s.findNames(e.message)
	}
	c := similar[i]
	if c.lastEntry == 0 || e.at.At > c.bursts.Last()+logdigest.RunPause {
		c.first, c.root = string(e.message), string(e.Root)
		if len(e.telling) > 0 {
			c.first = string(e.telling)
		}
	}
	s.uses++
	c.template = e.template
	c.level, c.lastEntry, c.lastUse = max(c.level, e.Level), s.entries, s.uses
	c.isFailure = c.isFailure || e.isFailure() || e.reportsLoss()
	c.isDropAtInfo = c.isDropAtInfo || e.marks&dropsAtInfo != 0
	c.bursts.Add(e.at.At)
}

// makeRoom returns the clusters with a key, after evicting some if a limit has been reached.
func (s *stream) makeRoom(key clusterKey) []*cluster {
	if s.clusters == nil {
		s.clusters = make(map[clusterKey][]*cluster)
	}
	if similar := s.clusters[key]; len(similar) >= maxPerKey {
		s.evict(slices.MinFunc(similar, byWorth))
	}
	if s.size >= maxClusters {
		all := slices.Concat(slices.Collect(maps.Values(s.clusters))...)
		slices.SortFunc(all, byWorth)
		for _, c := range all[:len(all)/2] {
			s.evict(c)
		}
	}
	return s.clusters[key]
}

// byWorth orders the clusters that only an application's words define first, and among them those that have not repeated.
func byWorth(a, b *cluster) int {
	worth := func(c *cluster) int {
		switch {
		case c.isCrash || c.isFatal || !isAboutOffset(c.kind) || c.isAtCommit():
			return 2
		case c.bursts.Total() > 1:
			return 1
		}
		return 0
	}
	return cmp.Or(worth(a)-worth(b), cmp.Compare(a.lastUse, b.lastUse))
}

// isGeneral reports whether a kind stands for any error, rather than for a known phrase.
func isGeneral(k facts.Kind) bool { return k.IsFromApplication() || k == facts.ClientError }

// isAboutOffset reports whether the offset that an entry names belongs to a message that the application is working on.
func isAboutOffset(k facts.Kind) bool {
	return isGeneral(k) || k == facts.DeserializerFailed || k.IsRoutine()
}

// isAtCommit reports whether the cluster names the very offset that the group would consume next.
func (c *cluster) isAtCommit() bool {
	return !c.stream.isAlone && isAboutOffset(c.kind) && c.offset >= 0 && c.offset == c.stream.waiting[partition{c.topic, c.partition}].from
}

func (set *clusterSet) evict(c *cluster) {
	rest := slices.DeleteFunc(set.clusters[c.clusterKey], func(other *cluster) bool { return other == c })
	if set.clusters[c.clusterKey] = rest; len(rest) == 0 {
		delete(set.clusters, c.clusterKey)
	}
	set.size--
	set.hasEvicted = true
}
