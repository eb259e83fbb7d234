// Package coordinator runs one load across several worker processes. It sends requests to all
// workers at once, and detects crashes, hangs and clock skew.
//
// The protocol is JSON lines over standard input and output. No port is opened, a remote worker is
// just an ssh command, and workers exit with their leader.
package coordinator

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"sync"
	"syscall"
	"time"

	"kith.example/loadtest/exit"
)

const (
	// protocol is the version of the worker protocol. Increment it when requests or responses change.
	protocol = 2
	// maxLineBytes limits one request or response. The largest contains 19,000 tokens of a few hundred
	// bytes each.
	maxLineBytes      = 64 << 20
	heartbeatInterval = time.Second
	// defaultTimeout is the longest allowed gap between heartbeats. It is generous because a test may
	// saturate the machine.
	defaultTimeout = 30 * time.Second
	// MaxSkew is the maximum clock skew between the leader and a worker. Workers start by their own
	// clocks, so 100 ms shifts a 10-second measurement by 1%.
	MaxSkew = 100 * time.Millisecond
	// endTimeout is how long a worker gets to exit before it is killed.
	endTimeout = 5 * time.Second
)

// workerMessage is one line of a worker's output.
type workerMessage struct {
	Protocol  int             `json:"protocol"`
	Heartbeat bool            `json:"heartbeat,omitempty"` // not a response
	Now       time.Time       `json:"now"`
	Answer    json.RawMessage `json:"answer,omitempty"`
	Code      exit.Code       `json:"code,omitempty"`
	Error     string          `json:"error,omitempty"`
}

// Group is a set of running workers. Close stops them.
type Group struct {
	workers []*worker
	timeout time.Duration
}

type worker struct {
	name    string
	process *exec.Cmd
	input   io.WriteCloser
	lines   chan workerMessage // closed when its output ends
	broken  error              // why the output ended; set before lines is closed
}

// Start starts one worker per command and checks for clock skew.
func Start(ctx context.Context, commands [][]string) (*Group, error) {
	t := &Group{timeout: defaultTimeout}
	for i, command := range commands {
		w, err := start(fmt.Sprintf("load process %d of %d", i+1, len(commands)), command)
		if err != nil {
			t.Close()
			return nil, exit.Errorf(exit.Process, "start %s: %w", w.name, err)
		}
		t.workers = append(t.workers, w)
	}
	// Check twice: the first round trip includes startup time, which could mask a slow clock.
	for range 2 {
		if err := t.CompareClocks(ctx); err != nil {
			t.Close()
			return nil, err
		}
	}
	return t, nil
}

func start(name string, command []string) (w *worker, err error) {
	w = &worker{name: name, process: exec.Command(command[0], command[1:]...), lines: make(chan workerMessage)}
	w.process.Stderr = os.Stderr
	w.process.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} // Shield the worker from Ctrl-C; Close stops it.
	if w.input, err = w.process.StdinPipe(); err != nil {
		return w, err
	}
	out, err := w.process.StdoutPipe()
	if err != nil {
		return w, err
	}
	if err := w.process.Start(); err != nil {
		return w, err
	}
	go w.read(out) // Runs until EOF; Close waits for it.
	return w, nil
}

func (w *worker) read(out io.Reader) {
	defer close(w.lines)
	for lines := scan(out); lines.Scan(); {
		var l workerMessage
		if json.Unmarshal(lines.Bytes(), &l) != nil || l.Protocol != protocol {
			w.broken = fmt.Errorf("runs a different version of Kith: unexpected output %.80q", lines.Bytes())
			return
		}
		w.lines <- l
	}
	w.broken = errors.New("exited unexpectedly")
}

func scan(from io.Reader) *bufio.Scanner {
	lines := bufio.NewScanner(from)
	lines.Buffer(nil, maxLineBytes)
	return lines
}

// Size returns the number of workers.
func (g *Group) Size() int { return len(g.workers) }

// CompareClocks returns an error if a worker's clock skew exceeds MaxSkew, after allowing for the
// round-trip time.
func (g *Group) CompareClocks(ctx context.Context) error {
	return g.each(ctx, func(ctx context.Context, _ int, w *worker) error {
		asked := time.Now()
		l, err := w.ask(ctx, nil, g.timeout)
		if err != nil {
			return err
		}
		if off := max(asked.Sub(l.Now), time.Until(l.Now)); off > MaxSkew {
			return exit.Errorf(exit.Process, "the clock of %s is off by at least %v; clocks must agree within %v",
				w.name, off.Round(time.Millisecond), MaxSkew)
		}
		return nil
	})
}

// Ask sends each worker the non-nil request that question returns for it, and collects the responses.
// After an error, only Close may be called.
func Ask[Q, A any](ctx context.Context, t *Group, question func(worker int) Q) ([]A, error) {
	answers := make([]A, len(t.workers))
	return answers, t.each(ctx, func(ctx context.Context, i int, w *worker) error {
		l, err := w.ask(ctx, question(i), t.timeout)
		if err == nil && json.Unmarshal(l.Answer, &answers[i]) != nil {
			return exit.Errorf(exit.Process, "invalid response from %s", w.name)
		}
		return err
	})
}

// each runs do for all workers concurrently. The first error cancels the other calls.
func (g *Group) each(ctx context.Context, do func(context.Context, int, *worker) error) error {
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	var all sync.WaitGroup
	for i, w := range g.workers {
		all.Go(func() {
			if err := do(ctx, i, w); err != nil {
				fail(err)
			}
		})
	}
	all.Wait()
	return context.Cause(ctx)
}

func (w *worker) ask(ctx context.Context, question any, timeout time.Duration) (workerMessage, error) {
	// The write can block until Close. If it fails, the loop below reports an exit or a timeout.
	go func() { _ = json.NewEncoder(w.input).Encode(question) }()
	for {
		select {
		case <-ctx.Done():
			return workerMessage{}, context.Cause(ctx)
		case <-time.After(timeout):
			return workerMessage{}, exit.Errorf(exit.Process, "%s has not responded for %v", w.name, timeout)
		case l, alive := <-w.lines:
			switch {
			case !alive:
				return l, exit.Errorf(exit.Process, "%s %w", w.name, w.broken)
			case l.Error != "":
				return l, exit.Errorf(max(l.Code, exit.Wrong), "%s: %s", w.name, l.Error)
			case !l.Heartbeat:
				return l, nil
			}
		}
	}
}

// Close stops the workers and waits for them. Exit statuses are ignored, because workers report errors in
// their responses.
func (g *Group) Close() {
	var all sync.WaitGroup
	for _, w := range g.workers {
		all.Go(func() {
			killer := time.AfterFunc(min(endTimeout, g.timeout), func() {
				_ = syscall.Kill(-w.process.Process.Pid, syscall.SIGKILL) // Kill the process group, if it still exists.
			})
			defer killer.Stop()
			_ = w.input.Close() // Shutdown errors are irrelevant.
			for range w.lines {
			}
			_ = w.process.Wait() // Shutdown errors are irrelevant.
		})
	}
	all.Wait()
	g.workers = nil
}
