//go:build unix

// Package jvm runs Java programs on the class path of a Kafka release, so that tests can compare results with Kafka's
// own classes.
//
// Releases are downloaded as ordinary Maven artifacts and cached outside the checkout. The programs are the .java files
// in this directory, compiled once per release and source digest. Several test processes may use the cache
// concurrently. A missing java, javac or mvn is reported as an error and never skips a test.
package jvm

import (
	"cmp"
	"context"
	"crypto/sha256"
	"embed"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

// Newest is the Kafka version that tests use by default.
const Newest = "4.4.0"

// Oldest is the oldest tested Kafka 4.x version.
const Oldest = "4.0.2"

// The tested Kafka 3.x versions. Their servers run, but most programs in this directory need the 4.x class path. The
// 4.x clients and tools work with 3.x brokers.
const (
	Kafka39 = "3.9.1"
	Kafka37 = "3.7.2"
	Kafka36 = "3.6.2"
	Kafka33 = "3.3.2"
)

// Versions returns the Kafka 4.x versions that the project is tested against, newest first.
func Versions() []string {
	return []string{Newest, "4.3.1", "4.2.1", "4.1.2", Oldest}
}

// Selected filters versions down to the ones that this test run covers. $KRAFTSIDE_KAFKA_VERSIONS is a comma-separated
// list or "all", and defaults to Newest.
func Selected(versions ...string) []string {
	list := cmp.Or(os.Getenv("KRAFTSIDE_KAFKA_VERSIONS"), Newest)
	return slices.DeleteFunc(slices.Clone(versions), func(v string) bool {
		return list != "all" && !slices.Contains(strings.Split(list, ","), v)
	})
}

//go:embed pom.xml log4j2.properties *.java
var sources embed.FS

// ClassPath returns the jars of a Kafka version as a java -cp argument, downloading them if they are not cached. The
// order is fixed, because a class data sharing archive is valid for only one order.
func ClassPath(ctx context.Context, version string) (string, error) {
	pom, err := sources.ReadFile("pom.xml")
	if err != nil {
		return "", err
	}
	dir, err := Cached("kafka-"+version+"-"+Digest(pom), func(dir string) error {
		return download(ctx, version, pom, dir)
	})
	if err != nil {
		return "", fmt.Errorf("jars of Kafka %s: %w", version, err)
	}
	jars, err := filepath.Glob(filepath.Join(dir, "*.jar"))
	if err != nil {
		return "", err
	}
	slices.Sort(jars)
	return strings.Join(jars, string(os.PathListSeparator)), nil
}

func download(ctx context.Context, version string, pom []byte, dir string) error {
	work, err := os.MkdirTemp("", "kraftside-pom-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(work)
	file := filepath.Join(work, "pom.xml")
	if err := os.WriteFile(file, pom, 0o600); err != nil {
		return err
	}
	cmd := exec.CommandContext(ctx, "mvn", "-q", "-B", "-Dstyle.color=never", "-f", file, "dependency:copy-dependencies",
		"-Dkafka.version="+version, "-DincludeScope=runtime", "-DoutputDirectory="+dir)
	if err := run(cmd); err != nil {
		return fmt.Errorf("download with mvn (needs Maven and a reachable Maven repository): %w", err)
	}
	return nil
}

// StorageTestJar returns the jar of Kafka's storage test fixtures, whose LocalTieredStorage keeps remote segments in a directory.
func StorageTestJar(ctx context.Context, version string) (string, error) {
	dir, err := Cached("kafka-storage-fixtures-"+version, func(dir string) error {
		cmd := exec.CommandContext(ctx, "mvn", "-q", "-B", "-Dstyle.color=never", "dependency:copy",
			"-Dartifact=org.apache.kafka:kafka-storage:"+version+":jar:test-fixtures", "-DoutputDirectory="+dir)
		cmd.Dir = dir
		return run(cmd)
	})
	return filepath.Join(dir, "kafka-storage-"+version+"-test-fixtures.jar"), err
}

// Program returns the class path for running name.java from this directory on a Kafka version. The jars come first, so
// that a class data sharing archive built from the jars alone also applies to the program.
func Program(ctx context.Context, version, name string) (string, error) {
	classPath, err := ClassPath(ctx, version)
	if err != nil {
		return "", err
	}
	key, err := sourceDigest()
	if err != nil {
		return "", err
	}
	dir, err := Cached("program-"+name+"-"+version+"-"+key, func(dir string) error {
		return compile(ctx, classPath, name, dir)
	})
	if err != nil {
		return "", fmt.Errorf("compile %s.java for Kafka %s: %w", name, version, err)
	}
	return classPath + string(os.PathListSeparator) + dir, nil
}

// sourceDigest returns a digest of all Java sources, because the programs share classes.
func sourceDigest() (string, error) {
	files, err := fs.Glob(sources, "*.java")
	if err != nil {
		return "", err
	}
	var all []byte
	for _, f := range files {
		b, err := sources.ReadFile(f)
		if err != nil {
			return "", err
		}
		all = append(all, b...)
	}
	return Digest(all), nil
}

// compile compiles only the named program and the classes that it uses. Other programs may not compile on this Kafka
// version.
func compile(ctx context.Context, classPath, name, dir string) error {
	src, err := os.MkdirTemp("", "kraftside-java-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(src)
	if err := os.CopyFS(src, sources); err != nil {
		return err
	}
	cmd := exec.CommandContext(ctx, "javac", "-proc:none", "-nowarn", "-encoding", "UTF-8",
		"-cp", classPath, "-sourcepath", src, "-d", dir, filepath.Join(src, name+".java"))
	if err := run(cmd); err != nil {
		return fmt.Errorf("javac (needs a JDK, 25 or newer): %w", err)
	}
	return nil
}

// LogConfig returns the option that makes a Java program log to standard error.
func LogConfig() (string, error) {
	const name = "log4j2.properties"
	b, err := sources.ReadFile(name)
	if err != nil {
		return "", err
	}
	dir, err := Cached("logging-"+Digest(b), func(dir string) error {
		return os.WriteFile(filepath.Join(dir, name), b, 0o644)
	})
	return "-Dlog4j2.configurationFile=" + filepath.Join(dir, name), err
}

// Command returns an unstarted command that runs a Java program from this directory on a Kafka version. The options are
// passed to the JVM, before the class name. The process is killed when ctx is done.
func Command(ctx context.Context, version, name string, options []string, args ...string) (*exec.Cmd, error) {
	classPath, err := Program(ctx, version, name)
	if err != nil {
		return nil, err
	}
	logging, err := LogConfig()
	if err != nil {
		return nil, err
	}
	line := append(slices.Clone(options), logging, "-cp", classPath, name)
	cmd := exec.CommandContext(ctx, "java", append(line, args...)...)
	DieWithParent(cmd)
	return cmd, nil
}

// run runs cmd to completion. If it fails, the error includes the tail of its output.
func run(cmd *exec.Cmd) error {
	out, err := cmd.CombinedOutput()
	if err == nil {
		return nil
	}
	return errors.Join(err, errors.New(tail(out)))
}

func tail(out []byte) string {
	const most = 2000
	text := strings.TrimSpace(string(out))
	if len(text) > most {
		text = "…" + text[len(text)-most:]
	}
	return text
}

// Digest returns a short content hash for use in the names passed to Cached.
func Digest(b []byte) string {
	sum := sha256.Sum256(b)
	return hex.EncodeToString(sum[:4])
}
