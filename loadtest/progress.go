package loadtest

import (
	"context"
	"fmt"
	"io"
	"strings"
	"sync/atomic"
	"time"
)

// Progress draws a progress bar on a terminal and reports phase changes to a Recorder. A nil Progress does
// nothing.
type Progress struct {
	Out      io.Writer // nil disables the bar
	Recorder *Recorder // may be nil
	last     time.Time
}

// barWidth is the length of the bar in characters.
const barWidth = 30

func (p *Progress) draw(what string, part float64, detail string) {
	if p.Out == nil {
		return
	}
	part = min(max(part, 0), 1)
	full := int(part * barWidth)
	p.last = time.Now()
	fmt.Fprintf(p.Out, "\r\033[K%-18s [%s%s] %3.0f%%  %s", what, strings.Repeat("=", full), strings.Repeat(" ", barWidth-full), 100*part, detail)
}

// Stage starts a phase of n items, and returns a function that updates the bar.
func (p *Progress) Stage(what string, n int) func(done int) {
	p.recorder().begin(what)
	return func(done int) {
		if p == nil || done < n && time.Since(p.last) < ShowEvery {
			return
		}
		p.draw(what, float64(done)/float64(n), fmt.Sprintf("%d of %d", done, n))
	}
}

// Running starts a phase of duration d, and returns a function that updates the bar. If through is not
// nil, the bar also shows throughput.
func (p *Progress) Running(what string, d time.Duration, through *atomic.Uint64) func() {
	p.recorder().begin(what)
	began := time.Now()
	before := uint64(0)
	if through != nil {
		before = through.Load()
	}
	return func() {
		if p == nil || time.Since(p.last) < ShowEvery/2 {
			return
		}
		passed := time.Since(began)
		detail := ""
		if through != nil {
			detail = fmt.Sprintf("%.0f messages/s", float64(through.Load()-before)/passed.Seconds())
		}
		p.draw(what, passed.Seconds()/d.Seconds(), detail)
	}
}

// Watch makes the plan's Recorder monitor s.
func (p Plan) Watch(ctx context.Context, s *Server) { p.Progress.recorder().Watch(ctx, s, p.Kind) }

// Unrecorded returns a Progress without a Recorder, for auxiliary runs.
func (p *Progress) Unrecorded() *Progress {
	if p == nil {
		return nil
	}
	return &Progress{Out: p.Out}
}

func (p *Progress) recorder() *Recorder {
	if p == nil {
		return nil
	}
	return p.Recorder
}

// Clear erases the line, and ends the phase.
func (p *Progress) Clear() {
	p.recorder().begin("")
	if p != nil && p.Out != nil {
		fmt.Fprint(p.Out, "\r\033[K")
	}
}
