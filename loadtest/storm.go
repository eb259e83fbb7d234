package loadtest

import (
	"context"
	"slices"

	"kith/loadtest/exit"
	"kith/loadtest/result"
	"kith/loadtest/simclient"
)

const (
	// stormGroup is how many of those who are cut off share a group, with one more who stays and writes. With one writer for each,
	// 10,000 would need more descriptors than a process usually has.
	stormGroup = 4
	// stormGoalSeconds is the time in which 10,000 people should be back.
	stormGoalSeconds = 10
)

// StormConnections returns how many connections a storm needs.
func StormConnections(p Plan) int { return p.Users + (p.Users+stormGroup-1)/stormGroup + p.Bystanders }

// Storm cuts people off at once, when the measurement begins, and lets them all come back at once. Half of the messages go to their
// groups, also while they are away. The other half are those of bystanders in pairs, and only these have latencies.
func Storm(ctx context.Context, s *Server, p Plan) (*Report, error) {
	if p.Users < 1 || p.Bystanders < 2 || p.Bystanders%2 != 0 {
		return nil, exit.Errorf(exit.Usage, "a storm needs at least one user, and an even number of bystanders, at least 2")
	}
	c, err := newPopulation(s, p, StormConnections(p))
	if err != nil {
		return nil, err
	}
	var writers, bystanders []*simclient.User
	next := p.Users
	for members := range slices.Chunk(span(0, p.Users), stormGroup) {
		group := c.addConversation(append([]int{next}, members...), func(r *simclient.Config) { r.Senders, r.Times = 1, nil })
		writers, next = append(writers, group.Users[0]), next+1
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

// A storm is a population whose first people are cut off.
type storm struct {
	*population
	missed int64 // deliveries that were owed when they came back
}

// disconnectAll cuts people off, and returns when all are back.
func (w *storm) disconnectAll(ctx context.Context) error {
	// In parts, so that the load reads for the bystanders in between.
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
	progress := w.plan.Progress.Unrecorded() // All of this is the measurement.
	if err := w.wait(ctx, w.plan.Away, progress.Running("cut off", w.plan.Away, &w.through)); err != nil {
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
	shown := progress.Stage("coming back", w.plan.Users)
	return w.awaitBack(ctx, func(missing int) { shown(w.plan.Users - missing) })
}

func (w *storm) addTo(r *Report) {
	for i, l := range r.Latencies {
		switch l.Prefix {
		case "", "ack_":
			r.Latencies[i].Row = "bystanders: " + l.Row
		case "back_":
			all := result.Cost("all_back", "all back and recovered after", l.Histogram.Millis(100)/1e3, result.Seconds)
			r.More.Row("storm", all.WithGoal(stormGoalSeconds).AsHeadline("all back and recovered"), result.Count("missed", "messages that waited for them", w.missed))
		}
	}
	r.CPUPerMessage, r.CPUPerDelivery = nil, nil // Most of it was for logins.
}
