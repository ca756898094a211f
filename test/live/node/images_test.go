//go:build node

package node

import (
	"archive/tar"
	"bytes"
	"context"
	"crypto/sha256"
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"testing/fstest"

	"github.com/kraftside/kraftside/test/harness/podfaults"
	"github.com/kraftside/kraftside/test/replay/simquorum"
)

// These are the images in the cluster. testdata/node.sh and testdata/kafka.yaml also name baseImage.
const (
	// baseImage sleeps, which makes it a pause image. It runs the machine's programs if /usr is mounted.
	baseImage  = "localhost/base:1"
	repository = "localhost/kraftside"
	oldImage   = repository + ":old"
	newImage   = repository + ":new"
	// aliasImage is a second tag of newImage.
	aliasImage = repository + ":alias"
	// crashingImage exits immediately, as a binary for another platform does.
	crashingImage = repository + ":crashing"
	// workerlessImage has a supervisor that cannot start its worker.
	workerlessImage = repository + ":workerless"
	// oversizedImage reads a metadata snapshot of 300 MB instead of the broker's metadata log.
	oversizedImage = repository + ":oversized"
	// absentImage names a closed port as its registry.
	absentImage = "127.0.0.1:1/kraftside:absent"
)

//go:embed testdata/consumer.py
var consumerProgram []byte

//go:embed testdata/proxy.py
var proxyProgram []byte

const clusterID = "Cnk3vNk7SpiiE2eSm0TUTg"

// image describes a container image with one layer.
type image struct {
	tags, entrypoint []string
	files            fs.FS
}

// prepareJava compiles the Java consumer. It returns the JDK's directory, and the files that an image needs to run it with that JDK.
func prepareJava(ctx context.Context, classPath, dir string) (home string, files fstest.MapFS, err error) {
	java, err := exec.LookPath("java")
	if err == nil {
		java, err = filepath.EvalSymlinks(java)
	}
	if err == nil {
		err = run(ctx, "javac", "-proc:none", "-cp", classPath, "-d", dir, "testdata/ShopConsumer.java")
	}
	if err != nil {
		return "", nil, err
	}
	class, err := os.ReadFile(filepath.Join(dir, "ShopConsumer.class"))
	files = fstest.MapFS{"app/ShopConsumer.class": {Data: class, Mode: 0o644}}
	settings, _ := filepath.Glob("/etc/java-*") // Debian's JDK links to these
	for _, root := range settings {
		err = errors.Join(err, filepath.WalkDir(root, func(path string, entry fs.DirEntry, err error) error {
			if err != nil || !entry.Type().IsRegular() {
				return err
			}
			data, err := os.ReadFile(path)
			files[path[1:]] = &fstest.MapFile{Data: data, Mode: 0o644}
			return err
		}))
	}
	return filepath.Dir(filepath.Dir(java)), files, err
}

// writeImages writes all images to dir, as archives for ctr images import.
func writeImages(dir, sidecarPath, busyboxPath string, javaFiles fstest.MapFS) error {
	sidecar, err := os.ReadFile(sidecarPath)
	runner, runnerErr := os.ReadFile(sidecarPath + "-run")
	busybox, otherErr := os.ReadFile(busyboxPath)
	oversized := filepath.Join(dir, "oversized")
	err = errors.Join(err, runnerErr, otherErr, simquorum.WriteLargeLogDir(filepath.Join(oversized, "large"), clusterID, 0, 1_000_000))
	if err != nil {
		return err
	}
	link := func(to string) *fstest.MapFile { return &fstest.MapFile{Data: []byte(to), Mode: fs.ModeSymlink} }
	base := fstest.MapFS{
		"busybox": {Data: busybox, Mode: 0o755}, "tmp": {Mode: fs.ModeDir | 0o777},
		"lib": link("usr/lib"), "lib64": link("usr/lib64"),
	}
	old := fstest.MapFS{"kraftside": {Data: sidecar, Mode: 0o755}, "kraftside-run": {Data: runner, Mode: 0o755}}
	if err := os.CopyFS(oversized, old); err != nil {
		return err
	}
	changed := maps.Clone(old)
	changed["busybox"] = base["busybox"]
	consumer := maps.Clone(base)
	consumer["app/consumer.py"] = &fstest.MapFile{Data: consumerProgram, Mode: 0o644}
	consumer["app/proxy.py"] = &fstest.MapFile{Data: proxyProgram, Mode: 0o644}
	maps.Copy(consumer, javaFiles)
	needy := maps.Clone(consumer)
	needy["app/needs-database"] = &fstest.MapFile{Mode: 0o644}
	python := []string{
		"/usr/bin/env", "LD_LIBRARY_PATH=/opt/python/lib", "PYTHONPATH=/opt/packages", "/opt/python/bin/python3", "/app/consumer.py",
	}
	for i, im := range []image{
		{[]string{podfaults.Image}, python, consumer},
		{[]string{podfaults.NewImage}, python, needy},
		{[]string{baseImage}, []string{"/busybox", "sh", "-c", "trap exit TERM; /busybox sleep 1d & wait"}, base},
		{[]string{crashingImage}, []string{"/busybox", "false"}, base},
		{[]string{oldImage}, []string{"/kraftside"}, old},
		{[]string{newImage, aliasImage}, []string{"/kraftside"}, changed},
		{[]string{workerlessImage}, []string{"/busybox", "env", "SIDECAR_MEMORY_LIMIT=1Mi", "/kraftside"}, changed},
		{
			[]string{oversizedImage},
			[]string{"/kraftside", "--metadata.dir=/large", "--store.dir=/var/lib/kraftside/large"}, os.DirFS(oversized),
		},
	} {
		if err := im.write(filepath.Join(dir, fmt.Sprint(i, ".tar"))); err != nil {
			return err
		}
	}
	return nil
}

func (im image) write(path string) error {
	layer, err := archive(im.files)
	if err != nil {
		return err
	}
	type object = map[string]any
	config, err := json.Marshal(object{
		"architecture": runtime.GOARCH, "os": "linux",
		"config": object{"User": "65532", "Entrypoint": im.entrypoint, "Env": []string{"PATH=/usr/bin"}},
		"rootfs": object{"type": "layers", "diff_ids": []string{fmt.Sprintf("sha256:%x", sha256.Sum256(layer))}},
	})
	manifest, otherErr := json.Marshal([]object{{"Config": "config.json", "RepoTags": im.tags, "Layers": []string{"layer.tar"}}})
	if err := errors.Join(err, otherErr); err != nil {
		return err
	}
	all, err := archive(fstest.MapFS{
		"layer.tar": {Data: layer}, "config.json": {Data: config}, "manifest.json": {Data: manifest},
	})
	return errors.Join(err, os.WriteFile(path, all, 0o644))
}

func archive(files fs.FS) ([]byte, error) {
	var b bytes.Buffer
	w := tar.NewWriter(&b)
	err := errors.Join(w.AddFS(files), w.Close())
	return b.Bytes(), err
}
