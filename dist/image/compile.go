package main

import (
	"context"
	"debug/buildinfo"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"
	"time"

	v1 "github.com/google/go-containerregistry/pkg/v1"
)

// platforms lists the platforms that the image can be built for.
var platforms = []v1.Platform{{OS: "linux", Architecture: "amd64"}, {OS: "linux", Architecture: "arm64"}}

// buildEnv pins the environment variables that affect the compiler's output, so that a user's own settings cannot
// change the digest.
var buildEnv = []string{"CGO_ENABLED=0", "GOFLAGS=", "GOWORK=off", "GOEXPERIMENT=", "GOAMD64=v1", "GOARM64=v8.0", "GOFIPS140=off"}

// selectPlatforms returns the platforms named in a list, or all platforms if the list is empty.
func selectPlatforms(list string) ([]v1.Platform, error) {
	names := strings.Fields(strings.ReplaceAll(list, ",", " "))
	for _, name := range names {
		if !slices.ContainsFunc(platforms, func(p v1.Platform) bool { return p.String() == name }) {
			return nil, fmt.Errorf("unknown platform %q; expected one of %v", name, platforms)
		}
	}
	return slices.DeleteFunc(slices.Clone(platforms), func(p v1.Platform) bool {
		return len(names) > 0 && !slices.Contains(names, p.String())
	}), nil
}

// sources specifies what to compile.
type sources struct {
	dir, tags string
	// version is the release number of the sources.
	version string
	// platforms is the argument of selectPlatforms.
	platforms string
	// keepPaths omits -trimpath, which is part of every package's key in the build cache.
	keepPaths bool
}

// program holds the compiled binaries, and kraftside's embedded build information.
type program struct {
	platform v1.Platform
	content  []byte // kraftside
	runner   []byte // kraftside-run
	info     *debug.BuildInfo
	version  string
}

// compile builds the binaries into dir, and reads them back. It reports progress on standard error.
func (s sources) compile(ctx context.Context, p v1.Platform, dir string) (*program, error) {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return nil, err
	}
	build := exec.CommandContext(ctx, "go", "build", fmt.Sprint("-trimpath=", !s.keepPaths), "-buildvcs=auto",
		"-tags", s.tags, "-ldflags", "-s -w -buildid=", "-o", dir+"/", "./cmd/kraftside", "./cmd/sidecar")
	build.Dir = s.dir
	build.Env = append(append(os.Environ(), buildEnv...), "GOOS="+p.OS, "GOARCH="+p.Architecture)
	build.Stderr = os.Stderr
	defer reportProgress("compiling for " + p.String())()
	if err := build.Run(); err != nil {
		return nil, fmt.Errorf("compile %s for %s: %w", s.dir, p, err)
	}
	name := filepath.Join(dir, programPath)
	info, err := buildinfo.ReadFile(name)
	if err != nil {
		return nil, err
	}
	content, err := os.ReadFile(name)
	if err != nil {
		return nil, err
	}
	runner, err := os.ReadFile(filepath.Join(dir, "sidecar"))
	return &program{p, content, runner, info, s.version}, err
}

// reportProgress prints what is being done, now and every 15 s, until the returned function is called.
func reportProgress(what string) (done func()) {
	fmt.Fprintf(os.Stderr, "%s, which takes a few minutes with an empty build cache\n", what)
	began, stop := time.Now(), make(chan struct{})
	go func() {
		for ticks := time.Tick(15 * time.Second); ; {
			select {
			case <-stop:
				return
			case <-ticks:
				fmt.Fprintf(os.Stderr, "%s: %v so far\n", what, time.Since(began).Round(time.Second))
			}
		}
	}()
	return func() { close(stop) }
}

// setting returns the value of a build setting, or "" if it is not set.
func (p *program) setting(key string) string {
	for _, s := range p.info.Settings {
		if s.Key == key {
			return s.Value
		}
	}
	return ""
}

// time returns the commit time, so that the same commit always yields the same image. Without a commit, it returns the
// Unix epoch.
func (p *program) time() time.Time {
	t, err := time.Parse(time.RFC3339, p.setting("vcs.time"))
	if err != nil {
		return time.Unix(0, 0).UTC()
	}
	return t.UTC()
}
