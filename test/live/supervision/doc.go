// Package supervision tests `kraftside run --follow-config` as real processes on Linux, without a container.
package supervision
