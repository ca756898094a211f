package main

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"

	"github.com/kraftside/kraftside/test/bench/process"
)

// writeBytes is the size of the writes with which container runtimes unpack an image layer. The size matters, because
// Linux may cache a file in units as large as its writes, and then maps a whole unit on each page fault.
const writeBytes = 32 << 10

// install copies a binary into dir, and returns the copy's path. Every measured program runs from its own copy, so that
// all are cached alike and share no pages.
func install(binary, dir string) (string, error) {
	binary, err := exec.LookPath(binary)
	if err != nil {
		return "", err
	}
	content, err := os.ReadFile(binary)
	if err != nil {
		return "", err
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return "", err
	}
	f, err := os.OpenFile(filepath.Join(dir, filepath.Base(binary)), os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o755)
	if err != nil {
		return "", err
	}
	for chunk := range slices.Chunk(content, writeBytes) {
		if _, err = f.Write(chunk); err != nil {
			break
		}
	}
	return f.Name(), errors.Join(err, f.Close())
}

// startSidecar runs a sidecar as the Helm chart and the systemd unit do: with the supervisor, and with the kraftside-run
// next to the binary, unless the binary is from a release without one.
func startSidecar(ctx context.Context, binary, store string, flags ...string) (*process.Sidecar, error) {
	dir := store + "-bin"
	installed, err := install(binary, dir)
	if err != nil {
		return nil, err
	}
	runner, err := filepath.Abs(filepath.Join(filepath.Dir(binary), "kraftside-run"))
	if err == nil {
		_, err = install(runner, dir)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	return process.Start(ctx, installed, append(flags, "--follow-config", "--store.dir", store)...)
}
