package config

// OnMismatch selects what to do with a store that belongs to another cluster or has a newer format.
type OnMismatch string

// These are the values of OnMismatch. They mirror the policies in package store.
const (
	SetAside OnMismatch = "set-aside"
	Fail     OnMismatch = "fail"
)

// Store configures the on-disk state. Its limits are validated by package store, which defines their minimums.
type Store struct {
	Dir        string
	MaxBytes   Bytes
	MinFree    Bytes
	OnMismatch OnMismatch
}

func (s *Store) settings() []setting {
	return []setting{
		{"dir", text(&s.Dir, "DIR"),
			"store directory, which must not be shared with another process; if unset, all state is lost on restart"},
		{"max-bytes", size(&s.MaxBytes),
			"disk usage limit of the store, including unreclaimed space; a compaction can briefly exceed it"},
		{"min-free", size(&s.MinFree),
			"minimum free disk space; below it, the store stops writing and /readyz reports the problem"},
		{"on-mismatch", choice(&s.OnMismatch, SetAside, Fail),
			"what to do if the store belongs to another cluster or has a newer format. set-aside: " +
				"rename it and create a new one. fail: leave it unchanged and refuse to start"},
	}
}

// Log configures logging.
type Log struct {
	Level  string // a slog level: debug, info, warn or error
	Format string // text or json
}

func (l *Log) settings() []setting {
	return []setting{
		{"level", choice(&l.Level, "debug", "info", "warn", "error"), "minimum log level"},
		{"format", choice(&l.Format, "text", "json"), "log output format"},
	}
}
