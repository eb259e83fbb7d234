package main

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"time"
)

// maxLineBytes limits a line from a driver. The state of the endurance scenario is about 1 MB.
const maxLineBytes = 64 << 20

// flushTimeouts extends the timeout for flush, which may need thousands of fsyncs.
const flushTimeouts = 5

// driver controls an SDK's driver process, which starts on the first command after each kill.
type driver struct {
	command string
	trace   trace
	process *exec.Cmd
	stdin   io.Writer
	replies chan reply // Closed when the process exits.

	mu        sync.Mutex     // Guards the fields below.
	sent      map[string]int // How often the scenario has sent each text.
	updates   int            // The number of timeline updates checked.
	violation error          // The first invalid timeline update.
}

// reply is a line from a driver: a result, an error or a timeline update.
type reply struct {
	OK       object
	Error    sdkError
	Timeline chatID
	Messages []message
}

// sdkError is a KithError.
type sdkError object

func (e sdkError) Error() string { return "the SDK returned the error " + encode(e) }

// call runs a command. It also fails if any timeline update so far was invalid.
func (d *driver) call(ctx context.Context, op string, args object) (object, error) {
	if err := d.write(ctx, op, args); err != nil {
		return nil, err
	}
	limit := *timeout
	if op == "flush" {
		limit *= flushTimeouts
	}
	select {
	case <-time.After(limit):
		return nil, fmt.Errorf("the driver did not answer %s within %v", op, limit)
	case r, ok := <-d.replies:
		if _, err := d.checked(); err != nil {
			return nil, err
		}
		if !ok {
			return nil, errors.New("the driver exited or wrote an invalid line")
		}
		if r.Error != nil {
			return nil, r.Error
		}
		return r.OK, nil
	}
}

// write sends a command without waiting for its reply.
func (d *driver) write(ctx context.Context, op string, args object) error {
	if d.process == nil {
		if err := d.start(ctx); err != nil {
			return fmt.Errorf("start the driver: %w", err)
		}
	}
	command := object{"op": op}
	maps.Copy(command, args)
	if op != "state" && op != "stored" && op != "history" { // Polling would fill the trace.
		d.trace.add("command %s %s", op, encode(args))
	}
	_, err := fmt.Fprintln(d.stdin, encode(command))
	return err
}

func (d *driver) start(ctx context.Context) error {
	process := exec.CommandContext(ctx, "sh", "-c", "exec "+d.command)
	process.Stderr = &d.trace
	stdin, err := process.StdinPipe()
	if err != nil {
		return err
	}
	stdout, err := process.StdoutPipe()
	if err != nil {
		return err
	}
	if err := process.Start(); err != nil {
		return err
	}
	d.process = process
	d.stdin = stdin
	d.replies = make(chan reply)
	go d.read(stdout, d.replies)
	return nil
}

// read handles the driver's output until the process exits.
func (d *driver) read(stdout io.Reader, replies chan<- reply) {
	defer close(replies)
	lines := bufio.NewScanner(stdout)
	lines.Buffer(nil, maxLineBytes)
	for lines.Scan() {
		var r reply
		if err := json.Unmarshal(bytes.ReplaceAll(lines.Bytes(), []byte(canary), nil), &r); err != nil {
			d.trace.add("invalid line (%v): %s", err, lines.Bytes()) // Expected if a kill interrupts a write.
			return
		}
		if r.Timeline == 0 {
			replies <- r
			continue
		}
		err := d.check(r.Messages)
		d.mu.Lock()
		d.updates++
		d.violation = cmp.Or(d.violation, err)
		d.mu.Unlock()
	}
}

// signal sends a signal, such as STOP, to the process. Package syscall lacks that signal on Windows.
func (d *driver) signal(ctx context.Context, name string) error {
	if d.process == nil {
		return errors.New("the driver is not running")
	}
	command := fmt.Sprintf("kill -%s %d", name, d.process.Process.Pid)
	d.trace.add("%s", command)
	return exec.CommandContext(ctx, "sh", "-c", command).Run()
}

// kill ends the process with SIGKILL.
func (d *driver) kill() {
	if d.process == nil {
		return
	}
	d.trace.add("kill -9")
	_ = d.process.Process.Kill() // It may have exited.
	for range d.replies {
	}
	_ = d.process.Wait() // It reports the signal.
	d.process = nil
}

// reset forgets the previous scenario.
func (d *driver) reset() {
	d.trace.reset()
	d.mu.Lock()
	defer d.mu.Unlock()
	d.sent = map[string]int{}
	d.updates = 0
	d.violation = nil
}

// countSent allows text to appear once more in a timeline.
func (d *driver) countSent(text string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.sent[text]++
}

func (d *driver) check(list []message) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	return checkTimeline(list, d.sent)
}

// checked returns the number of timeline updates so far, and the first violation among them.
func (d *driver) checked() (int, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.updates, d.violation
}

// driverName returns "go" for sdk/go/conformance-driver, and the whole command for other drivers.
func driverName(command string) string {
	if dir, ok := strings.CutSuffix(command, "/conformance-driver"); ok {
		return filepath.Base(dir)
	}
	return command
}

func (d *driver) name() string { return driverName(d.command) }
