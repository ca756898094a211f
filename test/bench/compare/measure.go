package main

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftside/kraftside/test/harness/jvm"
)

const (
	module   = "github.com/kraftside/kraftside/"
	snapshot = "00000000001000000000-0000000007.checkpoint"
)

// programs is the path of the directory that holds the binaries being measured.
type programs string

func (p programs) build(ctx context.Context) error {
	to := string(p) + string(filepath.Separator)
	if _, err := output(exec.CommandContext(ctx, "go", "build", "-tags", "grpcnotrace", "-o", to, module+"test/bench", module+"cmd/kraftside")); err != nil {
		return err
	}
	_, err := output(exec.CommandContext(ctx, "go", "test", "-c", "-vet=off", "-tags", "grpcnotrace", "-o", to, module+"groups", module+"whatif"))
	return err
}

func (p programs) command(ctx context.Context, name string, args ...string) *exec.Cmd {
	return exec.CommandContext(ctx, filepath.Join(string(p), name), args...)
}

func output(c *exec.Cmd) (string, error) {
	c.Stderr = os.Stderr
	out, err := c.Output()
	if err != nil {
		return "", fmt.Errorf("%s: %w\n%s", filepath.Base(c.Path), err, out)
	}
	return string(out), nil
}

func runJVM(ctx context.Context, args ...string) (string, error) {
	c, err := jvm.Command(ctx, jvm.Newest, "ImageBenchmark", []string{"-Xmx6g"}, args...)
	if err != nil {
		return "", err
	}
	return output(c)
}

// file is a metadata snapshot file together with its benchmark results.
type file struct {
	title, size, shape string
	brief              bool
	jvm, own           figures // one value per process
}

// figures maps a measurement's name to its values.
type figures map[string][]float64

func (f figures) add(name string, v float64) { f[name] = append(f[name], v) }

func (f figures) median(name string) float64 {
	return slices.Sorted(slices.Values(f[name]))[len(f[name])/2]
}

// dir returns the snapshot's cache directory. Kafka's own writer generates the snapshot on first use.
func (f *file) dir(ctx context.Context) (string, error) {
	return jvm.Cached("bench-"+strings.ReplaceAll(f.size, ",", "x")+"-"+f.shape, func(dir string) error {
		_, err := runJVM(ctx, slices.Concat([]string{"gen", dir}, strings.Split(f.size, ","), []string{f.shape})...)
		return err
	})
}

// measure benchmarks the snapshot files in interleaved order, so that a slow period on the machine does not skew the
// results for a single file.
func (p programs) measure(ctx context.Context, files []*file) error {
	for _, f := range files {
		f.jvm, f.own = figures{}, figures{}
	}
	for _, f := range slices.Repeat(files, max(1, *processes)) {
		dir, err := f.dir(ctx)
		if err != nil {
			return err
		}
		hashes, err := f.measureJVM(ctx, dir)
		if err != nil {
			return err
		}
		if err := p.measureOwn(ctx, f, dir, hashes); err != nil {
			return err
		}
	}
	return nil
}

// measureJVM runs one JVM on the snapshot and returns the XOR of all topic hashes.
func (f *file) measureJVM(ctx context.Context, dir string) (hashes string, err error) {
	args := []string{"load", dir, strconv.Itoa(1 + max(1, *runs))}
	if f.brief {
		args = []string{"brief", dir, "1"}
	}
	out, err := runJVM(ctx, args...)
	reported := figures{}
	for line := range strings.Lines(out) {
		if words := strings.Fields(line); len(words) != 3 {
			continue
		} else if words[0] == "topic-hash-xor" {
			hashes = words[1]
		} else if v, err := strconv.ParseFloat(words[1], 64); err == nil {
			reported.add(words[0], v)
		}
	}
	for name, values := range reported {
		if name == "load" {
			f.jvm.add("cold", values[0])
		}
		reported[name] = values[min(1, len(values)-1):] // drop the cold first run, if there are several
		f.jvm.add(name, reported.median(name))
	}
	return hashes, err
}

func (p programs) measureOwn(ctx context.Context, f *file, dir, hashes string) error {
	out, err := output(p.command(ctx, "bench", "-runs", strconv.Itoa(*runs), fmt.Sprint("-brief=", f.brief), "-snapshot", filepath.Join(dir, snapshot)))
	if err != nil {
		return err
	}
	var reported map[string]any
	if err := json.Unmarshal([]byte(out), &reported); err != nil {
		return err
	}
	if !f.brief && (reported["hashXor"] != hashes || reported["stormRecords"] != f.jvm.median("storm-changes")) {
		return fmt.Errorf("%s: the JVM computed hashes %s and an outage of %v changes, but kraftside got %s", f.title, hashes, f.jvm["storm-changes"], out)
	}
	for name, v := range reported {
		if number, ok := v.(float64); ok {
			f.own.add(name, number)
		}
	}
	return nil
}
