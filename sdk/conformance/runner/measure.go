package main

import (
	"cmp"
	"errors"
	"fmt"
	"time"
)

const (
	// defaultSlack extends time limits for a loaded machine. A limit of 2 s must stay below stall detection (10 s).
	defaultSlack = 7 * time.Second
	// settleTime is how long a link must be idle before its bytes are counted.
	settleTime = time.Second
	// foregroundLease is how long the server honors Push.SetForeground.
	foregroundLease = time.Minute
	// maxHeartbeatDelay is how long after a ping a heartbeat counts as sent with the pong.
	maxHeartbeatDelay = time.Second
)

// measurement is the starting point for expect_time and expect_bytes.
type measurement struct {
	name    string
	started time.Time
	bytes   int
}

func (r *run) measure(a arguments) {
	total, _ := r.link.traffic()
	r.measured = measurement{a.Name, time.Now(), total}
}

// settle waits until the link has been idle for settleTime, starting now.
func (r *run) settle(arguments) (object, error) {
	time.Sleep(settleTime)
	return nil, eventually(r.ctx, func() error {
		_, idle := r.link.traffic()
		return match("seconds without traffic", idle.Seconds(), object{"at_least": settleTime.Seconds()})
	})
}

func (r *run) expectBytes(a arguments) (object, error) {
	if _, err := r.settle(a); err != nil {
		return nil, err
	}
	total, _ := r.link.traffic()
	used := total - r.measured.bytes
	r.printResult(r.measured.name, fmt.Sprint(used, " bytes"))
	return nil, match(r.measured.name+": bytes", float64(used), a.rest)
}

func (r *run) expectTime(a arguments) (object, error) {
	slack := cmp.Or(time.Duration(a.Slack*float64(time.Second)), defaultSlack)
	return nil, r.checkTime(r.measured.name, time.Since(r.measured.started), a.duration(), slack)
}

func (r *run) checkTime(name string, took, limit, slack time.Duration) error {
	if !*strictTimes {
		limit += slack
	}
	r.printResult(name, fmt.Sprintf("%.2fs", took.Seconds()))
	return match(name+": seconds", took.Seconds(), object{"at_most": limit.Seconds()})
}

// expectHeartbeat checks the first Push.SetForeground that follows a ping.
func (r *run) expectHeartbeat(arguments) (object, error) {
	select {
	case delay := <-r.proxy.heartbeats:
		return nil, errors.Join(
			r.checkTime(r.measured.name, time.Since(r.measured.started), foregroundLease, defaultSlack),
			r.checkTime("from ping to heartbeat", delay, maxHeartbeatDelay, defaultSlack))
	case <-time.After(foregroundLease + defaultSlack):
		return nil, errors.New("the client sent no heartbeat")
	case <-r.ctx.Done():
		return nil, r.ctx.Err()
	}
}

func (r *run) printResult(name, value string) {
	if *verbose {
		fmt.Printf("     %s, %s: %s\n", r.name(), name, value)
	}
}
