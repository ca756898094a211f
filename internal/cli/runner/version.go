package runner

import (
	"runtime/debug"
	"strings"

	"github.com/kraftside/kraftside/charts"
)

// Version returns the binary's version, as described for VersionOf.
func Version() string {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		info = new(debug.BuildInfo)
	}
	return VersionOf(info)
}

// VersionOf returns the release number, such as v0.4.0. A build from a commit without the release's tag appends the
// commit, as in v0.4.0+5a7c4a9, so that sidecars that run different code report different versions.
func VersionOf(info *debug.BuildInfo) string {
	version := "v" + releaseNumber()
	for _, s := range info.Settings {
		if s.Key == "vcs.revision" && info.Main.Version != version {
			return version + "+" + s.Value[:min(len(s.Value), 7)]
		}
	}
	return version
}

// releaseNumber returns the number in Chart.yaml. It is kept there because Helm cannot read it from anywhere else.
func releaseNumber() string {
	_, rest, _ := strings.Cut(charts.Metadata, `&release "`)
	number, _, _ := strings.Cut(rest, `"`)
	return number
}
