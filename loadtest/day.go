package loadtest

import (
	"context"
	"math/rand/v2"
	"slices"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/pb"
	"kith.example/loadtest/exit"
	"kith.example/loadtest/simclient"
)

const (
	// family and club are the sizes of the small and medium groups.
	family, club = 5, 25
	// friends is the number of direct conversations per user.
	friends = 4
	// historyPage is the number of messages per history request.
	historyPage = 20
	// maxDraws limits the attempts to pick an online user. At least half of the users are online unless
	// the server is far behind.
	maxDraws = 64
)

// dayShares splits the messages among direct conversations and small, medium and large groups.
var dayShares = [...]float64{0.6, 0.25, 0.12, 0.03}

// dayTexts are multipliers of Plan.Size, assigned to conversations round-robin.
var dayTexts = [...]float64{0.5, 1, 0.5, 2}

// activity is a population whose users act at random. The random sequence is the same in every run.
type activity struct {
	*population
	rng *rand.Rand
}

// Churn measures direct messaging while users disconnect and reconnect.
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

// Day measures a mixed workload. Each user has several direct conversations and three groups of different
// sizes. Users send messages, read receipts and typing indicators, load history, and reconnect.
func Day(ctx context.Context, s *Server, p Plan) (*Report, error) {
	if p.Members <= 2 || p.Members > min(p.Users, WatchedAbove) || p.Users <= friends {
		return nil, exit.Errorf(exit.Usage,
			"--users must be greater than %d, and --members must be between 3 and %d and at most --users", friends,
			WatchedAbove)
	}
	l, err := newActivity(s, p)
	if err != nil {
		return nil, err
	}
	memberships := l.addDayConversations()
	for kind, share := range dayShares {
		l.tasks = append(l.tasks, l.messageTask(share*float64(p.Rate), memberships[kind]))
	}
	l.tasks = append(append(l.tasks, l.browsingTasks()...), l.churnTask())
	return l.run(ctx)
}

// Mix measures only the messages of Day, so it also runs against a Peer or the echo server.
func Mix(ctx context.Context, s *Server, p Plan) (*Report, error) {
	p.Reads = 0
	p.Typing = 0
	p.History = 0
	p.Churn = 0
	return Day(ctx, s, p)
}

// addDayConversations adds the conversations of Day, and returns their members in order, indexed like dayShares.
func (a *activity) addDayConversations() (memberships [len(dayShares)][]*simclient.User) {
	add := func(kind int, members []int) {
		memberships[kind] = append(memberships[kind], a.addConversation(members, textOf(dayTexts[len(a.all)%len(dayTexts)])).Users...)
	}
	for _, pair := range ring(a.plan.Users, friends) {
		add(0, pair)
	}
	for i, size := range []int{family, club, a.plan.Members} {
		for members := range slices.Chunk(a.rng.Perm(a.plan.Users), size) {
			if len(members) > 2 { // A leftover pair may already have a direct conversation.
				add(1+i, members)
			}
		}
	}
	return memberships
}

// ring pairs every user with their nearest neighbors on a ring. each is the number of partners per user,
// and must be even and less than people.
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
		return nil, exit.Errorf(exit.Usage, "%d users cannot form pairs: --users must be even and at least 2", p.Users)
	case away > float64(p.Users)/2:
		return nil, exit.Errorf(exit.Usage,
			"--churn %d with --away %v keeps %.0f users offline, which is more than half of the %d users", p.Churn,
			p.Away, away, p.Users)
	}
	c, err := newPopulation(s, p, p.Users)
	if err != nil {
		return nil, err
	}
	return &activity{c, rand.New(rand.NewPCG(1, 1))}, nil
}

// pickUser picks a random online user that satisfies fits. If it finds none, it returns an arbitrary user
// and false.
func (a *activity) pickUser(from []*simclient.User, fits func(*simclient.User) bool) (p *simclient.User, found bool) {
	for range maxDraws {
		p = from[a.rng.IntN(len(from))]
		if a.pool.reconnector.isOnline(p.Host()) && (fits == nil || fits(p)) {
			return p, true
		}
	}
	return p, false
}

// messageTask returns a task that sends messages from random senders. If no sender is online, the message
// is queued until its sender reconnects.
func (a *activity) messageTask(rate float64, senders []*simclient.User) periodicTask {
	return periodicTask{rate: rate, do: func(due int64) {
		p, _ := a.pickUser(senders, nil)
		a.write(p, due)
	}}
}

// churnTask returns a task that disconnects one user and reconnects the user who has been offline longest.
// It skips users with pending requests, whose offline time would count as latency.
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

// browsingTasks returns the tasks for read receipts, typing indicators and history requests.
func (a *activity) browsingTasks() []periodicTask {
	memberships := a.users()
	calling := func(perMessage float64, prefix, row, method string, request func(id, seq uint64) proto.Message) periodicTask {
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
		calling(a.plan.Reads, "read_", "read receipt latency", "Receipts.MarkRead", func(id, seq uint64) proto.Message {
			return &pb.MarkReadRequest{ConversationId: id, Seq: seq}
		}),
		calling(a.plan.Typing, "typing_", "typing latency", "Typing.Type", func(id, _ uint64) proto.Message {
			return &pb.TypeRequest{ConversationId: id}
		}),
		calling(a.plan.History, "history_", "history latency", "Messages.History", func(id, _ uint64) proto.Message {
			return &pb.HistoryRequest{ConversationId: id, Limit: historyPage}
		}),
	}
}
