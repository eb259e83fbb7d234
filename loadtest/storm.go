package loadtest

import (
	"context"
	"slices"

	"kith.example/loadtest/exit"
	"kith.example/loadtest/result"
	"kith.example/loadtest/simclient"
)

const (
	// stormGroup is the number of disconnected users who share a group with one online sender. With one
	// sender per user, 10,000 users would exceed the usual file descriptor limit.
	stormGroup = 4
	// stormGoalSeconds is the target recovery time for 10,000 users.
	stormGoalSeconds = 10
)

// StormConnections returns how many connections a storm needs.
func StormConnections(p Plan) int { return p.Users + (p.Users+stormGroup-1)/stormGroup + p.Bystanders }

// Storm measures a reconnect storm: it disconnects Plan.Users users at the start of the measurement and
// later reconnects them all at once. Half of the messages go to their groups, even while they are offline.
// The other half is exchanged by pairs of bystanders, and is used to measure latency.
func Storm(ctx context.Context, s *Server, p Plan) (*Report, error) {
	if p.Users < 1 || p.Bystanders < 2 || p.Bystanders%2 != 0 {
		return nil, exit.Errorf(exit.Usage, "--users must be at least 1, and --bystanders must be even and at least 2")
	}
	c, err := newPopulation(s, p, StormConnections(p))
	if err != nil {
		return nil, err
	}
	var writers, bystanders []*simclient.User
	next := p.Users
	for members := range slices.Chunk(span(0, p.Users), stormGroup) {
		group := c.addConversation(append([]int{next}, members...), func(r *simclient.Config) {
			r.Senders = 1
			r.Times = nil
		})
		writers = append(writers, group.Users[0])
		next = next + 1
	}
	for ; next < len(c.hosts); next += 2 {
		bystanders = append(bystanders, c.addConversation(span(next, next+2), nil).Users...)
	}
	c.tasks = []periodicTask{c.sendTask(float64(p.Rate)/2, writers), c.sendTask(float64(p.Rate)/2, bystanders)}
	w := &storm{population: c}
	c.during = w.disconnectAll
	r, err := c.run(ctx)
	if r != nil {
		w.addTo(r)
	}
	return r, err
}

// A storm is a population whose first Plan.Users users get disconnected.
type storm struct {
	*population
	missed int64 // deliveries missed while offline
}

// disconnectAll disconnects the users, waits for Plan.Away, reconnects them, and returns once all have
// recovered.
func (w *storm) disconnectAll(ctx context.Context) error {
	// Disconnect in batches so that the bystanders' reads are not starved.
	for some := range slices.Chunk(w.hosts[:w.plan.Users], maxJoining) {
		if err := w.pool.do(ctx, func() {
			for _, p := range some {
				w.pool.reconnector.leave(p)
			}
			w.away = append(w.away, some...)
		}); err != nil {
			return err
		}
	}
	progress := w.plan.Progress.Unrecorded() // Stay in the measurement phase.
	if err := w.wait(ctx, w.plan.Away, progress.Running("disconnected", w.plan.Away, &w.through)); err != nil {
		return err
	}
	if err := w.pool.do(ctx, func() {
		for _, p := range w.away {
			_, high := p.Conversation().Checker.Span()
			w.missed += int64(high - min(high, p.Seq()))
		}
		w.reconnectAll()
	}); err != nil {
		return err
	}
	shown := progress.Stage("reconnecting", w.plan.Users)
	return w.awaitBack(ctx, func(missing int) { shown(w.plan.Users - missing) })
}

func (w *storm) addTo(r *Report) {
	for i, l := range r.Latencies {
		switch l.Prefix {
		case "", "ack_":
			r.Latencies[i].Row = "bystanders: " + l.Row
		case "back_":
			all := result.Cost("all_back", "time to full recovery", l.Histogram.Millis(100)/1e3, result.Seconds)
			r.More.Row("storm", all.WithGoal(stormGoalSeconds).AsHeadline("time to full recovery"), result.Count("missed", "messages recovered", w.missed))
		}
	}
	r.CPUPerMessage, r.CPUPerDelivery = nil, nil // Logins dominate the CPU time.
}
