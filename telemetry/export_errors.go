package telemetry

import (
	"context"
	"errors"
	"net"
	"net/url"
	"os"
	"regexp"
	"strings"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/kraftside/kraftside/internal/text/humanize"
)

// These are the possible results of a request to an OTLP receiver.
const (
	accepted     = "accepted"
	unavailable  = "unavailable"  // the receiver is unreachable or asked for a retry
	timedOut     = "timeout"      // the deadline was exceeded
	unauthorized = "unauthorized" // the credentials were rejected
	unsupported  = "unsupported"  // the endpoint does not accept this signal
	refused      = "refused"      // permanently rejected; a retry cannot succeed
	failed       = "failed"       // any other error; treated as refused after maxAttempts
)

// advice suggests a fix for results whose error message does not make it obvious.
var advice = map[string]string{
	unauthorized: "check the headers in OTEL_EXPORTER_OTLP_HEADERS",
	unsupported: "the receiver does not accept this signal: disable it with OTEL_LOGS_EXPORTER=none or OTEL_TRACES_EXPORTER=none, " +
		"or send it elsewhere with OTEL_EXPORTER_OTLP_LOGS_ENDPOINT or OTEL_EXPORTER_OTLP_TRACES_ENDPOINT; also check the protocol",
}

var (
	httpStatus   = regexp.MustCompile(`failed to send (?:logs )?to \S+: (\d{3}) `)
	rejectedNone = regexp.MustCompile(`OTLP partial success: .*\(0 [a-z ]+ rejected\)`)
)

// resultOf classifies an exporter error. Only the gRPC errors are typed, so others are matched by their text.
func resultOf(err error) string {
	var network net.Error
	text := ""
	if err != nil {
		text = err.Error()
	}
	switch s, isStatus := status.FromError(err); {
	case err == nil, rejectedNone.MatchString(text): // a partial success that rejected nothing is only a warning
		return accepted
	case strings.Contains(text, "OTLP partial success"), strings.Contains(text, "too large"):
		return refused
	case isStatus:
		return resultOfCode(s.Code())
	case errors.Is(err, context.DeadlineExceeded), errors.Is(err, os.ErrDeadlineExceeded),
		errors.As(err, &network) && network.Timeout():
		return timedOut
	case strings.Contains(text, "exporter export timeout"): // the HTTP exporters cancel a request with this untyped cause
		return timedOut
	case strings.Contains(text, "retry-able"), errors.As(err, &network), errors.As(err, new(*url.Error)):
		return unavailable
	}
	if m := httpStatus.FindStringSubmatch(text); m != nil {
		return resultOfHTTP(m[1])
	}
	return failed
}

func resultOfCode(code codes.Code) string {
	switch code {
	case codes.DeadlineExceeded:
		return timedOut
	case codes.Unavailable, codes.ResourceExhausted, codes.Aborted, codes.Canceled, codes.OutOfRange, codes.DataLoss:
		return unavailable
	case codes.Unauthenticated, codes.PermissionDenied:
		return unauthorized
	case codes.Unimplemented:
		return unsupported
	case codes.InvalidArgument:
		return refused
	}
	return failed
}

func resultOfHTTP(code string) string {
	switch code {
	case "401", "403", "407":
		return unauthorized
	case "404", "405", "415":
		return unsupported
	case "400", "413", "422":
		return refused
	}
	return failed
}

const redacted = "[redacted]"

var userInfo = regexp.MustCompile(`://[^/@\s"]+@`)

// secrets returns the OTLP header values set in the environment, including malformed entries.
func secrets() (out []string) {
	for _, name := range []string{"OTEL_EXPORTER_OTLP_HEADERS", ownVariable(signalTraces, "HEADERS"),
		ownVariable(signalLogs, "HEADERS")} {
		for pair := range strings.SplitSeq(os.Getenv(name), ",") {
			_, value, found := strings.Cut(pair, "=")
			if !found {
				value = pair
			}
			out = append(out, strings.TrimSpace(value))
			if plain, err := url.PathUnescape(value); err == nil {
				out = append(out, strings.TrimSpace(plain))
			}
		}
	}
	return out
}

// maxErrorText limits the length of a logged error, in bytes. An OTLP receiver may respond with an entire web page.
const maxErrorText = 300

// clean makes text from an exporter or receiver safe to log. It redacts secrets, and then truncates and escapes the
// text.
func clean(text string) string {
	for _, s := range secrets() {
		if s != "" {
			text = strings.ReplaceAll(text, s, redacted)
		}
	}
	text = userInfo.ReplaceAllString(text, "://"+redacted+"@")
	if len(text) > maxErrorText {
		text = text[:maxErrorText] + "…"
	}
	return humanize.Escape(text)
}
