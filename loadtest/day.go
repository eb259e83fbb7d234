package loadtest

import (
	"context"
	"math/rand/v2"
	"slices"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/loadtest/exit"
	"kith/loadtest/simclient"
)

const (
	// family and club are the members of the small and the middling groups of a day.
	family, club = 5, 25
	// friends is the number of direct conversations of each person in a day.
	friends = 4
	// historyPage is how many messages somebody loads who scrolls up.
	historyPage = 20
	// maxDraws bounds the search for somebody who is here. At least half of all people are, unless the server is far behind.
	maxDraws = 64
)

// dayShares are the parts of a day's messages that go to direct conversations, families, clubs and the largest groups.
var dayShares = [...]float64{0.6, 0.25, 0.12, 0.03}

// dayTexts are the lengths of texts, as parts of the plan's size. Conversations get them in turn.
var dayTexts = [...]float64{0.5, 1, 0.5, 2}

// activity is a population whose users act at random. The random sequence is the same in every run.
type activity struct {
	*population
	rng *rand.Rand
}

// Churn measures pairs who write to each other while people come and go.
func Churn(ctx context.Context, s *Server, p Plan) (*Report, error) {
	l, err := newActivity(s, p)
	if err != nil {
		return nil, err
	}
	for n := 0; n < p.Users; n += 2 {
		l.addConversation(span(n, n+2), nil)
	}
	l.tasks = []periodicTask{l.messageTask(float64(p.Rate), l.hosts), l.churnTask()}
	return l.run(ctx)
}

// Day measures a town. Everybody has some direct conversations and three groups of different sizes. People write, read, type, scroll
// up, and come and go.
func Day(ctx context.Context, s *Server, p Plan) (*Report, error) {
	if p.Members <= 2 || p.Members > min(p.Users, WatchedAbove) || p.Users <= friends {
		return nil, exit.Errorf(exit.Usage, "a town needs more than %d users, and its largest groups from 3 to %d members, but not more than there are users", friends, WatchedAbove)
	}
	l, err := newActivity(s, p)
	if err != nil {
		return nil, err
	}
	var memberships [len(dayShares)][]*simclient.User
	add := func(kind int, members []int) {
		memberships[kind] = append(memberships[kind], l.addConversation(members, textOf(dayTexts[len(l.all)%len(dayTexts)])).Users...)
	}
	for _, pair := range ring(p.Users, friends) {
		add(0, pair)
	}
	for i, size := range []int{family, club, p.Members} {
		for members := range slices.Chunk(l.rng.Perm(p.Users), size) {
			if len(members) > 2 { // Two who are left over may have their direct conversation already.
				add(1+i, members)
			}
		}
	}
	for kind, share := range dayShares {
		l.tasks = append(l.tasks, l.messageTask(share*float64(p.Rate), memberships[kind]))
	}
	l.tasks = append(append(l.tasks, l.browsingTasks()...), l.churnTask())
	return l.run(ctx)
}

// ring returns the pairs in which each of some people has an even number of others. There must be more people than that.
func ring(people, each int) (pairs [][]int) {
	for n := range people {
		for step := 1; step <= each/2; step++ {
			pairs = append(pairs, []int{n, (n + step) % people})
		}
	}
	return pairs
}

func newActivity(s *Server, p Plan) (*activity, error) {
	switch away := float64(p.Churn) * p.Away.Seconds(); {
	case p.Users < 2 || p.Users%2 != 0:
		return nil, exit.Errorf(exit.Usage, "%d users cannot form pairs: the number must be even and at least 2", p.Users)
	case away > float64(p.Users)/2:
		return nil, exit.Errorf(exit.Usage, "if %d people a second leave for %v, %.0f are away, which is more than half of the %d users", p.Churn, p.Away, away, p.Users)
	}
	c, err := newPopulation(s, p, p.Users)
	if err != nil {
		return nil, err
	}
	return &activity{c, rand.New(rand.NewPCG(1, 1))}, nil
}

// pickUser returns one of some people who is here and fits, if it finds one, and else any.
func (a *activity) pickUser(from []*simclient.User, fits func(*simclient.User) bool) (p *simclient.User, found bool) {
	for range maxDraws {
		if p = from[a.rng.IntN(len(from))]; a.pool.reconnector.isOnline(p.Host()) && (fits == nil || fits(p)) {
			return p, true
		}
	}
	return p, false
}

// messageTask returns the periodic task of the messages of some people. If nobody is here, a message waits for its sender.
func (a *activity) messageTask(rate float64, senders []*simclient.User) periodicTask {
	return periodicTask{rate: rate, do: func(due int64) {
		p, _ := a.pickUser(senders, nil)
		a.write(p, due)
	}}
}

// churnTask returns the periodic task at which somebody leaves, and whoever has been away longest comes back. People leave only when they have
// their answers: otherwise their time away would count as the server's.
func (a *activity) churnTask() periodicTask {
	away := int(float64(a.plan.Churn) * a.plan.Away.Seconds())
	return periodicTask{rate: float64(a.plan.Churn), do: func(due int64) {
		if p, found := a.pickUser(a.hosts, func(p *simclient.User) bool { return !p.Busy() }); found {
			a.pool.reconnector.leave(p)
			a.away = append(a.away, p)
		}
		if len(a.away) > away {
			a.pool.reconnector.reconnect(a.away[0], due)
			a.away = a.away[1:]
		}
	}}
}

// browsingTasks returns the periodic tasks of what people do besides writing.
func (a *activity) browsingTasks() []periodicTask {
	memberships := a.users()
	calling := func(perMessage float64, prefix, row, method string, request func(id, seq uint64) entity.Message) periodicTask {
		times := a.histogramFor(prefix, row)
		return periodicTask{rate: perMessage * float64(a.plan.Rate), do: func(due int64) {
			if p, found := a.pickUser(memberships, nil); found {
				if err := p.Host().Call(method, request(p.Conversation().ID(), p.Seq()), due, times); err != nil {
					a.pool.fail(err)
				}
			}
		}}
	}
	return []periodicTask{
		calling(a.plan.Reads, "read_", "marked as read after", "Receipts.MarkRead", func(id, seq uint64) entity.Message {
			return &pb.MarkReadRequest{ConversationId: id, Seq: seq}
		}),
		calling(a.plan.Typing, "typing_", "typing answered after", "Typing.Type", func(id, _ uint64) entity.Message {
			return &pb.TypeRequest{ConversationId: id}
		}),
		calling(a.plan.History, "history_", "history loaded after", "Messages.History", func(id, _ uint64) entity.Message {
			return &pb.HistoryRequest{ConversationId: id, Limit: historyPage}
		}),
	}
}
