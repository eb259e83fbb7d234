package loadtest

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"time"

	"golang.org/x/sync/errgroup"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/gateway/client/transport"
	"kith.example/loadtest/exit"
	"kith.example/loadtest/simclient"
)

// typingTime is how long a user types a message.
const typingTime = time.Second

// maxPushDelay is the time after which a notification counts as lost. It allows for one retry by the server.
const maxPushDelay = 45 * time.Second

// These minimum intervals match the SDKs.
const (
	typingInterval    = 3 * time.Second
	receiptInterval   = time.Second
	heartbeatInterval = 20 * time.Second
)

// A phoneSession is one period in which a user has the app in the foreground.
type phoneSession struct {
	*phonesLoad
	user     *phoneUser
	outbox   chan draft    // closing it ends the session, after the queued messages
	news     chan struct{} // signals that receipts may be due
	pinged   chan struct{}
	caughtUp chan struct{} // closed after the sync
	leaving  chan struct{} // closed after the last message is acknowledged
	ended    chan struct{}

	// These are guarded by phonesLoad.mu.
	live     bool        // the sync has ended
	buffered []liveEvent // the events that arrived before that
}

// A draft is a message that a user has begun to type.
type draft struct {
	from *phoneMember
	due  int64 // when to send it
}

type liveEvent struct {
	to    *phoneMember
	event *pb.Event
}

// startSession connects u as soon as their previous session has ended. l.mu must be held.
func (l *phonesLoad) startSession(ctx context.Context, u *phoneUser, due int64) *phoneSession {
	s := &phoneSession{
		phonesLoad: l, user: u, outbox: make(chan draft, MaxInFlight), news: make(chan struct{}, 1), pinged: make(chan struct{}, 1),
		caughtUp: make(chan struct{}), leaving: make(chan struct{}), ended: make(chan struct{}),
	}
	previous := u.session
	u.session = s
	for _, m := range u.chats {
		if err := m.checkPush(); err != nil && l.pool.now()-m.missedAt > int64(maxPushDelay) {
			l.pool.fail(err)
		}
		m.missed = 0 // The server drops pending notifications of a user who returns.
	}
	l.sessions.Go(func() { // Exits when the outbox is closed or ctx is canceled.
		defer close(s.ended)
		if previous != nil {
			<-previous.ended
			due = max(due, u.leftAt)
		}
		if err := s.run(ctx, due); err != nil {
			l.pool.fail(err)
			return
		}
		l.mu.Lock()
		defer l.mu.Unlock()
		u.leftAt = l.pool.now()
		if u.session == s {
			u.session = nil
		}
	})
	return s
}

func (s *phoneSession) run(ctx context.Context, due int64) error {
	if err := s.user.connect(ctx, s.server, transport.Config{Publication: s.onPublication, Ping: func() { wake(s.pinged) }}); err != nil {
		return err
	}
	defer s.user.disconnect()
	workers, working := errgroup.WithContext(ctx)
	workers.Go(func() error { return s.sendHeartbeats(working) })
	workers.Go(func() error { return s.sendOutbox(working) })
	workers.Go(func() error {
		if err := s.fetchMissed(working, s.user); err != nil {
			return err
		}
		s.onSynced(due)
		return s.sendReceipts(working)
	})
	if err := workers.Wait(); err != nil {
		return err
	}
	return s.setForeground(ctx, false)
}

// wake signals c, unless a signal is already pending.
func wake(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

func (s *phoneSession) setForeground(ctx context.Context, visible bool) error {
	return s.user.call(ctx, "Push.SetForeground", &pb.SetForegroundRequest{Foreground: visible}, &pb.SetForegroundResponse{})
}

// sendHeartbeats reports that the app is in the foreground, at once and after the server's pings.
func (s *phoneSession) sendHeartbeats(ctx context.Context) error {
	var last time.Time
	for {
		if time.Since(last) >= heartbeatInterval {
			if err := s.setForeground(ctx, true); err != nil {
				return err
			}
			last = time.Now()
		}
		select {
		case <-s.pinged:
		case <-s.leaving:
			return nil
		case <-s.user.conn.Done():
			return s.user.wrapError("read", s.user.conn.Err())
		}
	}
}

// sendOutbox types and sends one message at a time.
func (s *phoneSession) sendOutbox(ctx context.Context) error {
	defer close(s.leaving)
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case d, ok := <-s.outbox:
			if !ok {
				return nil
			}
			if err := s.sendTyping(ctx, d.from); err != nil {
				return err
			}
			if err := s.send(ctx, d); err != nil {
				return err
			}
		}
	}
}

// sendTyping tolerates an overloaded server, as the day workload does.
func (s *phoneSession) sendTyping(ctx context.Context, m *phoneMember) error {
	if s.pool.now() < m.nextTyping {
		return nil
	}
	m.nextTyping = s.pool.now() + int64(typingInterval)
	err := s.user.call(ctx, "Typing.Type", &pb.TypeRequest{ConversationId: m.chat.ID()}, &pb.TypeResponse{})
	if e, ok := errors.AsType[*transport.Error](err); !ok || e.Code != entity.Overloaded.String() {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.stats.rejectedTyping++
	return nil
}

// send sends d when it is due, and records which members must be notified.
func (s *phoneSession) send(ctx context.Context, d draft) error {
	if err := Sleep(ctx, time.Duration(d.due-s.pool.now())); err != nil {
		return err
	}
	chat := d.from.chat
	text := chat.NewText()
	s.mu.Lock()
	if !chat.Checker.GrowWindow(d.from.index) {
		s.mu.Unlock()
		return exit.Errorf(exit.Missed, "%s has too many undelivered messages; lower --rate or --session", s.user.name)
	}
	n := chat.Checker.Send(d.from.index, text, d.due)
	s.mu.Unlock()
	req := &pb.SendRequest{RequestId: rand.Text(), ConversationId: chat.ID(), Content: pb.TextContent(string(text))}
	resp := &pb.SendResponse{}
	if err := s.user.call(ctx, "Messages.Send", req, resp); err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	chat.Checker.Acked(d.from.index, n, resp.Seq)
	simclient.Record(s.rules.Times.Acked, s.pool.now()-d.due)
	s.stats.messages++
	chat.senders[resp.Seq] = d.from
	for _, m := range chat.members {
		if m.user.session == nil && m.user.leftAt < d.due {
			m.missed = max(m.missed, resp.Seq)
			m.missedAt = s.pool.now()
		}
	}
	return nil
}

// fetchMissed syncs, and passes the missed events to the oracle. No live event may be applied meanwhile.
func (l *phonesLoad) fetchMissed(ctx context.Context, u *phoneUser) error {
	changes, err := u.sync(ctx)
	if err != nil {
		return err
	}
	for _, change := range changes {
		m := u.chats[simclient.ChannelOf(change.Dialog.GetConversationId())]
		if m == nil {
			return fmt.Errorf("%s synced conversation %d without being a member", u.name, change.Dialog.GetConversationId())
		}
		older, err := m.fetchOmitted(ctx, change)
		if err != nil {
			return err
		}
		l.mu.Lock()
		known := m.seq // A sync repeats the live events of the previous session.
		for _, e := range append(older, change.Events...) {
			if e.Seq > known {
				m.receive(e)
			}
		}
		m.synced = change.Through
		l.mu.Unlock()
	}
	return nil
}

// fetchOmitted reads the missed messages that did not fit into change from the history.
func (m *phoneMember) fetchOmitted(ctx context.Context, change *pb.SyncedDialog) (events []*pb.Event, _ error) {
	through := change.Through
	if len(change.Events) > 0 {
		through = change.Events[0].Seq - 1
	}
	after := m.seq
	for more := change.More || change.Reset_; more && after < through; {
		req := &pb.HistoryRequest{ConversationId: m.chat.ID(), Where: &pb.HistoryRequest_After{After: after}, Limit: syncEvents}
		page := &pb.HistoryResponse{}
		if err := m.user.call(ctx, "Messages.History", req, page); err != nil {
			return nil, err
		}
		for _, e := range page.Events {
			after = e.Seq
			if e.Seq <= through {
				events = append(events, e)
			}
		}
		more = page.MoreAfter && len(page.Events) > 0
	}
	return events, nil
}

// receive passes an event to the oracle. If it is a new message from another member, it returns when that was due.
func (m *phoneMember) receive(e *pb.Event) (due int64, ok bool) {
	m.seq = e.Seq
	body := &pb.MessageSent{}
	if e.Type != simclient.MessageSent || body.UnmarshalVT(e.Body) != nil { // A damaged message counts as lost.
		m.chat.Checker.Passed(m.index, e.Seq)
		return 0, false
	}
	if e.By == m.user.name {
		m.read = e.Seq // Sending moves the read marker.
	} else {
		m.incoming = e.Seq
	}
	return m.chat.Checker.Delivered(m.index, e.Seq, []byte(body.Content.GetText().GetText()))
}

func (s *phoneSession) onSynced(due int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	simclient.Record(s.back, s.pool.now()-due)
	s.stats.returns++
	if s.user.resumed {
		s.stats.resumed++
	}
	s.live = true
	for _, e := range s.buffered {
		s.applyLive(e)
	}
	s.buffered = nil
	close(s.caughtUp)
}

func (s *phoneSession) onPublication(channel string, _ uint64, data []byte) {
	if channel == "u:"+s.user.name {
		return
	}
	e := liveEvent{s.user.chats[channel], &pb.Event{}}
	if e.to == nil || e.event.UnmarshalVT(data) != nil {
		s.pool.fail(fmt.Errorf("%s received an unexpected event on %s", s.user.name, channel))
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.live {
		s.applyLive(e)
	} else {
		s.buffered = append(s.buffered, e)
	}
}

// applyLive receives a live event, unless a sync has included it. s.mu must be held.
func (s *phoneSession) applyLive(e liveEvent) {
	if e.event.Seq <= e.to.synced {
		return
	}
	if due, ok := e.to.receive(e.event); ok {
		latency := s.pool.now() - due
		simclient.Record(s.rules.Times.Delivered, latency)
		simclient.Record(s.rules.Times.Lately, latency)
		s.rules.Times.Window.Record(s.pool.now(), latency)
		wake(s.news)
	}
}

// sendReceipts reports new messages as delivered, and after receiptInterval as read.
func (s *phoneSession) sendReceipts(ctx context.Context) error {
	for {
		if err := s.markDelivered(ctx); err != nil {
			return err
		}
		select {
		case <-time.After(receiptInterval):
		case <-s.leaving:
		}
		if err := s.markRead(ctx); err != nil {
			return err
		}
		select {
		case <-s.news:
		case <-s.leaving:
			return s.markRead(ctx)
		}
	}
}

// markDelivered covers only direct chats, as the SDKs do.
func (s *phoneSession) markDelivered(ctx context.Context) error {
	for _, m := range s.user.byKind[0] {
		if seq, moved := s.advanceMarker(m, &m.delivered); moved {
			req := &pb.MarkDeliveredRequest{ConversationId: m.chat.ID(), Seq: seq}
			if err := s.user.call(ctx, "Receipts.MarkDelivered", req, &pb.MarkDeliveredResponse{}); err != nil {
				return err
			}
		}
	}
	return nil
}

func (s *phoneSession) markRead(ctx context.Context) error {
	for _, m := range s.user.chats {
		if seq, moved := s.advanceMarker(m, &m.read); moved {
			req := &pb.MarkReadRequest{ConversationId: m.chat.ID(), Seq: seq}
			if err := s.user.call(ctx, "Receipts.MarkRead", req, &pb.MarkReadResponse{}); err != nil {
				return err
			}
		}
	}
	return nil
}

// advanceMarker moves one of m's markers to the last unread message, if there is one beyond it.
func (s *phoneSession) advanceMarker(m *phoneMember, marker *uint64) (seq uint64, moved bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if m.incoming <= max(*marker, m.read) {
		return 0, false
	}
	*marker = m.incoming
	s.stats.receipts++
	return m.incoming, true
}
