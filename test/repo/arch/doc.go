// Package arch contains the tests that enforce the project's architecture: which packages may import which, which may
// modify an image, and where clocks, goroutines and I/O are forbidden. It has no non-test code.
//
// The tests parse the sources directly. A test that ran `go list` would get a stale pass from the test cache after a
// change, because the cache does not track the files that a child process reads.
package arch
