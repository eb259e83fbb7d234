package monitor

import (
	"encoding/json"
	"slices"
	"sync"
)

// maxLogLines and maxLogBytes bound a Log. A line with a stack has some KB.
const maxLogLines, maxLogBytes = 1000, 1 << 20

// A Log keeps the latest lines that a slog.JSONHandler writes to it.
type Log struct {
	mu    sync.Mutex // guards what is below
	lines []json.RawMessage
	bytes int
}

// Write takes one line.
func (l *Log) Write(line []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.lines, l.bytes = append(l.lines, slices.Clone(line)), l.bytes+len(line)
	for len(l.lines) > maxLogLines || l.bytes > maxLogBytes {
		l.bytes -= len(l.lines[0])
		l.lines[0], l.lines = nil, l.lines[1:]
	}
	return len(line), nil
}

// Lines returns the lines, the oldest first.
func (l *Log) Lines() []json.RawMessage {
	l.mu.Lock()
	defer l.mu.Unlock()
	return append([]json.RawMessage{}, l.lines...)
}
