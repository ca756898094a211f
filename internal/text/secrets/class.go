package secrets

import "regexp"

// exceptionLine matches a line that starts with the name of an exception's class, and captures that name without its package.
var exceptionLine = regexp.MustCompile(`^(?:[a-zA-Z_][\w$]*\.)*([A-Z][\w$]{0,80}(?:Exception|Error))(?:$|:| \[| \()`)

// ExceptionClass returns the class of the exception with which a line starts, without its package, or "" if there is none. Mask misses
// some credentials, so the class is all that an output may show of an application's error unless the user has requested its text.
func ExceptionClass(line string) string {
	if match := exceptionLine.FindStringSubmatch(line); match != nil {
		return match[1]
	}
	return ""
}
