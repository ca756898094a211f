package store

import (
	"github.com/cockroachdb/pebble/v2"

	"github.com/kraftside/kraftside/image"
)

// batch wraps a Pebble batch. Until it is committed it exists only in memory and accepts any write, so Pebble's methods
// always return nil errors.
type batch struct{ *pebble.Batch }

func (s *Store) newBatch() batch { return batch{s.engine.db.NewBatch()} }

// put sets a row, or deletes it if value is nil.
func (b batch) put(key, value []byte) {
	if value == nil {
		_ = b.Delete(key, nil)
		return
	}
	_ = b.Set(key, value, nil)
}

// removeRange deletes the keys in [from, to).
func (b batch) removeRange(from, to []byte) { _ = b.DeleteRange(from, to, nil) }

// putChunk writes one chunk of a topic's packed partition rows. An empty chunk other than the first is deleted instead.
func (b batch) putChunk(generation uint32, t image.Topic, chunk uint32, packed string) {
	key := chunkKey(make([]byte, 0, 32), generation, t.ID(), chunk)
	if chunk > 0 && packed == "" {
		b.put(key, nil)
		return
	}
	var head []byte
	if chunk == 0 {
		head = appendTopicHead(make([]byte, 0, 64), t.Name())
	}
	op := b.SetDeferred(len(key), len(head)+len(packed))
	copy(op.Key, key)
	copy(op.Value[copy(op.Value, head):], packed)
	_ = op.Finish()
}
