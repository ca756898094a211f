package config

import (
	"fmt"
	"time"
)

// History configures the retention of metadata changes and rebalances.
type History struct {
	MaxAge time.Duration // 0 means that only the count limits apply
}

// minMaxAge is the shortest history retention that can be configured. It exceeds the time that a member may go without
// a heartbeat, because explaining a rebalance needs the history of that period.
const minMaxAge = time.Hour

func (h *History) settings() []setting {
	return []setting{
		{"max-age", duration(&h.MaxAge), "how long to retain metadata changes and rebalances: at least 1h, or 0 for " +
			"no age limit. At most the latest 10,000 of each are retained, and at most 50 rebalances per group"},
	}
}

func (h *History) validate() error {
	if h.MaxAge != 0 && h.MaxAge < minMaxAge {
		return fmt.Errorf("history.max-age: %v is too short to explain rebalances; set at least %v, or 0 for no limit",
			h.MaxAge, minMaxAge)
	}
	return nil
}
