package image

import (
	"iter"
	"strconv"
	"strings"
)

// MetadataVersionFeature is the name of the metadata.version feature.
const MetadataVersionFeature = "metadata.version"

// ConfluentVersionFeature is the feature that Confluent Server finalizes instead of metadata.version, which stays at 0.
// The levels of the two features do not correspond.
const ConfluentVersionFeature = "confluent.metadata.version"

// These are the levels of metadata.version (Kafka's MetadataVersion) that introduce a new record version or new
// behavior.
const (
	mvControlledShutdown  = 7  // 3.3-IV3
	mvZkMigration         = 8  // 3.4-IV0
	mvDirectoryAssignment = 17 // 3.7-IV2
	mvElr                 = 23 // 4.0-IV1
	mvCordonedLogDirs     = 30 // 4.3-IV0
)

// elrFeature is the name of the feature that enables eligible leader replicas (KIP-966).
const elrFeature = "eligible.leader.replicas.version"

// FeaturesImage holds the finalized feature levels. It is immutable once published.
type FeaturesImage struct {
	levels table[FeatureLevel]
}

// FeatureLevel is the finalized level of a feature. Level is at least 1.
type FeatureLevel struct {
	Name  string
	Level int16
}

func newFeatures() *FeaturesImage {
	return &FeaturesImage{newTable(func(a, b FeatureLevel) bool { return a.Name < b.Name })}
}

func (f *FeaturesImage) copy() *FeaturesImage { return &FeaturesImage{f.levels.copy()} }

// Level returns the level of a feature, or 0 if the feature is not finalized.
func (f *FeaturesImage) Level(name string) int16 {
	l, _ := f.levels.get(FeatureLevel{Name: name})
	return l.Level
}

// MetadataVersion returns the level of metadata.version, or 0 if it is not known yet.
func (f *FeaturesImage) MetadataVersion() int16 { return f.Level(MetadataVersionFeature) }

// All yields the feature levels, sorted by name.
func (f *FeaturesImage) All() iter.Seq[FeatureLevel] { return f.levels.all() }

// Equal reports whether f and g hold the same feature levels.
func (f *FeaturesImage) Equal(g *FeaturesImage) bool {
	return f.levels.equal(g.levels, func(a, b FeatureLevel) bool { return a == b })
}

func (f *FeaturesImage) elrEnabled() bool {
	return f.MetadataVersion() >= mvElr && f.Level(elrFeature) > 0
}

// metadataVersionNames lists the names of the metadata.version levels, starting at the lowest level that KRaft
// supports.
var metadataVersionNames = strings.Fields(`3.3-IV3
	3.4-IV0 3.5-IV0 3.5-IV1 3.5-IV2 3.6-IV0 3.6-IV1 3.6-IV2
	3.7-IV0 3.7-IV1 3.7-IV2 3.7-IV3 3.7-IV4 3.8-IV0 3.9-IV0
	4.0-IV0 4.0-IV1 4.0-IV2 4.0-IV3 4.1-IV0 4.1-IV1 4.2-IV0 4.2-IV1
	4.3-IV0 4.4-IV0 4.4-IV1 4.4-IV2`)

// MetadataVersionName returns Kafka's name for a metadata.version level, such as 4.4-IV2, or "" for an unknown level.
func MetadataVersionName(level int16) string {
	i := int(level) - mvControlledShutdown
	if i < 0 || i >= len(metadataVersionNames) {
		return ""
	}
	return metadataVersionNames[i]
}

// MetadataVersionText returns the name of a metadata.version level, falling back to its number. It returns "" for level
// 0, which means that the version is unknown.
func MetadataVersionText(level int16) string {
	if name := MetadataVersionName(level); name != "" || level == 0 {
		return name
	}
	return strconv.Itoa(int(level))
}
