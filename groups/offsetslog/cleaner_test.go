package offsetslog

import (
	"fmt"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/protocol/logdir/logdirtest"
	"github.com/kraftside/kraftside/internal/protocol/recordbatch"
	"github.com/kraftside/kraftside/kafka"
)

func (d *disk) writeCleanerCheckpoint(content string) {
	logdirtest.Replace(d, filepath.Join(d.path, "cleaner-offset-checkpoint"), content)
}

func cleanedUpTo(end kafka.Offset) string {
	return fmt.Sprintf("0\n2\n%s 0 %d\nchangelog 0 900\n", kafka.OffsetsTopic, end)
}

func TestDirReadsWhatWasCleanedSinceTheCheckpoint(t *testing.T) {
	onDisk(t, func(t *testing.T, d *disk) {
		log := d.create(0, 9)
		log.Append(1, "first")
		log.Roll()
		d.commit(0, 1)
		d.writeCleanerCheckpoint("")
		d.start(nil)
		require.Equal(t, []string{"fresh at 0", "0 =first"}, d.after(soon))

		log.Append(1, "second")
		d.commit(0, 2)
		log.Append(1, "third")
		log.Roll()
		log.Append(1, "uncommitted")
		log.Clean(2, func(r recordbatch.Record) bool { return string(r.Value) == "third" })
		d.writeCleanerCheckpoint(cleanedUpTo(3))
		require.Equal(t, []string{"2 =third"}, d.after(soon))
		require.Empty(t, d.after(time.Minute))
		require.Nil(t, d.sink.progress(0).Problem)
	})
}

func TestDirIgnoresAnUnusableCleanerCheckpoint(t *testing.T) {
	for name, content := range map[string]string{"of an earlier log": cleanedUpTo(50), "damaged": "1\n"} {
		t.Run(name, func(t *testing.T) {
			onDisk(t, func(t *testing.T, d *disk) {
				log := d.create(0, 9)
				log.Append(1, "committed")
				log.Append(1, "uncommitted")
				d.commit(0, 1)
				d.writeCleanerCheckpoint(content)
				d.start(nil)
				require.Equal(t, []string{"fresh at 0", "0 =committed"}, d.after(time.Minute))
				require.Nil(t, d.sink.progress(0).Problem)
			})
		})
	}
}
