//go:build !detectors

package fault

const detectors = false
