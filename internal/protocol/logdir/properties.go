package logdir

import (
	"errors"
	"fmt"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/kraftside/kraftside/kafka"
)

// maxProperties is the maximum size, in bytes, of a meta.properties or partition.metadata file.
const maxProperties = 64 << 10

// Meta holds a log directory's meta.properties, which identifies its cluster and node.
// A broker that has been migrated from ZooKeeper keeps version 0 of that file, so the version does not reveal the mode.
type Meta struct {
	ClusterID string
	NodeID    kafka.NodeID
	// DirectoryID is the ID of the directory itself, or zero if none is recorded.
	DirectoryID kafka.UUID
	// FromZooKeeper is true if a ZooKeeper-mode broker created the directory. The file keeps its version 0 after a
	// migration to KRaft, so only the absence of a metadata log shows that the broker still uses ZooKeeper.
	FromZooKeeper bool
}

// ReadMeta reads meta.properties from a broker's log directory.
func ReadMeta(logDir string) (Meta, error) {
	path := filepath.Join(logDir, "meta.properties")
	content, err := readSmall(path, maxProperties)
	if err != nil {
		return Meta{}, err
	}
	m, err := parseMeta(parseProperties(string(content)))
	if err != nil {
		return Meta{}, fmt.Errorf("read %s: %w: %w", path, ErrFormat, err)
	}
	return m, nil
}

// ErrZooKeeper explains why a log directory that a ZooKeeper-mode broker created has no metadata log.
var ErrZooKeeper = errors.New("no metadata log found: the broker uses ZooKeeper, " +
	"or was migrated to KRaft and keeps that log in another directory")

func parseMeta(properties map[string]string) (m Meta, err error) {
	key := "node.id"
	switch v := properties["version"]; v {
	case "0":
		key, m.FromZooKeeper = "broker.id", true
	case "1":
	default:
		return m, fmt.Errorf("unsupported version %.20q, expected 0 or 1", v)
	}
	id, err := strconv.ParseInt(properties[key], 10, 32)
	if err != nil || id < 0 {
		return m, fmt.Errorf("invalid %s %.20q", key, properties[key])
	}
	m.NodeID, m.ClusterID = kafka.NodeID(id), properties["cluster.id"]
	if m.ClusterID == "" && !m.FromZooKeeper { // it is optional in version 0
		return m, fmt.Errorf("cluster.id is missing")
	}
	if directory, ok := properties["directory.id"]; ok {
		m.DirectoryID, err = kafka.ParseUUID(directory)
	}
	return m, err
}

// ReadTopicID reads the topic ID from the partition.metadata file in a partition directory.
func ReadTopicID(dir string) (kafka.TopicID, error) {
	path := filepath.Join(dir, "partition.metadata")
	content, err := readSmall(path, maxProperties)
	if err != nil {
		return kafka.TopicID{}, err
	}
	properties := parseProperties(string(content))
	if v := properties["version"]; v != "0" {
		return kafka.TopicID{}, fmt.Errorf("read %s: %w: unsupported version %.20q, expected 0", path, ErrFormat, v)
	}
	id, err := kafka.ParseUUID(properties["topic_id"])
	if err != nil {
		return id, fmt.Errorf("read %s: %w: %w", path, ErrFormat, err)
	}
	return id, nil
}

// parseProperties parses the subset of the java.util.Properties format that Kafka writes, which has no continuation
// lines.
func parseProperties(content string) map[string]string {
	properties := make(map[string]string)
	for line := range strings.Lines(content) {
		line = strings.TrimLeft(strings.TrimRight(line, "\r\n"), " \t\f")
		if line == "" || line[0] == '#' || line[0] == '!' {
			continue
		}
		key, value := splitProperty(line)
		properties[unescape(key)] = unescape(strings.TrimLeft(value, " \t\f"))
	}
	return properties
}

// splitProperty splits a line at the first unescaped separator.
func splitProperty(line string) (key, value string) {
	for i := 0; i < len(line); i++ {
		switch line[i] {
		case '\\':
			i++
		case '=', ':':
			return strings.TrimRight(line[:i], " \t\f"), line[i+1:]
		}
	}
	return line, ""
}

func unescape(s string) string {
	var b strings.Builder
	for i := 0; i < len(s); i++ {
		if s[i] != '\\' || i+1 == len(s) {
			b.WriteByte(s[i])
			continue
		}
		i++
		if s[i] == 'u' && i+5 <= len(s) {
			if unit, err := strconv.ParseUint(s[i+1:i+5], 16, 16); err == nil {
				b.WriteRune(rune(unit))
				i += 4
				continue
			}
		}
		b.WriteByte(s[i])
	}
	return b.String()
}
