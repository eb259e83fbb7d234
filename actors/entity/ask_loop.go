package entity

import (
	"fmt"
	"path"
	"runtime"
	"slices"
	"strings"
)

// Limits on the sequential round trips of one call, if every other entity is on another store. Tests
// enforce them; see sim.NewShardedServer.
const (
	// MaxRoundTrips keeps the network's share of a call to a few milliseconds.
	MaxRoundTrips = 6
	// MaxExtraRoundTrips applies to methods with the extra_round_trips option.
	MaxExtraRoundTrips = 12
)

// An askSite is the call stack of an ask. It holds more frames than any feature uses.
type askSite [64]uintptr

// WithLoopCheck returns a copy of r that calls report when a handler asks in a loop. stack has one line
// per function, innermost first. The check is slow and meant for tests. For queries, it needs WithStores.
func (r *Registry) WithLoopCheck(report func(stack string)) *Registry {
	checked := *r
	checked.reportLoop = report
	return &checked
}

// checkLoop reports a loop if the current branch has just asked, and has asked from the same call stack
// before. Unlike a limit on round trips, this needs only two items to find a loop. It misses a loop that no
// test runs with two items, and does not cover the host or the services.
func (v *View) checkLoop() {
	if v.reg.reportLoop == nil || !v.state().branch.asked {
		return
	}
	var site askSite
	depth := runtime.Callers(1, site[:])
	b := &v.query.branch
	b.asked = false
	if slices.Contains(b.sites, site) {
		v.reg.reportLoop(formatStack(site[:depth]))
		return
	}
	b.sites = append(b.sites, site)
}

// trackAsk records a command's ask for checkLoop. A repeated request does not count, because it reuses the
// first answer.
func (q *queryState) trackAsk(key string) {
	if q.tracked == nil {
		q.tracked = map[string]bool{}
	}
	q.branch.asked = q.branch.asked || !q.tracked[key]
	q.tracked[key] = true
}

// formatStack lists the functions of a stack, except those of this package and those that called into it.
func formatStack(stack []uintptr) string {
	var lines []string
	inside := 0
	frames := runtime.CallersFrames(stack)
	for more := true; more; {
		var f runtime.Frame
		f, more = frames.Next()
		name := path.Base(f.Function)
		if !strings.HasSuffix(path.Dir(f.File), "actors/entity") || strings.HasSuffix(f.File, "_test.go") {
			lines = append(lines, fmt.Sprintf("%s:%d %s", f.File, f.Line, name))
			continue
		}
		inside = len(lines)
		if strings.HasPrefix(name, "entity.(*Registry).") {
			break
		}
	}
	return strings.Join(lines[:inside], "\n")
}
