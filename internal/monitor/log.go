package monitor

import (
	"encoding/json"
	"fmt"
	"strings"
	"sync"
)

// maxLogLines and maxLogBytes bound a Log. A line with a stack has some KB.
const maxLogLines, maxLogBytes = 1000, 1 << 20

// A Log keeps the latest lines that a slog.JSONHandler writes to it. One that repeats the line before it is
// only counted, so that one trouble does not push out all others.
type Log struct {
	mu    sync.Mutex // guards what is below
	lines []line
	bytes int
}

// A line is cut after its first field, the time.
type line struct {
	time, rest string
	times      int
}

// Write takes one line.
func (l *Log) Write(text []byte) (int, error) {
	time, rest, _ := strings.Cut(string(text), ",")
	l.mu.Lock()
	defer l.mu.Unlock()
	if last := len(l.lines) - 1; last >= 0 && l.lines[last].rest == rest {
		l.lines[last] = line{time, rest, l.lines[last].times + 1}
		return len(text), nil
	}
	l.lines, l.bytes = append(l.lines, line{time, rest, 1}), l.bytes+len(rest)
	for len(l.lines) > maxLogLines || l.bytes > maxLogBytes {
		l.bytes -= len(l.lines[0].rest)
		l.lines[0], l.lines = line{}, l.lines[1:]
	}
	return len(text), nil
}

// Lines returns the lines, the oldest first, each with the field "times".
func (l *Log) Lines() []json.RawMessage {
	l.mu.Lock()
	defer l.mu.Unlock()
	all := []json.RawMessage{}
	for _, one := range l.lines {
		all = append(all, fmt.Appendf(nil, `%s,"times":%d,%s`, one.time, one.times, one.rest))
	}
	return all
}
