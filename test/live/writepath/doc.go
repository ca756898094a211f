// Package writepath compares what kraftside reports about slow and lost writes with what real producers experience, on three real
// brokers and at each access level. Its tests need the e2e build tag, Linux, root, loop devices and cgroup v1.
package writepath
