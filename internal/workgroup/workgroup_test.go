package workgroup_test

import (
	"errors"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"kith.example/internal/workgroup"
)

func TestGroup_LogsPanicWithoutValue(t *testing.T) {
	var log strings.Builder
	g := workgroup.New(slog.New(slog.NewTextHandler(&log, nil)))
	if err := g.Try(func() error { panic("a secret") }); !errors.Is(err, workgroup.ErrPanicked) {
		t.Errorf("Try returns %v", err)
	}
	g.Go(func() { panic("a secret") })
	g.Stop(t.Context(), 0)
	if got := log.String(); strings.Count(got, "a consumer panicked") != 2 || strings.Contains(got, "secret") {
		t.Errorf("the log has %s", got)
	}
}

func TestGroup_StopWaitsAndRefusesNewWork(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := workgroup.New(slog.New(slog.DiscardHandler))
		began := time.Now()
		var served bool
		var worked, finished time.Duration
		g.Go(func() {
			served = g.WaitReady() || workgroup.Sleep(g.Context(), time.Hour)
			worked = time.Since(began)
			<-g.GraceContext().Done()
			finished = time.Since(began)
		})
		g.Stop(t.Context(), time.Second)
		if served || worked != 0 || finished != time.Second || g.Go(func() {}) {
			t.Errorf("served %v, worked for %v, finished after %v", served, worked, finished)
		}
	})
}
