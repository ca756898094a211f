// Recordgen generates the Go codecs for Kafka's record types from the field tables in schemas, which saves maintaining
// some 60 types in 80 versions by hand. It is run by go generate. Its only input is the embedded tables, and a test
// compares its output with the committed files.
//
// The tables are the union of Kafka 4.0 to 4.4: the fields of 4.4, plus group record type 9 and the versions of type 0
// that only 4.0 has. Schemas in test/harness/jvm extracted them from Kafka's classes. To add a Kafka release, compare its Schemas
// output with the tables, add what is new, generate its vectors with Records, and run the tests in vectors.
package main

//go:generate go run . ../../..

import (
	"fmt"
	"os"
	"path/filepath"
)

// suffix is the file name suffix of every generated file.
const suffix = "_gen.go"

func main() {
	if len(os.Args) != 2 {
		fmt.Fprintln(os.Stderr, "usage: recordgen ROOT, the directory of go.mod")
		os.Exit(2)
	}
	if err := run(os.Args[1]); err != nil {
		fmt.Fprintln(os.Stderr, "recordgen:", err)
		os.Exit(1)
	}
}

// run replaces the generated files under root.
func run(root string) error {
	files, err := generate()
	if err != nil {
		return err
	}
	for _, t := range targets {
		old, err := filepath.Glob(filepath.Join(root, filepath.FromSlash(t.dir), "*"+suffix))
		if err != nil {
			return err
		}
		// Delete the old files, so that none remains for a record that Kafka has removed.
		for _, path := range old {
			if err := os.Remove(path); err != nil {
				return err
			}
		}
	}
	for name, source := range files {
		path := filepath.Join(root, filepath.FromSlash(name))
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			return err
		}
		if err := os.WriteFile(path, source, 0o644); err != nil {
			return err
		}
	}
	return nil
}
