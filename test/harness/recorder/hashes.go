//go:build unix

package recorder

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strconv"

	"github.com/kraftside/kraftside/internal/app/demo"
	"github.com/kraftside/kraftside/internal/app/demo/recording"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/test/harness/realkafka"
)

// dumpLine matches a group metadata record that stores a hash (type 3, 11 or 17) in the output of Kafka's dump tool.
var dumpLine = regexp.MustCompile(`^\| offset: (\d+) .*? key: \{"type":"(3|11|17)","data":(\{.*?\})\} payload: (.*)$`)

// StoredHashes runs Kafka's dump tool on the logs that Save has written to dir, and returns every record that stores a hash.
func StoredHashes(ctx context.Context, version, dir string) (all []demo.StoredHash, err error) {
	logs, err := recording.Read(os.DirFS(dir))
	if err != nil {
		return nil, err
	}
	for _, p := range logs.Partitions() {
		file := filepath.Join(dir, fmt.Sprintf("%s-%d", kafka.OffsetsTopic, p), Segment)
		lines, err := realkafka.Dump(ctx, version, file)
		if err != nil {
			return nil, err
		}
		for _, line := range lines {
			if match := dumpLine.FindStringSubmatch(line); match != nil {
				h, err := parseHash(match)
				if err != nil {
					return nil, fmt.Errorf("%w in the dump tool's output for %s: %s", err, file, line)
				}
				h.Partition = p
				all = append(all, h)
			}
		}
	}
	return all, nil
}

var errTombstone = errors.New("tombstone, which stores no hash,")

func parseHash(match []string) (h demo.StoredHash, err error) {
	var key struct {
		GroupID string `json:"groupId"`
	}
	var value *struct {
		Data struct {
			Epoch        int32 `json:"epoch"`
			MetadataHash int64 `json:"metadataHash"`
		} `json:"data"`
	}
	offset, err := strconv.ParseInt(match[1], 10, 64)
	if match[4] == "<null>" {
		err = errors.Join(err, errTombstone)
	}
	err = errors.Join(err, json.Unmarshal([]byte(match[3]), &key))
	if err != nil {
		return h, err
	}
	if err := json.Unmarshal([]byte(match[4]), &value); err != nil {
		return h, err
	}
	h.Type, _ = strconv.Atoi(match[2]) // the regexp matched only digits
	h.Group, h.Offset = key.GroupID, kafka.Offset(offset)
	h.Epoch, h.MetadataHash = value.Data.Epoch, value.Data.MetadataHash
	return h, nil
}
