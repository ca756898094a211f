package main

import (
	"archive/tar"
	"bytes"
	"context"
	"crypto/sha256"
	"crypto/x509"
	"debug/elf"
	"encoding/hex"
	"encoding/json"
	"encoding/pem"
	"errors"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/google/go-containerregistry/pkg/name"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/layout"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
	"github.com/google/go-containerregistry/pkg/v1/validate"
	spdxjson "github.com/spdx/tools-golang/json"
	"github.com/spdx/tools-golang/spdx"
	"github.com/stretchr/testify/require"
	"golang.org/x/mod/modfile"
)

const (
	root = "../.."
	tags = "grpcnotrace,beside"

	loaded = "kraftside/kraftside:test" // the image's name after docker load
)

// TestImage checks that the container image is reproducible. It builds the image twice, from copies of the sources in
// different directories and with different go command settings.
func TestImage(t *testing.T) {
	one, two := filepath.Join(t.TempDir(), "a"), filepath.Join(t.TempDir(), "elsewhere", "and", "deeper")
	revision := copyOfSources(t, one)
	require.Equal(t, revision, copyOfSources(t, two))
	out := filepath.Join(t.TempDir(), "image")
	digest, err := run(context.Background(), sources{dir: one, tags: tags, version: "1.2.3"}, out, loaded)
	require.NoError(t, err)
	t.Setenv("GOFLAGS", "-buildvcs=false")
	t.Setenv("CGO_ENABLED", "1")
	again, err := run(context.Background(), sources{dir: two, tags: tags, version: "1.2.3"}, filepath.Join(t.TempDir(), "image"), loaded)
	require.NoError(t, err)
	require.Equal(t, digest.String(), again.String(), "the same sources in two directories")

	index := onlyIndex(t, out)
	written, err := index.Digest()
	require.NoError(t, err)
	require.Equal(t, digest, written)
	m, err := index.IndexManifest()
	require.NoError(t, err)
	require.Equal(t, revision, m.Annotations["org.opencontainers.image.revision"])
	images, bills := splitIndex(t, index, m)
	require.Len(t, images, len(platforms))
	for _, p := range platforms {
		t.Run(p.Architecture, func(t *testing.T) {
			d, ok := images[p.String()]
			require.True(t, ok, "no image for %s", p)
			image, err := index.Image(d.Digest)
			require.NoError(t, err)
			require.NoError(t, validate.Image(image))
			checkArchive(t, out+"-linux-"+p.Architecture+".tar", image)
			checkConfiguration(t, image, p, revision)
			files := filesOf(t, image)
			checkFiles(t, files)
			checkProgram(t, files[programPath].content, p, revision)
			require.EqualValues(t, 0o755, files[runnerPath].mode)
			checkStatic(t, files[runnerPath].content, p)
			bill := bills[d.Digest.String()]
			require.NotEmpty(t, bill, "the index has no SBOM for %s", p)
			beside, err := os.ReadFile(out + "-linux-" + p.Architecture + ".spdx.json")
			require.NoError(t, err)
			require.JSONEq(t, string(beside), string(bill))
			checkBill(t, bill, files[programPath].content, p)
		})
	}
}

// checkArchive checks the docker load archive against the image.
func checkArchive(t *testing.T, file string, image v1.Image) {
	tag, err := name.NewTag(loaded)
	require.NoError(t, err)
	archived, err := tarball.ImageFromPath(file, &tag)
	require.NoError(t, err)
	require.NoError(t, validate.Image(archived))
	want, err := image.ConfigName()
	require.NoError(t, err)
	got, err := archived.ConfigName()
	require.NoError(t, err)
	require.Equal(t, want, got)
}

// copyOfSources copies the sources to dir, commits them, and returns the revision, which depends only on their content.
func copyOfSources(t *testing.T, dir string) (revision string) {
	t.Helper()
	require.NoError(t, filepath.WalkDir(root, func(path string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		below, err := filepath.Rel(root, path)
		if err != nil {
			return err
		}
		if entry.IsDir() {
			if below == "bin" || below == "test" || entry.Name() == "testdata" || below != "." && strings.HasPrefix(entry.Name(), ".") {
				return fs.SkipDir
			}
			return os.MkdirAll(filepath.Join(dir, below), 0o755)
		}
		if below == ".git" { // a file in a linked worktree
			return nil
		}
		content, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		return os.WriteFile(filepath.Join(dir, below), content, 0o644)
	}))
	for _, arguments := range [][]string{{"init", "-q"}, {"add", "-A"}, {"commit", "-q", "-m", "all"}} {
		git(t, dir, arguments...)
	}
	return git(t, dir, "rev-parse", "HEAD")
}

func git(t *testing.T, dir string, arguments ...string) string {
	t.Helper()
	c := exec.Command("git", arguments...)
	c.Dir = dir
	c.Env = append(os.Environ(), "GIT_CONFIG_GLOBAL="+os.DevNull, "GIT_CONFIG_NOSYSTEM=1",
		"GIT_AUTHOR_NAME=a", "GIT_AUTHOR_EMAIL=a@example.org", "GIT_AUTHOR_DATE=2026-01-02T03:04:05Z",
		"GIT_COMMITTER_NAME=a", "GIT_COMMITTER_EMAIL=a@example.org", "GIT_COMMITTER_DATE=2026-01-02T03:04:05Z")
	output, err := c.CombinedOutput()
	require.NoError(t, err, "git is required for the go command to determine the source revision: %s", output)
	return strings.TrimSpace(string(output))
}

// onlyIndex returns the single image index in the OCI layout at dir.
func onlyIndex(t *testing.T, dir string) v1.ImageIndex {
	t.Helper()
	top, err := layout.ImageIndexFromPath(dir)
	require.NoError(t, err)
	m, err := top.IndexManifest()
	require.NoError(t, err)
	require.Len(t, m.Manifests, 1)
	index, err := top.ImageIndex(m.Manifests[0].Digest)
	require.NoError(t, err)
	return index
}

// splitIndex returns an index's images by platform, and its SBOMs by the digest of the image they describe.
func splitIndex(t *testing.T, index v1.ImageIndex, m *v1.IndexManifest) (images map[string]v1.Descriptor, bills map[string][]byte) {
	t.Helper()
	images, bills = map[string]v1.Descriptor{}, map[string][]byte{}
	for _, d := range m.Manifests {
		if d.Platform.OS != "unknown" {
			images[d.Platform.String()] = d
			continue
		}
		image, err := index.Image(d.Digest)
		require.NoError(t, err)
		layers, err := image.Layers()
		require.NoError(t, err)
		require.Len(t, layers, 1)
		content, err := layers[0].Uncompressed()
		require.NoError(t, err)
		var s statement
		require.NoError(t, json.NewDecoder(content).Decode(&s))
		of := d.Annotations[annotationDigest]
		require.Equal(t, of, "sha256:"+s.Subject[0].Digest["sha256"])
		bills[of] = s.Predicate
	}
	return images, bills
}

func checkConfiguration(t *testing.T, image v1.Image, p v1.Platform, revision string) {
	c, err := image.ConfigFile()
	require.NoError(t, err)
	require.Equal(t, p.String(), c.Platform().String())
	require.Equal(t, "65532:65532", c.Config.User, "the image must not run as root")
	require.Equal(t, []string{"/kraftside"}, c.Config.Entrypoint)
	require.Equal(t, "2026-01-02T03:04:05Z", c.Config.Labels["org.opencontainers.image.created"])
	require.Equal(t, revision, c.Config.Labels["org.opencontainers.image.revision"])
	require.Equal(t, "1.2.3", c.Config.Labels["org.opencontainers.image.version"])
	require.Equal(t, "Apache-2.0", c.Config.Labels["org.opencontainers.image.licenses"])
}

// filesOf returns all files in an image, keyed by path.
func filesOf(t *testing.T, image v1.Image) map[string]file {
	t.Helper()
	packed := mutate.Extract(image)
	defer packed.Close()
	files := map[string]file{}
	for r := tar.NewReader(packed); ; {
		h, err := r.Next()
		if errors.Is(err, io.EOF) {
			return files
		}
		require.NoError(t, err)
		content, err := io.ReadAll(r)
		require.NoError(t, err)
		path := "/" + strings.Trim(h.Name, "/")
		files[path] = file{path: path, mode: h.Mode & 0o7777, owner: h.Uid, dir: h.Typeflag == tar.TypeDir, content: content}
	}
}

func checkFiles(t *testing.T, files map[string]file) {
	for path, f := range files {
		require.True(t, f.owner == 0 || path == statePath, "%s is owned by the image's user, who could modify it", path)
		require.True(t, f.mode&0o022 == 0 || path == "/tmp", "%s is writable by others", path)
	}
	require.Equal(t, userID, files[statePath].owner)
	pool, n := x509.NewCertPool(), 0
	for rest := files[rootsPath].content; ; n++ {
		var block *pem.Block
		if block, rest = pem.Decode(rest); block == nil {
			break
		}
		c, err := x509.ParseCertificate(block.Bytes)
		require.NoError(t, err)
		require.True(t, c.IsCA, c.Subject.String())
		pool.AddCert(c)
	}
	require.NotZero(t, n, "the image has no trusted CAs")
}

func checkStatic(t *testing.T, content []byte, p v1.Platform) {
	f, err := elf.NewFile(bytes.NewReader(content))
	require.NoError(t, err)
	require.Equal(t, map[string]elf.Machine{"amd64": elf.EM_X86_64, "arm64": elf.EM_AARCH64}[p.Architecture], f.Machine)
	libraries, err := f.ImportedLibraries()
	require.NoError(t, err)
	require.Empty(t, libraries)
	for _, part := range f.Progs {
		require.NotEqual(t, elf.PT_INTERP, part.Type, "the binary needs a dynamic loader, which the image does not contain")
	}
}

// checkProgram inspects the binary's ELF headers, and runs it if it was built for this platform.
func checkProgram(t *testing.T, content []byte, p v1.Platform, revision string) {
	checkStatic(t, content, p)
	if p.OS != runtime.GOOS || p.Architecture != runtime.GOARCH {
		return
	}
	name := filepath.Join(t.TempDir(), "kraftside")
	require.NoError(t, os.WriteFile(name, content, 0o755))
	c := exec.Command(name, "version", "-o", "json")
	c.Env = []string{} // as in a container
	output, err := c.Output()
	require.NoError(t, err)
	var v struct {
		Version, Revision, Platform string
		Modified                    bool
	}
	require.NoError(t, json.Unmarshal(output, &v))
	require.Equal(t, revision, v.Revision)
	require.Equal(t, p.String(), v.Platform)
	require.False(t, v.Modified)
}

// checkBill checks an SBOM against go.mod and against the packages that go list reports for the binary.
func checkBill(t *testing.T, bill, program []byte, p v1.Platform) {
	d, err := spdxjson.Read(bytes.NewReader(bill))
	require.NoError(t, err)
	versions := map[string]string{}
	for _, one := range d.Packages {
		versions[one.PackageName] = one.PackageVersion
	}
	sum := sha256.Sum256(program)
	require.Equal(t, []spdx.Checksum{{Algorithm: spdx.SHA256, Value: hex.EncodeToString(sum[:])}}, d.Packages[0].PackageChecksums)
	require.Equal(t, strings.TrimPrefix(runtime.Version(), "go"), versions["stdlib"])

	content, err := os.ReadFile(filepath.Join(root, "go.mod"))
	require.NoError(t, err)
	mod, err := modfile.Parse("go.mod", content, nil)
	require.NoError(t, err)
	require.Empty(t, mod.Replace, "the linked versions would differ from go.mod")
	want := map[string]string{mod.Module.Mod.Path: versions[mod.Module.Mod.Path], "stdlib": versions["stdlib"]}
	linked := modulesOf(t, p)
	for _, r := range mod.Require {
		if linked[r.Mod.Path] {
			want[r.Mod.Path] = r.Mod.Version
		}
	}
	require.Equal(t, want, versions)
}

// modulesOf returns the modules that provide the binary's packages.
func modulesOf(t *testing.T, p v1.Platform) map[string]bool {
	t.Helper()
	c := exec.Command("go", "list", "-deps", "-tags", tags, "-f", "{{with .Module}}{{.Path}}{{end}}", "./cmd/kraftside")
	c.Dir = root
	c.Env = append(append(os.Environ(), buildEnv...), "GOOS="+p.OS, "GOARCH="+p.Architecture)
	output, err := c.Output()
	require.NoError(t, err)
	modules := map[string]bool{}
	for path := range strings.FieldsSeq(string(output)) {
		modules[path] = true
	}
	return modules
}

// TestReplace checks that an older layout is replaced, but that a mistyped directory name destroys no files.
func TestReplace(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "image")
	require.NoError(t, mayReplace(dir))
	require.NoError(t, os.Mkdir(dir, 0o755))
	require.NoError(t, mayReplace(dir))
	require.NoError(t, os.WriteFile(filepath.Join(dir, "letters"), nil, 0o644))
	require.ErrorContains(t, mayReplace(dir), "not an OCI image layout")
	require.NoError(t, os.WriteFile(filepath.Join(dir, "oci-layout"), nil, 0o644))
	require.NoError(t, mayReplace(dir))
}

// TestDockerfile checks that the Dockerfile matches the image built here.
func TestDockerfile(t *testing.T) {
	content, err := os.ReadFile(filepath.Join(root, "Dockerfile"))
	require.NoError(t, err)
	_, last, found := strings.Cut(string(content), "\nFROM scratch\n")
	require.True(t, found, "the last stage must contain only copied files")
	for _, line := range []string{
		"USER " + userAndID, `ENTRYPOINT ["` + programPath + `"]`, "EXPOSE " + strings.TrimSuffix(httpPort, "/tcp"),
		"COPY --from=build /kraftside " + programPath, "COPY --from=build /etc/ssl/certs/ca-certificates.crt " + rootsPath,
		"COPY --from=build --chown=" + userAndID + " --chmod=750 /state " + statePath,
		"COPY --from=build --chmod=1777 /empty /tmp", "COPY --from=build /sidecar " + runnerPath,
	} {
		require.Contains(t, "\n"+last, "\n"+line+"\n")
	}
	for key, value := range fixedLabels {
		require.Contains(t, last, key+`="`+value+`"`)
	}
	require.Contains(t, string(content), "-tags "+tags)
}

func TestSelectPlatforms(t *testing.T) {
	for list, want := range map[string][]v1.Platform{
		"": platforms, "linux/arm64": platforms[1:], "linux/arm64, linux/amd64 linux/amd64": platforms,
	} {
		got, err := selectPlatforms(list)
		require.NoError(t, err)
		require.Equal(t, want, got, list)
	}
	_, err := selectPlatforms("amd64")
	require.EqualError(t, err, `unknown platform "amd64"; expected one of [linux/amd64 linux/arm64]`)
}
