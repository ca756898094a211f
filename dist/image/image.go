package main

import (
	"archive/tar"
	"bytes"
	"encoding/pem"
	"io"
	"maps"
	"time"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
	"github.com/google/go-containerregistry/pkg/v1/types"
	"golang.org/x/crypto/x509roots/fallback/bundle"
)

const (
	// userID is unassigned on typical systems. A pod may run as another user, because this user owns only the store
	// directory.
	userID      = 65532
	userAndID   = "65532:65532"
	programPath = "/kraftside"
	runnerPath  = "/kraftside-run"
	statePath   = "/var/lib/kraftside"
	rootsPath   = "/etc/ssl/certs/ca-certificates.crt" // the first path that Go checks
	httpPort    = "9464/tcp"
)

// fixedLabels are the labels that are the same in every build.
var fixedLabels = map[string]string{
	"org.opencontainers.image.title":       "kraftside",
	"org.opencontainers.image.description": "Diagnoses Apache Kafka brokers, topics and consumer groups",
	"org.opencontainers.image.licenses":    "Apache-2.0",
	"org.opencontainers.image.source":      "https://github.com/kraftside/kraftside",
}

// variant holds the container image for one platform, and the image's SBOM.
type variant struct {
	platform v1.Platform
	image    v1.Image
	bill     []byte // SPDX 2.3 as JSON
	labels   map[string]string
}

func newVariant(p *program) (v variant, err error) {
	v = variant{platform: p.platform, labels: labels(p)}
	if v.bill, err = bill(p); err != nil {
		return v, err
	}
	base := mutate.ConfigMediaType(mutate.MediaType(empty.Image, types.OCIManifestSchema1), types.OCIConfigJSON)
	base, err = mutate.ConfigFile(base, &v1.ConfigFile{
		OS: p.platform.OS, Architecture: p.platform.Architecture, Created: v1.Time{Time: p.time()},
		Config: v1.Config{
			User: userAndID, Entrypoint: []string{programPath}, WorkingDir: "/",
			ExposedPorts: map[string]struct{}{httpPort: {}}, Labels: v.labels,
		},
		RootFS: v1.RootFS{Type: "layers"},
	})
	if err != nil {
		return v, err
	}
	binaries := []file{{path: programPath, mode: 0o755, content: p.content}, {path: runnerPath, mode: 0o755, content: p.runner}}
	// Files that rarely change get their own layer, which a node that ran an older image already has.
	for _, files := range [][]file{baseFiles(), binaries} {
		l, err := layer(files, p.time())
		if err != nil {
			return v, err
		}
		if base, err = mutate.Append(base, mutate.Addendum{Layer: l, History: v1.History{Created: v1.Time{Time: p.time()}, CreatedBy: "make image"}}); err != nil {
			return v, err
		}
	}
	v.image = base
	return v, nil
}

func labels(p *program) map[string]string {
	all := map[string]string{"org.opencontainers.image.created": p.time().Format(time.RFC3339)}
	maps.Copy(all, fixedLabels)
	for key, value := range map[string]string{"version": p.version, "revision": p.setting("vcs.revision")} {
		if value != "" {
			all["org.opencontainers.image."+key] = value
		}
	}
	return all
}

// file is a file or directory in an image.
type file struct {
	path    string
	mode    int64
	owner   int
	dir     bool
	content []byte
}

// baseFiles returns every file in the image except the binaries.
func baseFiles() []file {
	return []file{
		{path: "/etc", mode: 0o755, dir: true},
		{path: "/etc/ssl", mode: 0o755, dir: true},
		{path: "/etc/ssl/certs", mode: 0o755, dir: true},
		{path: rootsPath, mode: 0o644, content: roots()},
		{path: "/tmp", mode: 0o1777, dir: true},
		{path: "/var", mode: 0o755, dir: true},
		{path: "/var/lib", mode: 0o755, dir: true},
		{path: statePath, mode: 0o750, owner: userID, dir: true},
	}
}

// roots returns the root CA certificates that browsers trust, as PEM. Roots that are trusted only with constraints are
// omitted, because a PEM bundle cannot express constraints.
//
// The roots are shipped as a file rather than compiled in. An operator can then replace them by mounting another file
// or by setting SSL_CERT_FILE and SSL_CERT_DIR, and the binary does not parse them unless it needs them.
func roots() []byte {
	var all bytes.Buffer
	for root := range bundle.Roots() {
		if root.Constraint == nil {
			all.Write(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: root.Certificate}))
		}
	}
	return all.Bytes()
}

// layer returns an image layer that contains files in the given order, all with the same modification time.
func layer(files []file, at time.Time) (v1.Layer, error) {
	var packed bytes.Buffer
	w := tar.NewWriter(&packed)
	for _, f := range files {
		h := &tar.Header{
			Typeflag: tar.TypeReg, Name: f.path[1:], Mode: f.mode, Uid: f.owner, Gid: f.owner,
			Size: int64(len(f.content)), ModTime: at, Format: tar.FormatPAX,
		}
		if f.dir {
			h.Typeflag, h.Name = tar.TypeDir, h.Name+"/"
		}
		if err := w.WriteHeader(h); err != nil {
			return nil, err
		}
		if _, err := w.Write(f.content); err != nil {
			return nil, err
		}
	}
	if err := w.Close(); err != nil {
		return nil, err
	}
	return tarball.LayerFromOpener(func() (io.ReadCloser, error) {
		return io.NopCloser(bytes.NewReader(packed.Bytes())), nil
	}, tarball.WithMediaType(types.OCILayer))
}

// indexOf returns the multi-platform index, including each platform's SBOM.
func indexOf(all []variant) (v1.ImageIndex, error) {
	index := mutate.IndexMediaType(empty.Index, types.OCIImageIndex)
	for _, v := range all {
		index = mutate.AppendManifests(index, mutate.IndexAddendum{Add: v.image, Platform: &v.platform})
	}
	for _, v := range all {
		a, err := attestation(v)
		if err != nil {
			return nil, err
		}
		index = mutate.AppendManifests(index, a)
	}
	return mutate.Annotations(index, all[0].labels).(v1.ImageIndex), nil
}
