package server

import (
	"log/slog"
	"os"

	"kith.example/internal/config"
	"kith.example/internal/monitor"
)

// logLevel is the process-wide minimum log level. A reload can change it.
var logLevel slog.LevelVar

// NewLog returns a logger that writes to standard error with the configured level and format.
func NewLog(c config.Log) *slog.Logger {
	logLevel.Set(c.Level)
	options := &slog.HandlerOptions{Level: &logLevel}
	if c.Format == "json" {
		return slog.New(slog.NewJSONHandler(os.Stderr, options))
	}
	return slog.New(slog.NewTextHandler(os.Stderr, options))
}

// withRecentLog wraps log so that recent lines are also retained for the console.
func withRecentLog(log *slog.Logger) (*slog.Logger, *monitor.Log) {
	kept := &monitor.Log{}
	options := &slog.HandlerOptions{Level: &logLevel, ReplaceAttr: func(_ []string, a slog.Attr) slog.Attr {
		if a.Value.Kind() == slog.KindDuration {
			return slog.String(a.Key, a.Value.String())
		}
		return a
	}}
	return slog.New(slog.NewMultiHandler(log.Handler(), slog.NewJSONHandler(kept, options))), kept
}
