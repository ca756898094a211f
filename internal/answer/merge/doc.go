// Package merge combines the responses of several instances into one, and defines the order and the length of their lists. Both a
// sidecar that queries its peers and the command line use it.
package merge
