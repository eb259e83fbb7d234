package loadtest

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"

	"github.com/HdrHistogram/hdrhistogram-go"
	"google.golang.org/protobuf/proto"

	"kith.example/actors/pb"
	"kith.example/loadtest/exit"
	"kith.example/loadtest/simclient"
)

const (
	// friends is the number of direct conversations per user.
	friends = 4
	// historyPage is the number of messages per history request.
	historyPage = 20
	// maxDraws limits the attempts to pick an online user. At least half of the users are online unless
	// the server is far behind.
	maxDraws = 64
)

// dayTexts are multipliers of Plan.Size, assigned to conversations round-robin.
var dayTexts = [...]float64{0.5, 1, 0.5, 2}

// activity is a population whose users act at random. The random sequence is the same in every run.
type activity struct {
	*population
	rng *rand.Rand

	// These are used only on the event loop.
	recentSenders []*simclient.User // oldest first; empty unless users edit
	backendAcks   *hdrhistogram.Histogram
}

// Churn measures direct messaging while users disconnect and reconnect.
func Churn(ctx context.Context, s *Server, p Plan) (*Report, error) {
	if err := checkPairs(p.Users); err != nil {
		return nil, err
	}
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

// Day measures a mixed workload in chats of Plan.ChatSizes. Users send and edit messages, send read receipts and typing
// indicators, load history, and reconnect. A backend sends messages and creates chats.
func Day(ctx context.Context, s *Server, p Plan) (*Report, error) {
	if err := checkChatSizes(p); err != nil {
		return nil, err
	}
	l, err := newActivity(s, p)
	if err != nil {
		return nil, err
	}
	if p.BackendMessages > 0 || p.BackendChats > 0 {
		if err := l.startBackend(ctx); err != nil {
			return nil, errors.Join(err, l.pool.close())
		}
	}
	if p.Edits > 0 {
		l.tasks = append(l.tasks, l.editTask())
	}
	if p.BackendMessages > 0 {
		l.backendAcks = l.histogramFor("backend_ack_", "backend ack latency")
		l.rules.BackendTimes = l.histogramFor("backend_", "backend delivery latency")
	}
	if p.BackendChats > 0 {
		l.tasks = append(l.tasks, l.backendChatTask())
	}
	sizes := p.chatSizes()
	for kind, members := range l.addDayConversations() {
		rate := sizes[kind].Share * float64(p.Rate)
		l.tasks = append(l.tasks, l.messageTask(rate*(1-p.BackendMessages), members), l.backendMessageTask(rate*p.BackendMessages, members))
	}
	l.tasks = append(append(l.tasks, l.browsingTasks()...), l.churnTask())
	return l.run(ctx)
}

// checkChatSizes returns an error if p has too few users for its chats.
func checkChatSizes(p Plan) error {
	if p.ChatSizes == nil && (p.Members <= 2 || p.Members > min(p.Users, WatchedAbove) || p.Users <= friends) {
		return exit.Errorf(exit.Usage,
			"--users must be greater than %d, and --members must be between 3 and %d and at most --users", friends,
			WatchedAbove)
	}
	for _, size := range p.ChatSizes {
		least := size.Members
		if size.Members == 2 {
			least = friends + 1
		}
		if p.Users < least {
			return exit.Errorf(exit.Usage, "--users must be at least %d, because --chat-sizes has chats of %d", least, size.Members)
		}
	}
	return nil
}

// Mix measures only the messages of Day, so it also runs against a Peer or the echo server.
func Mix(ctx context.Context, s *Server, p Plan) (*Report, error) {
	p.Reads = 0
	p.Typing = 0
	p.History = 0
	p.Churn = 0
	return Day(ctx, s, p)
}

// addDayConversations adds the conversations of Day, and returns their members in order, indexed like Plan.chatSizes.
func (a *activity) addDayConversations() (memberships [][]*simclient.User) {
	for _, size := range a.plan.chatSizes() {
		var users []*simclient.User
		for _, members := range a.drawChats(size.Members) {
			users = append(users, a.addConversation(members, textOf(dayTexts[len(a.all)%len(dayTexts)])).Users...)
		}
		memberships = append(memberships, users)
	}
	return memberships
}

// drawChats returns the user indexes of each chat of a size. The users who are left over form a smaller group. If they
// are too few for a group but have no chat yet, other users complete it.
func (a *activity) drawChats(size int) (chats [][]int) {
	if size == 2 {
		return ring(a.plan.Users, friends)
	}
	hasNoChat := func(n int) bool { return a.hosts[n] == nil }
	for range max(a.plan.Groups, 1) {
		order := a.rng.Perm(a.plan.Users)
		for members := range slices.Chunk(order, size) {
			switch {
			case len(members) > 2: // A leftover pair may already have a direct conversation.
				chats = append(chats, members)
			case slices.ContainsFunc(members, hasNoChat):
				chats = append(chats, slices.Concat(members, order[:size-len(members)]))
			}
		}
	}
	return chats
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
	if away := float64(p.Churn) * p.Away.Seconds(); away > float64(p.Users)/2 {
		return nil, exit.Errorf(exit.Usage,
			"--churn %d with --away %v keeps %.0f users offline, which is more than half of the %d users", p.Churn,
			p.Away, away, p.Users)
	}
	c, err := newPopulation(s, p, p.Users)
	if err != nil {
		return nil, err
	}
	return &activity{population: c, rng: rand.New(rand.NewPCG(1, 1))}, nil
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
		if a.plan.Edits > 0 {
			a.rememberSender(p)
		}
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
