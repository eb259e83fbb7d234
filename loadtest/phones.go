package loadtest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"

	"github.com/HdrHistogram/hdrhistogram-go"
	"github.com/panjf2000/gnet/v2"

	"kith.example/actors/pb"
	"kith.example/gateway/client/transport"
	"kith.example/loadtest/exit"
	"kith.example/loadtest/result"
	"kith.example/loadtest/simclient"
)

const (
	// usersPerConnection makes a fifth of the users connected.
	usersPerConnection = 5
	// MinPhones ensures that every kind of chat has a connected member. At most two users lack a kind.
	MinPhones = 20
)

// A mutexLoop replaces the event loop of a load whose connections have their own goroutines. It supports only Execute.
type mutexLoop struct {
	gnet.EventLoop
	sync.Mutex
}

// Execute runs r with the mutex held.
func (l *mutexLoop) Execute(ctx context.Context, r gnet.Runnable) error {
	l.Lock()
	defer l.Unlock()
	return r.Run(ctx)
}

// phonesLoad is a running phones workload.
type phonesLoad struct {
	*load
	phones   []*phoneUser
	sessions sync.WaitGroup

	mu      mutexLoop    // guards the fields below, the oracle, and the mutable state of users and chats
	online  []*phoneUser // according to the schedule
	offline []*phoneUser
	stats   phoneStats
	back    *hdrhistogram.Histogram // time from a scheduled return to the end of its sync, in µs
}

// phoneStats counts events since the measurement began.
type phoneStats struct{ messages, pushes, receipts, returns, resumed, rejectedTyping int }

// A phoneUser is a user of the phones workload.
type phoneUser struct {
	*phone
	chats  map[string]*phoneMember // by channel
	byKind map[int][]*phoneMember  // by index in Plan.chatSizes

	session *phoneSession // the latest session; nil once it has ended
	leftAt  int64         // when the last session ended
}

// A phoneChat is a conversation of the phones workload.
type phoneChat struct {
	*simclient.Conversation
	members []*phoneMember
	start   uint64                  // the last seq of the setup
	senders map[uint64]*phoneMember // of acknowledged messages, by seq
}

// A phoneMember is one user's state in one chat.
type phoneMember struct {
	user  *phoneUser
	chat  *phoneChat
	index int // in chat.members

	seq             uint64   // the last event received
	synced          uint64   // the end of the last sync, which live events may repeat
	incoming        uint64   // the last message received from another member
	delivered, read uint64   // the markers that the server has
	missed          uint64   // the last message sent since the user went offline, or 0
	missedAt        int64    // when that message was acknowledged
	pushed          []uint64 // the seqs of the notifications received
	nextTyping      int64    // the earliest time for another typing indicator
}

// Phones measures the conversations of Day on phones, which connect in short sessions and otherwise receive push
// notifications. The server must have the settings of fakes.
func Phones(ctx context.Context, s *Server, p Plan, fakes *PushFakes) (r *Report, err error) {
	a, err := newActivity(s, p)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, a.pool.close()) }()
	memberships := a.addDayConversations()
	if err := a.provision(ctx); err != nil {
		return nil, err
	}
	l := &phonesLoad{load: a.load, back: simclient.NewHistogram()}
	l.population = nil // It was only needed for the setup.
	l.pool.loop = &l.mu
	if err := l.addUsers(memberships); err != nil {
		return nil, err
	}
	fakes.receiver.Store(l)
	defer fakes.receiver.Store(nil)
	if err := l.forEach(ctx, "registering", len(l.phones), l.register); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer l.sessions.Wait()
	defer cancel()
	if err := l.rampUp(ctx); err != nil {
		return nil, err
	}
	return l.run(ctx)
}

func (l *phonesLoad) addUsers(memberships [][]*simclient.User) error {
	users := map[string]*phoneUser{}
	for kind, members := range memberships {
		var chat *phoneChat
		for _, member := range members {
			if member.Member() == 0 {
				chat = &phoneChat{Conversation: member.Conversation(), senders: map[uint64]*phoneMember{}}
			}
			u := users[member.Name]
			if u == nil {
				p, err := newPhone(l.server, member.Name)
				if err != nil {
					return err
				}
				u = &phoneUser{byKind: map[int][]*phoneMember{}, phone: p, chats: map[string]*phoneMember{}}
				users[u.name] = u
				l.phones = append(l.phones, u)
			}
			m := &phoneMember{user: u, chat: chat, index: member.Member()}
			chat.members = append(chat.members, m)
			u.chats[chat.Channel()] = m
			u.byKind[kind] = append(u.byKind[kind], m)
		}
	}
	return nil
}

// register is the first start of the nth user's app. It leaves a push token, a TLS ticket and a sync token.
func (l *phonesLoad) register(ctx context.Context, n int) error {
	u := l.phones[n]
	if err := u.connect(ctx, l.server, transport.Config{}); err != nil {
		return err
	}
	defer u.disconnect()
	if err := u.call(ctx, "Consents.Give", &pb.GiveConsentRequest{Purpose: "push", Version: 1}, &pb.GiveConsentResponse{}); err != nil {
		return err
	}
	if err := u.call(ctx, "Push.Register", &pb.RegisterPushRequest{Address: pushAddress(n)}, &pb.RegisterPushResponse{}); err != nil {
		return err
	}
	heads, err := u.firstSync(ctx, len(u.chats))
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, m := range u.chats {
		m.seq = heads[m.chat.ID()]
		m.chat.start = max(m.chat.start, m.seq)
	}
	return err
}

// rampUp starts the sessions of a random fifth of the users.
func (l *phonesLoad) rampUp(ctx context.Context) error {
	for i, n := range rand.New(rand.NewPCG(2, 0)).Perm(len(l.phones)) {
		if i%usersPerConnection == 0 {
			l.online = append(l.online, l.phones[n])
		} else {
			l.offline = append(l.offline, l.phones[n])
		}
	}
	return l.forEach(ctx, "ramping up", len(l.online), func(stage context.Context, n int) error {
		l.mu.Lock()
		s := l.startSession(ctx, l.online[n], l.pool.now())
		l.mu.Unlock()
		return l.awaitClosed(stage, s.caughtUp)
	})
}

// awaitClosed waits until c is closed or the load fails.
func (l *phonesLoad) awaitClosed(ctx context.Context, c <-chan struct{}) error {
	select {
	case <-c:
		return nil
	case err := <-l.pool.failed:
		return err
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// run drives the load and checks the result.
func (l *phonesLoad) run(ctx context.Context) (*Report, error) {
	l.tasks = []periodicTask{l.sessionTask(ctx)}
	for kind, size := range l.plan.chatSizes() {
		l.tasks = append(l.tasks, l.messageTask(kind, size.Share))
	}
	if err := l.plan.Barrier.Wait(ctx); err != nil {
		return nil, err
	}
	l.plan.Progress.recorder().follow(l.load)
	s := l.beginSchedule(ctx)
	defer s.stop()
	before, after, err := l.measure(ctx, func() {
		s.late.Reset()
		l.rules.Times.Window = simclient.NewSlidingWindow(l.pool.now())
		l.back.Reset()
		l.stats = phoneStats{}
	})
	if err != nil {
		return nil, err
	}
	l.mu.Lock()
	s.tasks = nil
	stats := l.stats
	l.mu.Unlock()
	s.stop()
	if err := l.finish(ctx); err != nil {
		return nil, err
	}
	if err := l.endSchedule(ctx, s, &after); err != nil {
		return nil, err
	}
	r := newReport(l.plan, before, after)
	after.schedule.addTo(r)
	stats.addTo(r)
	r.Time("back_", "connect and sync", l.back)
	if err := l.settle(ctx, r); err != nil {
		return r, err
	}
	if r.Versions, err = versions(ctx, l.server); err != nil {
		return r, err
	}
	r.Checked = append(r.Checked, "Offline members were notified of the latest message in each chat. No push went to a non-member or to the sender.")
	return r, cmp.Or(l.verdict(ctx, r), l.checkPushes())
}

// sessionTask returns a task that replaces a random connected user with a random offline one. Session lengths are
// therefore memoryless, and need no warm-up.
//
// Each task has its own random sequence, so that timing barely changes the traffic from run to run.
func (l *phonesLoad) sessionTask(ctx context.Context) periodicTask {
	rng := rand.New(rand.NewPCG(3, 0))
	return periodicTask{rate: float64(len(l.online)) / l.plan.Session.Seconds(), do: func(due int64) {
		i, j := rng.IntN(len(l.online)), rng.IntN(len(l.offline))
		close(l.online[i].session.outbox)
		l.online[i], l.offline[j] = l.offline[j], l.online[i]
		l.startSession(ctx, l.online[i], due)
	}}
}

// messageTask returns a task that makes a random connected user write in a chat of one kind.
func (l *phonesLoad) messageTask(kind int, share float64) periodicTask {
	rng := rand.New(rand.NewPCG(4, uint64(kind)))
	return periodicTask{rate: share * float64(l.plan.Rate), do: func(due int64) {
		var chats []*phoneMember
		for len(chats) == 0 { // See MinPhones.
			chats = l.online[rng.IntN(len(l.online))].byKind[kind]
		}
		m := chats[rng.IntN(len(chats))]
		select {
		case m.user.session.outbox <- draft{m, due + int64(typingTime)}:
		default:
			l.pool.fail(exit.Errorf(exit.Missed, "%s has %d unsent messages; lower --rate or raise --users", m.user.name, MaxInFlight))
		}
	}}
}

// finish ends all sessions and waits for the outstanding pushes. Then every user fetches the remaining messages.
func (l *phonesLoad) finish(ctx context.Context) error {
	l.plan.Progress.Clear()
	l.mu.Lock()
	l.over = true
	for _, u := range l.online {
		close(u.session.outbox)
	}
	l.mu.Unlock()
	ended := make(chan struct{})
	go func() { // Sessions end at the latest when ctx is canceled.
		l.sessions.Wait()
		close(ended)
	}()
	if err := l.awaitClosed(ctx, ended); err != nil {
		return err
	}
	if _, err := l.await(ctx, returnTimeout, func() bool { return l.findMissingPush() == nil }); err != nil {
		return err
	}
	return l.forEach(ctx, "verifying delivery", len(l.phones), func(ctx context.Context, n int) error {
		u := l.phones[n]
		if err := u.connect(ctx, l.server, transport.Config{}); err != nil {
			return err
		}
		defer u.disconnect()
		return l.fetchMissed(ctx, u)
	})
}

// onPush records a notification for a push token.
func (l *phonesLoad) onPush(provider pb.PushAddress_Provider, token string, push notification) error {
	n, ok := userOfPushToken(provider, token)
	if !ok || n >= len(l.phones) {
		return fmt.Errorf("unknown token %q", token)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	m := l.phones[n].chats[simclient.ChannelOf(push.ConversationID)]
	if m == nil {
		return fmt.Errorf("%s received a push for conversation %d without being a member", l.phones[n].name, push.ConversationID)
	}
	l.stats.pushes++
	if push.Type == "show" {
		m.pushed = append(m.pushed, push.Seq)
	}
	return nil
}

// findMissingPush returns an error if an offline user has not been notified of a chat's latest message. l.mu must be held.
func (l *phonesLoad) findMissingPush() error {
	for _, u := range l.phones {
		for _, m := range u.chats {
			if err := m.checkPush(); err != nil {
				return err
			}
		}
	}
	return nil
}

// checkPush is findMissingPush for one member.
func (m *phoneMember) checkPush() error {
	if m.missed != 0 && (len(m.pushed) == 0 || slices.Max(m.pushed) < m.missed) {
		return fmt.Errorf("%s was offline, but received no push for seq %d of conversation %d", m.user.name, m.missed, m.chat.ID())
	}
	return nil
}

// checkPushes verifies the notifications once all messages are acknowledged.
func (l *phonesLoad) checkPushes() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, u := range l.phones {
		for _, m := range u.chats {
			for _, seq := range m.pushed {
				if sender := m.chat.senders[seq]; sender == m || sender == nil && seq > m.chat.start {
					return fmt.Errorf("%s received a push for seq %d of conversation %d, which is not another member's message", u.name, seq, m.chat.ID())
				}
			}
		}
	}
	return l.findMissingPush()
}

func (s phoneStats) addTo(r *Report) {
	perMessage := func(name string, n int) result.Figure {
		return result.Fact(name+"_per_message", name, float64(n)/float64(s.messages), result.Things)
	}
	r.More.Row("per message", perMessage("pushes", s.pushes), perMessage("reconnects", s.returns), perMessage("receipts", s.receipts))
	r.More.Row("reconnects", result.Count("returns", "", s.returns), resumedShare(s.resumed, s.returns))
	if s.rejectedTyping > 0 {
		r.More.Row("rejected", result.Count("rejected_typing", "typing", s.rejectedTyping))
	}
}

func resumedShare(resumed, connections int) result.Figure {
	return result.Gain("tls_resumed", "resumed TLS sessions", 100*float64(resumed)/float64(connections), result.Percent)
}
