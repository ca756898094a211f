// Package cli only preserves the import path of one type, which the released field demo.Options.Out refers to. The
// command line is in cmd/internal.
package cli

import "github.com/kraftside/kraftside/internal/output/display"

// Output is display.Output, kept under the name that earlier kraftside releases used.
type Output display.Output
