//go:build !linux

package hostwatch

import "errors"

func identify(string) (fileID, error) { return fileID{}, errors.ErrUnsupported }

func eachSocket(func(socket)) error { return errors.ErrUnsupported }
