// Package docs checks that links into the documentation resolve, including those built into released binaries and charts.
package docs
