package monitor

import (
	"encoding/json"
	"fmt"
	"strings"
	"sync"
)

// maxLogLines and maxLogBytes limit the size of a Log. A line with a stack trace can be several KB.
const maxLogLines, maxLogBytes = 1000, 1 << 20

// A Log retains the most recent lines from a slog.JSONHandler. Consecutive duplicates are collapsed into a
// count, so that a recurring error does not evict everything else.
type Log struct {
	mu    sync.Mutex // guards the fields below
	lines []line
	bytes int
}

// A line is a log record, split after its timestamp so that duplicates can be detected.
type line struct {
	time, rest string
	times      int
}

// Write appends text, which must be exactly one JSON log record.
func (l *Log) Write(text []byte) (int, error) {
	time, rest, _ := strings.Cut(string(text), ",")
	l.mu.Lock()
	defer l.mu.Unlock()
	if last := len(l.lines) - 1; last >= 0 && l.lines[last].rest == rest {
		l.lines[last] = line{time, rest, l.lines[last].times + 1}
		return len(text), nil
	}
	l.lines = append(l.lines, line{time, rest, 1})
	l.bytes = l.bytes + len(rest)
	for len(l.lines) > maxLogLines || l.bytes > maxLogBytes {
		l.bytes -= len(l.lines[0].rest)
		l.lines[0] = line{}
		l.lines = l.lines[1:]
	}
	return len(text), nil
}

// Lines returns the records, oldest first, each with its repeat count in a "times" field.
func (l *Log) Lines() []json.RawMessage {
	l.mu.Lock()
	defer l.mu.Unlock()
	all := []json.RawMessage{}
	for _, one := range l.lines {
		all = append(all, fmt.Appendf(nil, `%s,"times":%d,%s`, one.time, one.times, one.rest))
	}
	return all
}
