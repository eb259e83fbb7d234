package servers

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"syscall"
	"time"
)

const (
	// startTimeout limits server startup. Erlang takes several seconds on a busy machine.
	startTimeout = time.Minute
	// stopTimeout is how long a process gets to exit before it is killed.
	stopTimeout = 10 * time.Second
	// askEvery is the interval between readiness checks.
	askEvery = 20 * time.Millisecond
	// outputTailBytes limits the program output that is quoted in an error.
	outputTailBytes = 600
)

// instance holds the directory and the processes of one peer.
type instance struct {
	Options
	dir       string
	processes []*process
}

// A process is a child process owned by an instance.
type process struct {
	*exec.Cmd
	log   string
	ended chan struct{}
}

// command returns a command that runs in the instance's directory. It is shielded from Ctrl-C, and killed
// when this program exits.
func (inst *instance) command(program string, args ...string) *exec.Cmd {
	cmd := exec.Command(program, args...)
	cmd.Dir = inst.dir
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
	// Give other Go servers the GOGC value that Kith uses, which saves Kith a sixth of its CPU time. The
	// idle workload measures memory, where Go's default does better.
	cmd.Env = os.Environ()
	if !inst.Idle && os.Getenv("GOGC") == "" {
		cmd.Env = append(cmd.Env, "GOGC=200")
	}
	return cmd
}

// launch starts cmd and redirects its output to a log file. stop terminates it with its Pdeathsig.
func (inst *instance) launch(cmd *exec.Cmd) error {
	log, err := os.Create(filepath.Join(inst.dir, filepath.Base(cmd.Path)+".out"))
	if err != nil {
		return err
	}
	cmd.Stdout, cmd.Stderr = log, log
	if err := cmd.Start(); err != nil {
		return errors.Join(err, log.Close())
	}
	p := &process{cmd, log.Name(), make(chan struct{})}
	inst.processes = append(inst.processes, p)
	go func() { // stop waits for this goroutine.
		_ = cmd.Wait() // ProcessState holds the exit status.
		close(p.ended)
	}()
	return log.Close()
}

// runCommand runs cmd and includes the tail of its output in any error.
func runCommand(cmd *exec.Cmd) error {
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w: %s", filepath.Base(cmd.Path), err, outputTail(out))
	}
	return nil
}

func outputTail(out []byte) []byte {
	return bytes.Join(bytes.Fields(out[max(len(out)-outputTailBytes, 0):]), []byte{' '})
}

// exitError returns an error if any process has exited.
func (inst *instance) exitError() error {
	for _, p := range inst.processes {
		select {
		case <-p.ended:
			out, _ := os.ReadFile(p.log) // The log is optional.
			return fmt.Errorf("%s exited (%v): %s", filepath.Base(p.Path), p.ProcessState, outputTail(out))
		default:
		}
	}
	return nil
}

// stop terminates the processes in reverse start order and deletes the directory.
func (inst *instance) stop() error {
	err := inst.exitError()
	for _, p := range slices.Backward(inst.processes) {
		_ = p.Process.Signal(p.SysProcAttr.Pdeathsig)                          // It may have exited already.
		killer := time.AfterFunc(stopTimeout, func() { _ = p.Process.Kill() }) // It may have exited already.
		<-p.ended
		killer.Stop()
	}
	return errors.Join(err, os.RemoveAll(inst.dir))
}

// write creates a file in the instance's directory.
func (inst *instance) write(name, format string, args ...any) error {
	return os.WriteFile(filepath.Join(inst.dir, name), fmt.Appendf(nil, format, args...), 0o600)
}

// await polls ready until it succeeds, a process exits or startTimeout expires.
func (inst *instance) await(ctx context.Context, ready func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	for {
		err := ready(ctx)
		if err == nil || inst.exitError() != nil || ctx.Err() != nil {
			return err
		}
		time.Sleep(askEvery)
	}
}

func (inst *instance) awaitPort(ctx context.Context, address string) error {
	return inst.await(ctx, func(ctx context.Context) error {
		conn, err := (&net.Dialer{}).DialContext(ctx, "tcp", address)
		if err != nil {
			return err
		}
		return conn.Close()
	})
}

// freePorts returns n unused loopback ports. Most of the servers cannot pick and report a port themselves.
func freePorts(n int) (ports []int, err error) {
	for range n {
		ln, failed := net.Listen("tcp", loopback(0))
		if failed != nil {
			return nil, fmt.Errorf("find a free port: %w", failed)
		}
		defer func() { err = errors.Join(err, ln.Close()) }() // Deferred so that the ports are distinct.
		ports = append(ports, ln.Addr().(*net.TCPAddr).Port)
	}
	return ports, nil
}

func loopback(port int) string { return fmt.Sprint("127.0.0.1:", port) }

// post sends request as JSON and expects status 200.
func post(ctx context.Context, url string, request any) (err error) {
	body, err := json.Marshal(request)
	if err != nil {
		return err
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, url, bytes.NewReader(body))
	if err != nil {
		return err
	}
	req.Header.Set("Content-Type", "application/json")
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, resp.Body.Close()) }()
	if body, err = io.ReadAll(io.LimitReader(resp.Body, outputTailBytes)); resp.StatusCode != http.StatusOK {
		return fmt.Errorf("%s returned %s: %s", req.URL.Path, resp.Status, outputTail(body))
	}
	return err
}
