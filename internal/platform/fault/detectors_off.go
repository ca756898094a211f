//go:build !detectors

package fault

// Detectors is set by the build tag of that name, with which tests enable costly checks.
const Detectors = false
