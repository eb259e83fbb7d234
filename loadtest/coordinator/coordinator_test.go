package coordinator

import (
	"context"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"kith.example/loadtest/exit"
)

// TestMain runs a worker if the arguments are "worker" and a clock offset.
func TestMain(m *testing.M) {
	if len(os.Args) != 3 || os.Args[1] != "worker" {
		m.Run()
		return
	}
	var off atomic.Int64
	first, _ := time.ParseDuration(os.Args[2]) // The tests pass valid durations.
	off.Store(int64(first))
	now := func() time.Time { return time.Now().Add(time.Duration(off.Load())) }
	err := Serve(context.Background(), os.Stdin, os.Stdout, now, func(ctx context.Context, order string) (string, error) {
		switch order {
		case "die":
			os.Exit(1)
		case "jump":
			off.Store(int64(time.Hour))
		case "wait":
			<-ctx.Done()
		case "fail":
			return "", exit.Errorf(exit.Server, "the server is gone")
		}
		return strings.ToUpper(order), nil
	})
	if err != nil {
		panic(err)
	}
	syscall.Exit(0) // os.Exit waits for a second under the race detector.
}

func workers(clocks ...string) (commands [][]string) {
	for _, off := range clocks {
		commands = append(commands, []string{os.Args[0], "worker", off})
	}
	return commands
}

func two(t *testing.T) *Group {
	group, err := Start(t.Context(), workers("0s", "0s"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(group.Close)
	return group
}

func ask(t *testing.T, group *Group, orders ...string) ([]string, error) {
	return Ask[string, string](t.Context(), group, func(i int) string { return orders[i] })
}

func wantError(t *testing.T, err error, code exit.Code, text string) {
	t.Helper()
	if exit.Of(err) != code || !strings.Contains(err.Error(), text) {
		t.Errorf("the error is %v with code %d, want %q with code %d", err, exit.Of(err), text, code)
	}
}

func TestAsk_EveryWorkerAnswers(t *testing.T) {
	group := two(t)
	if got, err := ask(t, group, "a", "b"); err != nil || !slices.Equal(got, []string{"A", "B"}) {
		t.Errorf("the answers are %q, %v", got, err)
	}
	process := group.workers[0].process
	group.Close()
	if !process.ProcessState.Success() {
		t.Errorf("a worker has ended with %v, want by itself", process.ProcessState)
	}
}

func TestAsk_OneFailureFailsAll(t *testing.T) {
	_, err := ask(t, two(t), "wait", "die")
	wantError(t, err, exit.Process, "load process 2 of 2 exited unexpectedly")
	_, err = ask(t, two(t), "fail", "wait")
	wantError(t, err, exit.Server, "load process 1 of 2: the server is gone")
}

func TestAsk_KillsHungWorker(t *testing.T) {
	group, err := Start(t.Context(), workers("0s"))
	if err != nil {
		t.Fatal(err)
	}
	defer group.Close()
	group.timeout = 50 * time.Millisecond
	if err := group.workers[0].process.Process.Signal(syscall.SIGSTOP); err != nil {
		t.Fatal(err)
	}
	_, err = ask(t, group, "wait")
	wantError(t, err, exit.Process, "has not responded")
}

func TestCompareClocks_DetectsSkew(t *testing.T) {
	for _, off := range []string{"5m", "-5m"} {
		_, err := Start(t.Context(), workers("0s", off))
		wantError(t, err, exit.Process, "the clock of load process 2 of 2 is off by")
	}
	group := two(t)
	if _, err := ask(t, group, "jump", "a"); err != nil {
		t.Fatal(err)
	}
	wantError(t, group.CompareClocks(t.Context()), exit.Process, "the clock of load process 1 of 2 is off by")
}

func TestStart_RejectsNonWorker(t *testing.T) {
	_, err := Start(t.Context(), [][]string{{"echo", `{"protocol":0}`}})
	wantError(t, err, exit.Process, "runs a different version")
	_, err = Start(t.Context(), [][]string{{t.TempDir() + "/missing"}})
	wantError(t, err, exit.Process, "start load process 1 of 1")
}
