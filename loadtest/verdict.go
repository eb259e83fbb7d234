package loadtest

import (
	"context"
	"errors"
	"syscall"

	"kith.example/loadtest/exit"
	"kith.example/loadtest/simclient"
	"kith.example/loadtest/slo"
)

// Evaluate checks a finished run against objective, and returns the report to show and an error that
// carries the exit code. A valid run keeps its metrics even if it was too slow. After a correctness
// failure, the report keeps only the counts. After any other failure, it is nil.
func Evaluate(ctx context.Context, r *Report, err error, objective slo.Objective) (*Report, error) {
	switch code := exit.Of(err); {
	case err != nil && ctx.Err() != nil:
		return nil, exit.Errorf(exit.Stopped, "the load test was interrupted")
	case errors.Is(err, syscall.EMFILE), errors.Is(err, syscall.ENFILE), errors.Is(err, syscall.EADDRNOTAVAIL):
		return nil, exit.Errorf(exit.Machine, "this machine has too few file descriptors or local ports for this test: %w", err)
	case code == exit.Wrong && errors.Is(err, simclient.ErrRefused):
		return nil, exit.With(exit.Refused, err)
	case r == nil:
		return nil, err
	case code == exit.Wrong:
		r.Fail(err)
		err = exit.With(exit.Wrong, err)
	case code == exit.Held:
		err = r.attributeToLoad(objective.Check(r.Figures()))
	case code == exit.Missed:
		err = r.attributeToLoad(err)
	default:
		return nil, err
	}
	r.Objectives = objective.Outcomes(r.Figures())
	return r, err
}

// attributeToLoad blames a missed objective on the load generator if its lag accounts for more than half
// of the p99 latency. A passing run needs no such check, because lag only increases latency.
func (r *Report) attributeToLoad(err error) error {
	if s := r.Schedule; exit.Of(err) == exit.Missed && s != nil && !s.Kept && r.E2EP99Ms != nil && 2*s.LateP99Ms > *r.E2EP99Ms {
		err = exit.Errorf(exit.Process, "%w; the result is inconclusive because the load generator lagged by %.0f ms", err, s.LateP99Ms)
	}
	if err != nil {
		r.Missed = err.Error()
	}
	if code := exit.Of(err); code == exit.Missed || code == exit.Process {
		r.Bottleneck = r.FindBottleneck()
	}
	return err
}

// ErrStoppedServing indicates that the server is still reachable, but dropped connections or stopped
// acknowledging messages.
var ErrStoppedServing = errors.New("stopped serving requests")

// Diagnose checks whether err was caused by a server failure, and if so wraps it with an explanation and
// the code exit.Server. Call it before stopping the server.
func (s *Server) Diagnose(ctx context.Context, err error) error {
	if exit.Of(err) != exit.Wrong && exit.Of(err) != exit.Server || ctx.Err() != nil || errors.As(err, new(deliveryError)) {
		return err
	}
	broken := errors.Is(err, errRead) || errors.Is(err, syscall.EPIPE) || errors.Is(err, syscall.ECONNRESET) ||
		errors.Is(err, simclient.ErrTryAgain) && !errors.Is(err, simclient.ErrRefused)
	switch {
	case !s.reachable(ctx)[0].isResponsive(ctx):
		return exit.Errorf(exit.Server, "the server at %s is down, unresponsive or unreachable: %w", s.Address, err)
	case broken || exit.Of(err) == exit.Server:
		return exit.Errorf(exit.Server, "the server at %s %w: %w", s.Address, ErrStoppedServing, err)
	}
	return err
}

// isResponsive reports whether the server accepts connections and responds on its internal listener, if it
// has one. Connecting is not enough, because the kernel also accepts connections for a hung process.
func (s *Server) isResponsive(ctx context.Context) bool {
	conn, err := dialTCP(ctx, s.Address)
	if err != nil || conn.Close() != nil {
		return false
	}
	_, err = s.version(ctx)
	return err == nil
}
