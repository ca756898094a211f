package workload

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestFailedCommandIsNotQuoted(t *testing.T) {
	for message, want := range map[string]string{
		`runc create failed: exec: "mysql -phunter2": executable file not found in $PATH`:    "runc create failed: exec: executable file not found in $PATH",
		`exec: "/bin/run PIN=hunter2": stat /bin/run PIN=hunter2: no such file or directory`: "exec: no such file or directory",
		`secret "db" not found`: `secret "db" not found`,
	} {
		assert.Equal(t, want, withoutCommand(message))
	}
}
