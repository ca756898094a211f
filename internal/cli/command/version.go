package command

import (
	"runtime"
	"runtime/debug"

	"github.com/spf13/cobra"

	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/cli/runner"
	"github.com/kraftside/kraftside/internal/text/display"
)

// version is the build information that the go command embedded in the binary.
type version struct {
	Version  string `json:"version"`
	Revision string `json:"revision,omitempty"`
	Time     string `json:"time,omitempty"` // commit time
	Modified bool   `json:"modified"`       // the working tree had uncommitted changes
	Go       string `json:"go"`
	Platform string `json:"platform"`
}

func programVersion() string { return runner.Version() }

func versionOf(info *debug.BuildInfo) version {
	v := version{Version: runner.VersionOf(info), Go: info.GoVersion, Platform: runtime.GOOS + "/" + runtime.GOARCH}
	for _, s := range info.Settings {
		switch s.Key {
		case "vcs.revision":
			v.Revision = s.Value
		case "vcs.time":
			v.Time = s.Value
		case "vcs.modified":
			v.Modified = s.Value == "true"
		}
	}
	return v
}

func (v *version) text(t *display.Text) {
	t.Printf("kraftside %s", v.Version)
	if v.Revision != "" {
		t.Printf(", revision %s (%s)", v.Revision, v.Time)
	}
	if v.Modified {
		t.Printf(", modified")
	}
	t.Printf("\nbuilt with %s for %s\n", v.Go, v.Platform)
}

func versionCommand(out *display.Output) *cobra.Command {
	return &cobra.Command{
		Use:   "version",
		Short: "Print the version of kraftside",
		Args:  takes(0, 0, "expected no arguments"),
		RunE:  func(*cobra.Command, []string) error { return printVersion(out) },
	}
}

func printVersion(out *display.Output) error {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return cli.Errorf(cli.Failed,
			"version: no version information is available, because the binary was built without module support")
	}
	v := versionOf(info)
	return out.Print(&v, v.text)
}
