//go:build unix

package jvm

import (
	"fmt"
	"os"
	"regexp"
	"strings"
)

var documentedProperty = regexp.MustCompile(`(?m)^ +((?:appender|logger|log4j)\.\S+): "?(.*?)"?$`)

// DocumentedLogging returns the properties of LogConfig, followed by those with which the manual's page at the given path sends
// log entries to a sidecar. They are for both Log4j 1 and Log4j 2: see WithoutLog4j1.
func DocumentedLogging(path string, port int) (string, error) {
	properties, err := sources.ReadFile("log4j2.properties")
	if err != nil {
		return "", err
	}
	page, err := os.ReadFile(path)
	for _, m := range documentedProperty.FindAllStringSubmatch(string(page), -1) {
		properties = fmt.Appendf(properties, "%s = %s\n", m[1], strings.ReplaceAll(m[2], "9466", fmt.Sprint(port)))
	}
	return string(properties), err
}

var log4j1Property = regexp.MustCompile(`(?m)^log4j\..*\n`)

// WithoutLog4j1 removes the properties of Log4j 1, which Log4j 2 rejects. Log4j 1 ignores unknown properties.
func WithoutLog4j1(properties string) string { return log4j1Property.ReplaceAllString(properties, "") }
