//go:build !linux && !darwin

package volume

import (
	"errors"
	"io/fs"
)

func statSpace(string) (Space, error) { return Space{}, errors.ErrUnsupported }

func allocated(info fs.FileInfo) int64 { return info.Size() }
