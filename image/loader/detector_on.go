//go:build detectors

package loader

import (
	"fmt"

	"github.com/zeebo/xxh3"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/metadatalog/record"
)

// detector checks in tests that published images are immutable (invariant 2). It retains some published images and
// periodically verifies that they have not changed.
type detector struct {
	published int
	held      []heldImage
}

type heldImage struct {
	image *image.MetadataImage
	sum   uint64
}

const (
	detectEvery = 64 // images between checks; a check is linear in the size of an image
	detectHeld  = 4
)

func (d *detector) publish(m *image.MetadataImage) {
	d.published++
	if d.published%detectEvery != 0 {
		return
	}
	for _, h := range d.held {
		if sum(h.image) != h.sum {
			panic(fmt.Sprintf("the metadata image at %s was modified after it was published", h.image.Provenance()))
		}
	}
	d.held = append(d.held, heldImage{m, sum(m)})
	if len(d.held) > detectHeld {
		d.held = d.held[1:]
	}
}

// sum hashes the records that reproduce an image. It uses their binary form, so that test binaries link no more than releases do.
func sum(m *image.MetadataImage) uint64 {
	digest := xxh3.New()
	fmt.Fprint(digest, m.Provenance(), m.Provenance().AppendTime)
	var frame []byte
	if err := m.Write(func(r record.Message, version int16) (err error) {
		if frame, err = record.AppendFrame(frame[:0], r, version); err == nil {
			_, err = digest.Write(frame)
		}
		return err
	}); err != nil {
		panic(fmt.Sprintf("the metadata image at %s cannot be encoded: %v", m.Provenance(), err))
	}
	return digest.Sum64()
}
