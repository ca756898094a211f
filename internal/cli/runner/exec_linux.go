package runner

import (
	"debug/buildinfo"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"syscall"

	"github.com/kraftside/kraftside/internal/platform/supervisor"
)

// Exec replaces this process with the kraftside-run in this binary's directory, and passes it args. It returns nil if
// there is none, and an error if that binary is unusable. In both cases, the caller can run the sidecar itself.
func Exec(args []string) error {
	if role, _ := supervisor.Current(); role != "" {
		return nil // a child must be the same binary as its supervisor
	}
	self, err := os.Executable()
	if err != nil {
		return fmt.Errorf("find the binary: %w", err)
	}
	binary := filepath.Join(filepath.Dir(self), "kraftside-run")
	if err := checkOwner(self, binary); errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	if err := checkBuild(binary); err != nil {
		return err
	}
	return fmt.Errorf("execute %s: %w", binary, syscall.Exec(binary, slices.Concat(os.Args[:1], args), os.Environ()))
}

// checkOwner rejects a file that another user has placed next to this binary, in a shared directory such as /tmp.
func checkOwner(self, binary string) error {
	var own, other syscall.Stat_t
	if err := errors.Join(syscall.Stat(self, &own), syscall.Lstat(binary, &other)); err != nil {
		return fmt.Errorf("find the owner of %s: %w", binary, err)
	}
	if own.Uid != other.Uid {
		return fmt.Errorf("%s and %s have different owners; install both as the same user", self, binary)
	}
	return nil
}

// checkBuild rejects a binary that is left over from another version, which would silently undo an upgrade.
func checkBuild(binary string) error {
	other, err := buildinfo.ReadFile(binary)
	if err != nil {
		return err
	}
	own, ok := debug.ReadBuildInfo()
	if !ok || own.Main.Version != other.Main.Version || !slices.Equal(own.Settings, other.Settings) {
		return fmt.Errorf("%s is from a different build; install both binaries together", binary)
	}
	return nil
}
