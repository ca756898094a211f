package serverlog

import (
	"io"

	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/internal/logs/brokerlog"
	"github.com/kraftside/kraftside/internal/logs/textlog"
)

// ReadStatus returns what a log says about its broker's last run, even if it can be read only in part. Times without a zone are read as UTC.
func ReadStatus(r io.Reader) (readings.Log, error) {
	var status brokerlog.Status
	lines := brokerlog.Lines{Parser: &brokerlog.Parser{Emit: func(*brokerlog.Event) {}, Notify: status.Add}}
	text, err := textlog.Decode(r)
	if err == nil {
		_, err = io.Copy(&lines, text)
	}
	lines.Flush()
	return status.Reading(), err
}
