package loadtest

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"syscall"
	"testing"

	"kith.example/gateway/wire"
	"kith.example/loadtest/exit"
	"kith.example/loadtest/slo"
)

func TestEvaluate_SetsExitCodeAndDropsInvalidFigures(t *testing.T) {
	at := func(when int, instead func(frame []byte) [][]byte) *Server {
		s := newFakeServer(codecs["protobuf"])
		s.tamper = func(_ string, n int, frame []byte) [][]byte {
			if n == when {
				return instead(frame)
			}
			return [][]byte{frame}
		}
		return s.listen(t)
	}
	refusing := newFakeServer(codecs["protobuf"])
	gone := at(-1, nil)
	refusing.refuse = true
	gone.Address = "127.0.0.1:1"
	for _, c := range []struct {
		server    *Server
		objective string
		code      exit.Code
		says      string
		figures   bool
	}{
		{at(-1, nil), "lost=0,sent>0", exit.Held, "", true},
		{at(-1, nil), "lost=0,sent=0", exit.Missed, "sent is", true},
		{at(-1, nil), "found=0", exit.Usage, "did not measure", true},
		{at(0, func(f []byte) [][]byte { return [][]byte{f, f} }), "lost=0", exit.Wrong, "duplicated", false},
		{at(0, func([]byte) [][]byte { return [][]byte{wire.AppendClose(nil, 3001, "going away")} }), "", exit.Server, "stopped serving", false},
		{gone, "", exit.Server, "unreachable", false},
		{refusing.listen(t), "", exit.Refused, "not you", false},
	} {
		objective, err := slo.Parse(c.objective)
		if err != nil {
			t.Fatal(err)
		}
		r, err := Direct(t.Context(), c.server, plan(2))
		r, err = Evaluate(t.Context(), r, c.server.Diagnose(t.Context(), err), objective)
		figures := false
		if r != nil {
			_, figures = r.Figures().Find("rate")
			var text strings.Builder
			want := map[bool]string{true: "PASSED: ", false: "FAILED: "}[c.code == exit.Held]
			if r.WriteTable(&text, false) != nil || !strings.HasPrefix(text.String(), want) || strings.Count(text.String(), " target ") != len(objective) {
				t.Errorf("the report is\n%s\nwant %q first, and a line per objective", &text, want)
			}
		}
		if exit.Of(err) != c.code || !strings.Contains(fmt.Sprint(err), c.says) || figures != c.figures {
			t.Errorf("%v (code %d), figures: %v; want %q, %d and %v", err, exit.Of(err), figures, c.says, c.code, c.figures)
		}
	}
}

func TestEvaluate_DoesNotBlameServerForLoadGenerator(t *testing.T) {
	p99 := 100.0
	late := &ScheduleReport{LateP99Ms: 90}
	if _, err := Evaluate(t.Context(), &Report{E2EP99Ms: &p99, Schedule: late}, exit.Errorf(exit.Missed, "slow"), nil); exit.Of(err) != exit.Process {
		t.Errorf("a load that was late: %v (code %d)", err, exit.Of(err))
	}
	if r, err := Evaluate(t.Context(), &Report{}, fmt.Errorf("dial: %w", syscall.EADDRNOTAVAIL), nil); exit.Of(err) != exit.Machine || r != nil {
		t.Errorf("no ports: %v (code %d)", err, exit.Of(err))
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if r, err := Evaluate(ctx, &Report{}, errors.New("any"), nil); exit.Of(err) != exit.Stopped || r != nil {
		t.Errorf("Ctrl-C: %v (code %d)", err, exit.Of(err))
	}
}
