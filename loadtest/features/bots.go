package features

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net/http"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"kith.example/actors/pb"
	"kith.example/gateway/client"
	"kith.example/loadtest"
)

const (
	// MaxBots is the most bots that a group can contain, and that a user can own.
	MaxBots = 20
	// BotLoadUsers is the number of connected users in the bots workload. Each group has two of them.
	BotLoadUsers = 100

	// botLoadInFlight limits the unacknowledged messages.
	botLoadInFlight = 256
	// maxUndelivered limits the updates that senders can be ahead of the bots.
	maxUndelivered = 2000
	// botProfileTime is half of a measurement with the default flags.
	botProfileTime = 5 * time.Second
)

// A botLoad is a running bots workload.
type botLoad struct {
	plan    loadtest.Plan
	server  *loadtest.Server
	http    *http.Client
	users   [BotLoadUsers]*client.Client
	created int // the number of bots so far
}

// Bots measures one bot in p.Chats groups and p.Members bots in one group, each with p.Messages updates at
// p.Rate per second. It then holds p.Connections long polls at once.
func Bots(ctx context.Context, s *loadtest.Server, p loadtest.Plan) (_ *loadtest.Report, err error) {
	l := &botLoad{plan: p, server: s, http: &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: 2 * MaxBots}}}
	defer l.http.CloseIdleConnections()
	for i := range l.users {
		if l.users[i], err = loadtest.Dial(ctx, s, loadtest.UserName(i)); err != nil {
			return nil, err
		}
		defer l.users[i].Close()
	}
	r := &BotsReport{}
	if r.ManyGroups, err = l.compare(ctx, p.Chats, 1, p.Profile); err != nil {
		return nil, err
	}
	if r.ManyBots, err = l.compare(ctx, 1, p.Members, ""); err != nil {
		return nil, err
	}
	if err := l.holdPolls(ctx, r); err != nil {
		return nil, err
	}
	p.Progress.Clear()
	return p.Report(ctx, s, r)
}

// compare sends the same messages to new groups before and after new bots join them.
func (l *botLoad) compare(ctx context.Context, groupCount, botCount int, profile string) (r BotsRound, err error) {
	bots, err := l.createBots(ctx, botCount)
	if err != nil {
		return r, err
	}
	groups, err := l.createGroups(ctx, groupCount)
	if err != nil {
		return r, err
	}
	messages := l.plan.Messages / botCount
	pause := time.Duration(0)
	if l.plan.Rate > 0 {
		pause = time.Second * time.Duration(botCount) / time.Duration(l.plan.Rate)
	}
	without, err := l.measure(ctx, groups, nil, messages, pause)
	if err != nil {
		return r, err
	}
	if err := l.each(ctx, "adding bots", groupCount, func(n int) error { return l.addBots(ctx, n, groups[n], bots) }); err != nil {
		return r, err
	}
	var profiler errgroup.Group
	if profile != "" {
		profiler.Go(func() error { return l.server.Profile(ctx, profile, botProfileTime) })
	}
	with, err := l.measure(ctx, groups, bots, messages, pause)
	r.Updates = messages * botCount
	r.Rate = float64(r.Updates) / with.elapsed.Seconds()
	r.MessageCPU = loadtest.Micros(without.cpu) / float64(messages)
	r.UpdateCPU = loadtest.Micros(with.cpu-without.cpu) / float64(r.Updates)
	return r, errors.Join(err, profiler.Wait())
}

// A cost is the server's CPU time during a measurement, and the measurement's duration.
type cost struct{ cpu, elapsed time.Duration }

// measure warms up with one message per group, which also drains the updates about joining. It then returns
// the cost of exchange.
func (l *botLoad) measure(ctx context.Context, groups []uint64, bots []*loadBot, messages int, pause time.Duration) (cost, error) {
	if err := l.exchange(ctx, groups, bots, len(groups), pause); err != nil {
		return cost{}, err
	}
	before, err := l.server.Usage(ctx)
	if err != nil {
		return cost{}, err
	}
	began := time.Now()
	if err := l.exchange(ctx, groups, bots, messages, pause); err != nil {
		return cost{}, err
	}
	after, err := l.server.Usage(ctx)
	return cost{after.CPU - before.CPU, time.Since(began)}, err
}

// exchange sends messages to the groups in turn, and waits until every bot has received all of them.
func (l *botLoad) exchange(ctx context.Context, groups []uint64, bots []*loadBot, messages int, pause time.Duration) error {
	all, ctx := errgroup.WithContext(ctx)
	var received atomic.Int64
	for _, b := range bots {
		all.Go(func() error { return b.receive(ctx, messages, &received) })
	}
	all.Go(func() error {
		return runStage(ctx, l.plan, "sending", messages, botLoadInFlight, pause, func(n int) error {
			caughtUp := func() bool { return int64(n*len(bots))-received.Load() < maxUndelivered }
			if err := loadtest.Until(ctx, "the bots to catch up", caughtUp); err != nil {
				return err
			}
			return l.send(ctx, n%len(groups), groups[n%len(groups)])
		})
	})
	return all.Wait()
}

func (l *botLoad) each(ctx context.Context, stage string, count int, do func(n int) error) error {
	return runStage(ctx, l.plan, stage, count, MaxBots, 0, do)
}

// owner returns the user who owns the nth group and sends its messages.
func (l *botLoad) owner(n int) *client.Client { return l.users[n%BotLoadUsers] }

func (l *botLoad) createGroups(ctx context.Context, count int) ([]uint64, error) {
	groups := make([]uint64, count)
	return groups, l.each(ctx, "creating groups", count, func(n int) error {
		req := &pb.CreateGroupRequest{RequestId: rand.Text(), Name: "Load", JoinRule: pb.JoinRule_OPEN}
		created := &pb.CreateGroupResponse{}
		if err := l.owner(n).Call(ctx, "Groups.Create", req, created); err != nil {
			return err
		}
		groups[n] = created.ConversationId
		return l.owner(n+1).Call(ctx, "Groups.Join", &pb.JoinRequest{ConversationId: groups[n]}, &pb.JoinResponse{})
	})
}

func (l *botLoad) addBots(ctx context.Context, n int, group uint64, bots []*loadBot) error {
	req := &pb.InviteRequest{RequestId: rand.Text(), ConversationId: group}
	for _, b := range bots {
		req.UserIds = append(req.UserIds, b.userID)
	}
	return l.owner(n).Call(ctx, "Groups.Invite", req, &pb.InviteResponse{})
}

func (l *botLoad) send(ctx context.Context, n int, conversation uint64) error {
	req := &pb.SendRequest{RequestId: rand.Text(), ConversationId: conversation, Content: pb.TextContent("Shall we meet at the harbor at seven?")}
	return l.owner(n).Call(ctx, "Messages.Send", req, &pb.SendResponse{})
}

// holdPolls starts a long poll for each of many bots, measures the server's memory while all of them wait, and
// then sends each bot a message.
func (l *botLoad) holdPolls(ctx context.Context, r *BotsReport) error {
	bots, err := l.createBots(ctx, l.plan.Connections)
	if err != nil {
		return err
	}
	before, _, err := l.server.LiveBytes(ctx)
	if err != nil {
		return err
	}
	all, ctx := errgroup.WithContext(ctx)
	all.Go(func() error {
		if err := l.startPolls(ctx, all, bots, r); err != nil {
			return err
		}
		after, _, err := l.server.LiveBytes(ctx)
		r.BytesPerPoll = (after - before) / float64(len(bots))
		return errors.Join(err, l.each(ctx, "waking the bots", len(bots), func(n int) error {
			opened := &pb.OpenDirectResponse{}
			if err := l.owner(n).Call(ctx, "Directs.Open", &pb.OpenDirectRequest{UserId: bots[n].userID}, opened); err != nil {
				return err
			}
			return l.send(ctx, n, opened.ConversationId)
		}))
	})
	return all.Wait()
}

// pollBatch is how many polls start together. It is below the server's accept backlog for one IP address, and
// below that address's share of http.max_conns.
const pollBatch = 50

// startPolls returns when the server reports that all the bots are waiting.
func (l *botLoad) startPolls(ctx context.Context, polls *errgroup.Group, bots []*loadBot, r *BotsReport) error {
	shown := l.plan.Progress.Stage("starting long polls", len(bots))
	for r.LongPolls < len(bots) {
		target := min(r.LongPolls+pollBatch, len(bots))
		for _, b := range bots[r.LongPolls:target] {
			polls.Go(func() error { return b.receive(ctx, 1, new(atomic.Int64)) })
		}
		if err := loadtest.Until(ctx, fmt.Sprint(target, " waiting long polls"), func() bool {
			waiting, err := l.server.Metric(ctx, "kith_bot_long_polls")
			return err == nil && int(waiting) == target
		}); err != nil {
			return err
		}
		r.LongPolls = target
		shown(target)
	}
	return nil
}
