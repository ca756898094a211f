// Package ci tests the scripts in .ci that decide which tests run.
package ci
