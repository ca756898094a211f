//go:build unix

package scenarios

import (
	"os"
	"path/filepath"
)

// These frameworks have a service whose output was not available while the log reader was written.
const (
	camel      = "camel"
	fastStream = "faststream"
	watermill  = "watermill"
)

// unseenServices lists the frameworks of the client-logs-unseen batch.
var unseenServices = []string{camel, fastStream, watermill}

// unseenProgram installs one of unseenServices. inPython provides the environment and the dumper of a Python program.
func (s *reproduction) unseenProgram(framework string, inPython func(script, packages string) program) program {
	switch framework {
	case camel:
		dir := s.installMaven("services/unseen/camel", "CamelService")
		return program{
			command: []string{"java", "-Xmx192m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-Djava.io.tmpdir=" + s.t.TempDir(),
				"-Dlog4j2.configurationFile=members/services/unseen/camel/log4j2.properties",
				"-cp", dir + string(os.PathListSeparator) + filepath.Join(dir, "*"), "shop.CamelService"},
			dumper: []string{"jstack"},
		}
	case fastStream:
		const requirements = "services/unseen/faststream/requirements.txt"
		packages := s.install("faststream", `python3 -m pip install --target "$DIR" -r `+requirements, requirements)
		p := inPython("", packages)
		p.command = []string{"python3", "-B", "members/services/unseen/faststream/service.py"}
		return p
	}
	const module = "services/unseen/watermill"
	dir := s.install("watermill", `go build -C `+module+` -trimpath -o "$DIR/service" .`,
		module+"/go.sum", module+"/main.go", module+"/setup.go")
	return program{command: []string{filepath.Join(dir, "service")}}
}
