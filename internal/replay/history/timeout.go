package history

import (
	"iter"

	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/image"
)

// These are the config resource types on which a group member timeout can be set.
const (
	brokerConfig int8 = 4
	groupConfig  int8 = 32
)

func mayHoldTimeout(c *image.Config) bool { return c.Type == groupConfig || c.Type == brokerConfig }

// configsChanged reports whether a delta changes a group or broker config, either of which may affect when members time
// out.
func configsChanged(d *delta.Delta) bool {
	for range changedConfigs(d) {
		return true
	}
	return false
}

// changedConfigs yields the group and broker configs that a delta changes.
func changedConfigs(d *delta.Delta) iter.Seq[image.Config] {
	return func(yield func(image.Config) bool) {
		for _, edit := range d.PartEdits() {
			if c, ok := edit.Key.Config(); ok && mayHoldTimeout(&c) && !yield(c) {
				return
			}
		}
	}
}

// differentConfigs yields the group and broker configs that differ between two images.
func differentConfigs(a, b *image.MetadataImage) iter.Seq[image.Config] {
	return func(yield func(image.Config) bool) {
		if a.Configs() == b.Configs() {
			return
		}
		for _, m := range []*image.MetadataImage{a, b} {
			for c := range m.Configs().All() {
				was, before := a.Configs().Get(c.ConfigResource, c.Key)
				is, after := b.Configs().Get(c.ConfigResource, c.Key)
				if mayHoldTimeout(&c) && (was != is || before != after) && !yield(c) {
					return
				}
			}
		}
	}
}
