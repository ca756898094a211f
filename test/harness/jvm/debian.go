//go:build unix

package jvm

import (
	"context"
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
)

// DebianPackages returns the path of the named cache directory, into which it downloads and extracts Debian packages on
// first use. Nothing is installed, and the caller must list any dependencies that the system may lack. The name must
// change whenever the list changes.
func DebianPackages(ctx context.Context, name string, packages ...string) (string, error) {
	dir, err := Cached(name, func(dir string) error {
		run := func(command string, args ...string) error {
			cmd := exec.CommandContext(ctx, command, args...)
			cmd.Dir = dir
			if out, err := cmd.CombinedOutput(); err != nil {
				return fmt.Errorf("%s: %w\n%s", command, err, out)
			}
			return nil
		}
		if err := run("apt-get", append([]string{"download"}, packages...)...); err != nil {
			return err
		}
		archives, err := filepath.Glob(filepath.Join(dir, "*.deb"))
		if err != nil {
			return err
		}
		for _, archive := range archives {
			if err := run("dpkg-deb", "--extract", archive, dir); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return "", fmt.Errorf("extract Debian packages %s: %w", strings.Join(packages, ", "), err)
	}
	return dir, nil
}
