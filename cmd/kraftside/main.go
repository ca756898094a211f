// Command kraftside is the command line. It queries instances, clusters and log files, and `kraftside run` starts an instance.
package main

import "github.com/kraftside/kraftside/internal/cli/command"

func main() { command.Main() }
