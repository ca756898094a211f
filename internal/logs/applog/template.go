package applog

import (
	"bytes"
	"cmp"
	"maps"
	"slices"

	"github.com/zeebo/xxh3"

	"github.com/kraftside/kraftside/internal/logs/logline"
)

// This file counts every entry toward its template, whatever its level and its words.

// templateKey identifies the entries of one stream that differ only in their values.
type templateKey struct {
	stream *stream
	// hash covers the words, the level and the class of the root exception. It is the same in all streams.
	hash    uint64
	form    logline.Form
	isBound bool
}

// template summarizes the entries with a key.
type template struct {
	templateKey
	// family is the key of the templates that may differ from this one only by a name, which looks like a word.
	family templateKey
	words  words
	level  logline.Level
	// isOfClient is set if a Kafka client wrote the entries. isChatter is also set for any other routine account of a rebalance.
	isOfClient, isChatter bool
	// isVaried is set if the template has replaced several that resembled it.
	isVaried bool
	// line is from the latest entry.
	line   []byte
	bursts bursts
	series []series
	// before is the application's line that has preceded most of the entries which may begin a run of the process.
	before predecessor
	// silence is the sum of the pauses in the log before the entries.
	silence int64
	// lastEntry is the number of the latest entry in its stream, and lastUse orders all templates by their latest entry.
	lastEntry, lastUse int64
	cost               int
}

// predecessor is the result of a majority vote. Its burst counts only the occurrences since it took the lead.
type predecessor struct {
	burst
	hash  uint64
	line  []byte
	votes int
}

// sequence is the state that a stream needs to relate an entry to the earlier ones.
type sequence struct {
	// opening is the template of the first entry with a timestamp. An export may begin with a heading.
	opening templateKey
	// lastOfApplication is the template of the latest entry that no Kafka client wrote, and lastOfApplicationAt is its time.
	lastOfApplication   *template
	lastOfApplicationAt int64
	previousAt          logline.Time
}

// templateSet holds the templates of all streams.
type templateSet struct {
	templates map[templateKey]*template
	families  map[templateKey][]*template
	// forgotten is a Bloom filter of the evicted templates, which must not be called new when they return. It is nil if there are none.
	forgotten []uint64
	// templateBytes estimates the memory in use.
	templateBytes int
	templateUses  int64
}

const (
	// These are in bytes.
	maxTemplateBytes, templateCost, seriesCost = 3 << 20, 700, 1000
	forgottenBits                              = 1 << 22
	// maxSiblings is the number of similar templates from which their differences count as values. maxFamily limits the search for them.
	maxSiblings, maxFamily = 4, 32
	// restartSilence is the least time that a process needs to exit and to start again, in milliseconds.
	restartSilence = 200
)

func (t *template) charge(size int) {
	t.cost += size
	t.stream.templateBytes += size
}

// keepLine keeps the first line of an entry for its template.
func (s *stream) keepLine(l *logline.Line) {
	e, message := &s.entry, l.Rest
	if !l.IsObject {
		message = cutFields(l.Rest)
		e.header = keep(e.header, l.Body[:min(max(0, len(l.Body)-len(message)), maxName)])
	}
	e.line = keep(e.line, message)
	if !l.IsObject {
		return
	}
	e.line = append(e.line, l.Fields...)
	if thrown, _, _ := bytes.Cut(l.Thrown, []byte("\n")); len(thrown) > 0 {
		e.line = append(append(e.line, " error="...), thrown[:min(len(thrown), maxKept)]...)
	}
	e.line = e.line[:min(len(e.line), maxKept)]
}

// addToTemplate counts the entry that has just ended.
func (s *stream) addToTemplate() {
	e, line := &s.entry, s.entry.line
	if startsWith(line, traceback) {
		line = e.root
	}
	if s.shape.scan(line); s.shape.wordCount == 0 && len(s.shape.numbers) == 0 {
		return
	}
	kind := uint64(e.level) + 1
	if isExceptionLine(e.root) {
		kind = mix(kind, xxh3.Hash(exceptionClass(e.root)))
	}
	key := templateKey{stream: s, hash: mix(s.shape.hash, kind), form: e.at.Form, isBound: e.isBound}
	t := s.templates[key]
	if t == nil {
		t = s.templateFor(key, mix(s.shape.outline, kind), line)
	}
	e.template = t.hash
	if s.opening.stream == nil && !e.isBound {
		s.opening = t.templateKey
	}
	s.notePredecessor(t)
	t.line = t.keep(t.line, line)
	s.templateUses++
	t.lastEntry, t.lastUse = s.entries, s.templateUses
	t.bursts.addOften(e.at.At)
	for i := 0; i < len(s.shape.numbers) && !t.isOfClient && !t.isBound; i++ {
		t.addNumber(&s.shape.numbers[i], e.at.At)
	}
	if !t.isOfClient {
		s.lastOfApplication, s.lastOfApplicationAt = t, e.at.At
	}
	if s.templateBytes > maxTemplateBytes {
		s.forgetRareTemplates()
	}
}

// keep replaces one of the template's texts.
func (t *template) keep(dst, text []byte) []byte {
	kept := keep(dst, text)
	t.charge(cap(kept) - cap(dst))
	return kept
}

func (s *stream) notePredecessor(t *template) {
	at, silence := s.entry.at, int64(0)
	if at.Form == s.previousAt.Form {
		silence = max(0, at.At-s.previousAt.At)
	}
	s.previousAt = at
	if t.lastEntry > 0 { // the first entry may follow a long, healthy silence
		t.silence += silence
	}
	last, p := s.lastOfApplication, &t.before
	mayBeginRun := t.templateKey == s.opening || silence >= restartSilence
	followsOther := last != nil && last != t && last.form == t.form
	if !mayBeginRun || !followsOther || last.lastEntry < t.lastEntry {
		return
	}
	if p.votes == 0 && p.hash != last.hash {
		p.hash, p.burst = last.hash, burst{}
	}
	if p.hash != last.hash {
		p.votes--
		return
	}
	p.votes++
	p.merge(burst{span{s.lastOfApplicationAt, s.lastOfApplicationAt}, 1})
	p.line = t.keep(p.line, last.line)
}

// templateFor returns a varied template that the current shape fits, or else a new one.
func (s *stream) templateFor(key templateKey, outline uint64, line []byte) *template {
	if s.templates == nil {
		s.templates, s.families = make(map[templateKey]*template), make(map[templateKey][]*template)
	}
	family := key
	family.hash = outline
	var siblings []*template
	for _, t := range s.families[family] {
		if !t.words.resemble(&s.shape.words) {
			continue
		}
		if t.isVaried {
			return t
		}
		siblings = append(siblings, t)
	}
	if len(siblings) >= maxSiblings {
		return s.unite(siblings)
	}
	t := &template{templateKey: key, family: family, words: s.shape.words, level: s.entry.level}
	t.isOfClient = s.entry.marks&(ofClient|joins) != 0 || hasAny(s.entry.header, clientLoggers) || startsWith(line, saramaComponents...)
	t.isChatter = t.isOfClient || t.level < logline.Warn && s.isAboutMembership(line)
	t.charge(templateCost)
	s.templates[key] = t
	members := s.families[family]
	if len(members) == maxFamily {
		members = slices.Delete(members, maxFamily/2, maxFamily/2+1)
	}
	s.families[family] = append(members, t)
	return t
}

// unite replaces similar templates with the first of them.
func (s *stream) unite(siblings []*template) *template {
	first := siblings[0]
	first.isVaried, first.words = true, s.shape.words // all of them resemble these words, but perhaps not each other
	for _, t := range siblings[1:] {
		first.bursts.merge(&t.bursts)
		s.removeTemplate(t)
	}
	// The numbers of the others are lost, so the remaining ones would understate what was usual.
	first.series = nil
	return first
}

func (set *templateSet) removeTemplate(t *template) {
	delete(set.templates, t.templateKey)
	set.templateBytes -= t.cost
	t.line, t.series, t.before.line = nil, nil, nil // a stream may still refer to the template
	set.families[t.family] = slices.DeleteFunc(set.families[t.family], func(other *template) bool { return other == t })
	if len(set.families[t.family]) == 0 {
		delete(set.families, t.family)
	}
}

// forgetRareTemplates frees half of the memory. Templates that have not repeated go first, and then those that were not used for longest.
func (set *templateSet) forgetRareTemplates() {
	if set.forgotten == nil {
		set.forgotten = make([]uint64, forgottenBits/64)
	}
	worth := func(t *template) int {
		if t.bursts.n > 1 || t.bursts.list[0].count > 1 || t.templateKey == t.stream.opening {
			return 1
		}
		return 0
	}
	all := slices.Collect(maps.Values(set.templates))
	slices.SortFunc(all, func(a, b *template) int { return cmp.Or(worth(a)-worth(b), cmp.Compare(a.lastUse, b.lastUse)) })
	for _, t := range all {
		if set.templateBytes <= maxTemplateBytes/2 {
			return
		}
		set.removeTemplate(t)
		for _, bit := range forgottenBitsOf(t.hash) {
			set.forgotten[bit/64] |= 1 << (bit % 64)
		}
	}
}

func forgottenBitsOf(hash uint64) [2]uint64 {
	return [2]uint64{hash % forgottenBits, (hash >> 32) % forgottenBits}
}

func (set *templateSet) mayHaveForgotten(hash uint64) bool {
	for _, bit := range forgottenBitsOf(hash) {
		if set.forgotten == nil || set.forgotten[bit/64]&(1<<(bit%64)) == 0 {
			return false
		}
	}
	return true
}

var (
	// clientLoggers holds parts of the logger names of Kafka clients and their frameworks.
	clientLoggers = bytes.Fields([]byte("apache.kafka. o.a.kafka. o.a.k. springframework.kafka. o.s.k. aiokafka. :kafka. [sarama] [Sarama]"))
	// saramaComponents begin the lines of sarama, whose logger need not have a name.
	saramaComponents = []string{"client/", "consumer/", "consumergroup/"}
	// membershipWords holds the folded words with which any client describes its routine in a group. They affect only the ranking.
	membershipWords = bytes.Fields([]byte("rebalanc coordinator heartbeat assign revok joingroup joininggroup syncgroup leavegroup " +
		"leavinggroup groupsession generation broker"))
)

func (l *Logs) isAboutMembership(line []byte) bool {
	l.folded = appendFolded(l.folded[:0], line[:min(len(line), maxShaped)])
	return hasAny(l.folded, membershipWords)
}
