//go:build unix

package scenarios

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// flink starts the process of a Flink job. members/README.md describes its commands.
func (s *reproduction) flink() *member { return s.javaApplication(s.installFlink(), "FlinkJob") }

// spring starts the process of a Spring Boot application. members/README.md describes its commands.
func (s *reproduction) spring() *member { return s.javaApplication(s.installSpring(), "SpringService") }

// quix starts the process of a Quix Streams application. members/README.md describes its commands.
func (s *reproduction) quix() *member {
	cmd := exec.Command("python3", "members/quix/counter.py", strings.Join(s.Bootstrap(), ","), s.group)
	cmd.Env = append(os.Environ(), "PYTHONPATH="+s.installQuix())
	return s.startCommand(cmd, "quix")
}

// parallelConsumer starts the process of a Parallel Consumer. members/README.md describes its commands.
func (s *reproduction) parallelConsumer() *member {
	return s.javaApplication(s.installParallelConsumer(), "ParallelService")
}

func (s *reproduction) installParallelConsumer() string {
	return s.installMaven("parallel", "ParallelService")
}

func (s *reproduction) installFlink() string { return s.installMaven("flink", "FlinkJob") }

func (s *reproduction) installSpring() string { return s.installMaven("spring", "SpringService") }

func (s *reproduction) installQuix() string {
	return s.install("quix", `python3 -m pip install --target "$DIR" -r quix/requirements.txt`, "quix/requirements.txt")
}

// installMaven returns a directory with the compiled classes of a project in the members directory, and the project's jars.
func (s *reproduction) installMaven(project string, classes ...string) string {
	pom, sources := project+"/pom.xml", make([]string, len(classes))
	for i, class := range classes {
		sources[i] = project + "/" + class + ".java"
	}
	return s.install(filepath.Base(project), `mvn -q -B -f `+pom+` dependency:copy-dependencies -DincludeScope=runtime -DoutputDirectory="$DIR" &&
		javac -proc:none -nowarn -cp "$DIR/*" -d "$DIR" `+strings.Join(sources, " "), append([]string{pom}, sources...)...)
}

func (s *reproduction) javaApplication(dir, class string) *member {
	return s.startCommand(exec.Command("java", "-Xmx384m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1",
		"--add-opens=java.base/java.util=ALL-UNNAMED", "-Djava.io.tmpdir="+s.t.TempDir(),
		"-cp", dir+string(os.PathListSeparator)+filepath.Join(dir, "*"), class, strings.Join(s.Bootstrap(), ","), s.group), class)
}
