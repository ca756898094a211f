// Package mcp tests `kraftside mcp` with the official Python SDK. The test has the build tag e2e, and needs Python with pip.
package mcp
