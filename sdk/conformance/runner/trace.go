package main

import (
	"fmt"
	"strings"
	"sync"
	"time"
)

// A trace keeps this many lines, without and with -v.
const traceLines, verboseTraceLines = 20, 300

// trace keeps the latest commands, traffic and log lines, for failure messages.
type trace struct {
	mu    sync.Mutex
	lines []string
}

// Write adds the stderr of a process.
func (t *trace) Write(text []byte) (int, error) {
	for line := range strings.Lines(string(text)) {
		t.add("stderr %s", strings.TrimRight(line, "\n"))
	}
	return len(text), nil
}

func (t *trace) String() string {
	t.mu.Lock()
	defer t.mu.Unlock()
	return strings.Join(t.lines, "\n")
}

func (t *trace) add(format string, args ...any) {
	limit := traceLines
	if *verbose {
		limit = verboseTraceLines
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.lines = append(t.lines, fmt.Sprintf("  %s %.200s", time.Now().Format("04:05.000"), fmt.Sprintf(format, args...)))
	t.lines = t.lines[max(0, len(t.lines)-limit):]
}

func (t *trace) reset() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.lines = nil
}
