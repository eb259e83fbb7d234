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

	"kith/loadtest/exit"
)

const (
	// protocol changes whenever the questions or answers of a load do.
	protocol = 1
	// maxLineBytes bounds a question or an answer. The largest has 19,000 tokens of some hundred bytes.
	maxLineBytes = 64 << 20
	// heartbeatInterval is how often a worker says that it is alive.
	heartbeatInterval = time.Second
	// defaultTimeout is how long a worker may be silent. It is long, because a load may starve its machine.
	defaultTimeout = 30 * time.Second
	// MaxSkew is by how much the clocks may differ. The workers begin at a time of their own clock, so with 100 ms the
	// ends of a measurement of 10 s are uncertain by 1 %.
	MaxSkew = 100 * time.Millisecond
	// endTimeout is how long a worker may take to end before it is killed.
	endTimeout = 5 * time.Second
)

// workerMessage is one line of a worker's output.
type workerMessage struct {
	Protocol  int             `json:"protocol"`
	Heartbeat bool            `json:"heartbeat,omitempty"` // it answers nothing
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
	broken  error              // why; set before lines is closed
}

// Start starts a worker with each command, and compares their clocks with this one.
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
	// The first answers take as long as the start, which would hide a clock that is behind.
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
	w.process.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} // Ctrl-C must not reach it directly; Close ends it.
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
	go w.read(out) // It ends with the output; Close waits for that.
	return w, nil
}

func (w *worker) read(out io.Reader) {
	defer close(w.lines)
	for lines := scan(out); lines.Scan(); {
		var l workerMessage
		if json.Unmarshal(lines.Bytes(), &l) != nil || l.Protocol != protocol {
			w.broken = fmt.Errorf("is not of this version of Kith: it says %.80q", lines.Bytes())
			return
		}
		w.lines <- l
	}
	w.broken = errors.New("has died")
}

func scan(from io.Reader) *bufio.Scanner {
	lines := bufio.NewScanner(from)
	lines.Buffer(nil, maxLineBytes)
	return lines
}

// Size returns the number of workers.
func (g *Group) Size() int { return len(g.workers) }

// CompareClocks returns an error if a worker's clock is certain to differ from this one by more than MaxSkew. A slow answer is no such proof.
func (g *Group) CompareClocks(ctx context.Context) error {
	return g.each(ctx, func(ctx context.Context, _ int, w *worker) error {
		asked := time.Now()
		l, err := w.ask(ctx, nil, g.timeout)
		if err != nil {
			return err
		}
		if off := max(asked.Sub(l.Now), time.Until(l.Now)); off > MaxSkew {
			return exit.Errorf(exit.Process, "the clock of %s differs from this one by at least %v, so there is no result: they must agree within %v",
				w.name, off.Round(time.Millisecond), MaxSkew)
		}
		return nil
	})
}

// Ask asks each worker a question, which must not be nil, and returns all answers. After an error only Close may be called.
func Ask[Q, A any](ctx context.Context, t *Group, question func(worker int) Q) ([]A, error) {
	answers := make([]A, len(t.workers))
	return answers, t.each(ctx, func(ctx context.Context, i int, w *worker) error {
		l, err := w.ask(ctx, question(i), t.timeout)
		if err == nil && json.Unmarshal(l.Answer, &answers[i]) != nil {
			return exit.Errorf(exit.Process, "the answer of %s cannot be read", w.name)
		}
		return err
	})
}

// each does something with all workers at once. The first error ends it.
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
	// It ends when the worker has read, or with Close. If it fails, the worker has died or is silent.
	go func() { _ = json.NewEncoder(w.input).Encode(question) }()
	for {
		select {
		case <-ctx.Done():
			return workerMessage{}, context.Cause(ctx)
		case <-time.After(timeout):
			return workerMessage{}, exit.Errorf(exit.Process, "%s has said nothing for %v, so there is no result", w.name, timeout)
		case l, alive := <-w.lines:
			switch {
			case !alive:
				return l, exit.Errorf(exit.Process, "%s %w, so there is no result", w.name, w.broken)
			case l.Error != "":
				return l, exit.Errorf(max(l.Code, exit.Wrong), "%s: %s", w.name, l.Error)
			case !l.Heartbeat:
				return l, nil
			}
		}
	}
}

// Close ends the workers and waits for them. How they end no longer matters: all that they have found is in their answers.
func (g *Group) Close() {
	var all sync.WaitGroup
	for _, w := range g.workers {
		all.Go(func() {
			killer := time.AfterFunc(min(endTimeout, g.timeout), func() {
				_ = syscall.Kill(-w.process.Process.Pid, syscall.SIGKILL) // With all that it has started. They may have ended.
			})
			defer killer.Stop()
			_ = w.input.Close() // See above.
			for range w.lines {
			}
			_ = w.process.Wait() // See above.
		})
	}
	all.Wait()
	g.workers = nil
}
