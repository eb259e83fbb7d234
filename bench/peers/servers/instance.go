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
	// startTimeout bounds the wait for a server that starts. Erlang needs some seconds on a busy machine.
	startTimeout = time.Minute
	// stopTimeout is how long a process may take to end before it is killed.
	stopTimeout = 10 * time.Second
	// askEvery is the pause between two questions whether a server is ready.
	askEvery = 20 * time.Millisecond
	// outputTailBytes is how much of a program's output an error shows.
	outputTailBytes = 600
)

// instance holds the directory and the processes of one peer.
type instance struct {
	Options
	dir       string
	processes []*process
}

// A process runs until its instance stops.
type process struct {
	*exec.Cmd
	log   string
	ended chan struct{}
}

// command returns a command that runs in the instance's folder. It does not outlive this program, and Ctrl-C does not reach it.
func (inst *instance) command(program string, args ...string) *exec.Cmd {
	cmd := exec.Command(program, args...)
	cmd.Dir, cmd.SysProcAttr = inst.dir, &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
	// Kith sets this for itself, and it saves a sixth of its time. Where memory counts, Go's default is the better one.
	if cmd.Env = os.Environ(); !inst.Idle && os.Getenv("GOGC") == "" {
		cmd.Env = append(cmd.Env, "GOGC=200")
	}
	return cmd
}

// launch starts a process. It is ended by the signal that it gets when this program dies.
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
	go func() { // Until the process ends; stop waits for that.
		_ = cmd.Wait() // ProcessState says how.
		close(p.ended)
	}()
	return log.Close()
}

// runCommand runs a command to its end.
func runCommand(cmd *exec.Cmd) error {
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w: %s", filepath.Base(cmd.Path), err, outputTail(out))
	}
	return nil
}

func outputTail(out []byte) []byte {
	return bytes.Join(bytes.Fields(out[max(len(out)-outputTailBytes, 0):]), []byte{' '})
}

// exitError returns an error if a process has ended.
func (inst *instance) exitError() error {
	for _, p := range inst.processes {
		select {
		case <-p.ended:
			out, _ := os.ReadFile(p.log) // The error is useful without it.
			return fmt.Errorf("%s has ended (%v): %s", filepath.Base(p.Path), p.ProcessState, outputTail(out))
		default:
		}
	}
	return nil
}

// stop ends all processes, the last one first, and deletes the folder.
func (inst *instance) stop() error {
	err := inst.exitError()
	for _, p := range slices.Backward(inst.processes) {
		_ = p.Process.Signal(p.SysProcAttr.Pdeathsig)                          // It may have ended already.
		killer := time.AfterFunc(stopTimeout, func() { _ = p.Process.Kill() }) // Likewise.
		<-p.ended
		killer.Stop()
	}
	return errors.Join(err, os.RemoveAll(inst.dir))
}

// write writes a file into the instance's folder.
func (inst *instance) write(name, format string, args ...any) error {
	return os.WriteFile(filepath.Join(inst.dir, name), fmt.Appendf(nil, format, args...), 0o600)
}

// await asks until ready has no error. It gives up if a process ends, which stop then reports.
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

// freePorts returns ports of loopback that nobody uses now. Few servers can choose their own and say which.
func freePorts(n int) (ports []int, err error) {
	for range n {
		ln, failed := net.Listen("tcp", loopback(0))
		if failed != nil {
			return nil, fmt.Errorf("find a free port: %w", failed)
		}
		defer func() { err = errors.Join(err, ln.Close()) }() // Not yet, so that the next one differs.
		ports = append(ports, ln.Addr().(*net.TCPAddr).Port)
	}
	return ports, nil
}

func loopback(port int) string { return fmt.Sprint("127.0.0.1:", port) }

// post calls an API of HTTP.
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
		return fmt.Errorf("%s answers %s: %s", req.URL.Path, resp.Status, outputTail(body))
	}
	return err
}
