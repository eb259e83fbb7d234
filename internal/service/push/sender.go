package push

import (
	"context"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/limiter"
	"kith.example/actors/pb"
)

const (
	// attemptTimeout limits one delivery attempt, including any access token request.
	attemptTimeout = 10 * time.Second
	// maxIdleSenders limits the goroutines that wait for a sender. It is one page of a round.
	maxIdleSenders = 100
)

// deviceKey identifies a device with pending notifications.
type deviceKey struct {
	tenant       entity.Tenant
	user, device string
	mailbox      bool // selects the notification for secret chats, which is sent once and not recorded
}

// sender delivers one device's notifications in order, so a retraction never arrives before its
// notification.
type sender struct {
	deviceKey
	slot      limiter.Lease // in Worker.senderSlots
	tenant    *tenant
	pool      *providerPool
	recipient *recipient
	unproven  bool           // counted in tenant.unprovenSenders
	pending   *pb.PushTarget // set if more notifications became due while running; guarded by Worker.mu
	handoff   *handoff       // the first notification to send, or nil
}

// NotifyMailbox tells a device that a secret chat has a new message. It does not block or store anything, so a
// failure or a restart loses the notification.
func (w *Worker) NotifyMailbox(t entity.Tenant, user, device string) {
	call, refused := w.deps.Registry.NewInternalCall(entity.UserCaller(t, user, ""), &pb.ComposePushRequest{DeviceId: device, Mailbox: true})
	if refused != nil {
		return
	}
	w.node.Submit(call, func(r entity.Result) {
		if composed, _ := r.Reply.(*pb.ComposePushResponse); composed.GetTarget() != nil {
			w.group.Go(func() {
				w.route(DueDevices{Tenant: t, User: user, Targets: []*pb.PushTarget{composed.Target}, Mailbox: true})
			})
		}
	})
}

// startSender starts a sender for a device. If one is already running, it is restarted when it exits. w.mu
// must be held.
func (w *Worker) startSender(e deviceKey, target *pb.PushTarget) {
	if s := w.senders[e]; s != nil {
		s.pending = target
		return
	}
	s := &sender{deviceKey: e, tenant: w.tenant(e.tenant)}
	switch {
	case s.tenant == nil || w.group.Context().Err() != nil:
	case !w.enter(s, poolKeyOf(e.tenant, target)):
		w.metrics.count(s.tenant, target.Provider, overloaded)
	default:
		w.launch(s)
	}
}

// launch runs a sender that has entered its pool. w.mu must be held.
func (w *Worker) launch(s *sender) {
	w.senders[s.deviceKey] = s
	w.metrics.waiting.Inc()
	select {
	case w.idle <- s:
	default:
		w.group.Go(func() { w.runSenders(s) })
	}
}

// runSenders runs s, and then further senders, because growing a new goroutine's stack costs a tenth of a push. It exits
// on Stop, or if enough goroutines are idle.
func (w *Worker) runSenders(s *sender) {
	for s != nil {
		w.run(s)
		s = nil
		if w.idleCount.Add(1) <= maxIdleSenders {
			select {
			case s = <-w.idle:
			case <-w.group.Context().Done():
			}
		}
		w.idleCount.Add(-1)
	}
}

func (w *Worker) run(s *sender) {
	defer w.removeSender(s)
	defer s.endHandoff(false)
	for w.group.Context().Err() == nil {
		release, ok := w.acquireSlots(s)
		if !ok {
			w.metrics.count(s.tenant, s.pool.key.provider, overloaded)
			return
		}
		var report *pb.RecordPushResultRequest
		if w.group.Try(func() error {
			report = w.attempt(s)
			return nil
		}) != nil {
			w.metrics.unread.Inc()
		}
		release()
		if s.endHandoff(report.GetOutcome() == pb.RecordPushResultRequest_SHOWN) || report == nil || s.mailbox {
			return
		}
		if settled, err := await[*pb.RecordPushResultResponse](w, w.start(s.deviceKey.tenant, s.user, report)); err != nil || !settled.More {
			return
		}
	}
}

// endHandoff settles the sender's handoff, if it has one. It reports whether the handoff was accepted in time, so that
// there is no result to record.
func (s *sender) endHandoff(isAccepted bool) bool {
	h := s.handoff
	if h == nil {
		return false
	}
	s.handoff = nil
	h.timer.Stop()
	h.settle(isAccepted)
	return !h.isRequeued.Load()
}

func (w *Worker) removeSender(s *sender) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.leave(s)
	delete(w.senders, s.deviceKey)
	w.metrics.waiting.Dec()
	if s.pending != nil {
		w.startSender(s.deviceKey, s.pending)
	}
}

// next returns the sender's handoff, unless it has timed out or the device's queue has changed since. Otherwise, it
// composes the device's next notification.
func (w *Worker) next(s *sender) *pb.ComposePushResponse {
	w.mu.Lock()
	hasChanged := s.pending != nil
	w.mu.Unlock()
	if s.handoff != nil && !s.handoff.isRequeued.Load() && !hasChanged {
		return s.handoff.Composed
	}
	s.endHandoff(false)
	defer w.admit()()
	req := &pb.ComposePushRequest{DeviceId: s.device, Mailbox: s.mailbox, Run: w.runID()}
	composed, err := await[*pb.ComposePushResponse](w, w.start(s.deviceKey.tenant, s.user, req))
	if err != nil {
		w.metrics.unread.Inc()
	}
	return composed
}

// attempt sends the device's next notification. It returns the result to record on the user's entity, or nil if there
// is none.
func (w *Worker) attempt(s *sender) *pb.RecordPushResultRequest {
	composed := w.next(s)
	if composed.GetNotice() == nil {
		return nil
	}
	if to := composed.Target; s.pool.key != poolKeyOf(s.deviceKey.tenant, to) {
		// The device has switched providers. Dispatch again, so that the new provider does not use this
		// pool's slots or affect its health.
		w.Dispatch(DueDevices{Tenant: s.deviceKey.tenant, User: s.user, Targets: []*pb.PushTarget{to}})
		return nil
	}
	report := &pb.RecordPushResultRequest{DeviceId: s.device, Notice: composed.Notice, TokenTurn: composed.TokenTurn}
	if composed.Notification == nil {
		return report
	}
	kind := composed.Address.Provider
	a := sendResult{outcome: unconfigured}
	if t := w.tenant(s.deviceKey.tenant); t != nil && t.providers[kind] != nil { // s.tenant may have outdated providers.
		a = w.send(s, t.providers[kind], w.buildPayload(s, composed))
	}
	w.metrics.count(s.tenant, kind, a.outcome)
	switch {
	case a.outcome == interrupted:
		return nil
	case a.dead:
		report.Outcome = pb.RecordPushResultRequest_DEAD
	case a.retry:
		report.Outcome = pb.RecordPushResultRequest_FAILED
		report.RetryAfterSeconds = a.afterSeconds
	case a.outcome == refused:
		report.Outcome = pb.RecordPushResultRequest_REFUSED
	case a.outcome == accepted && composed.Notification.Type != retract:
		report.Outcome = pb.RecordPushResultRequest_SHOWN
		report.Seq = composed.Notification.Seq
	case a.outcome == accepted:
		report.Outcome = pb.RecordPushResultRequest_RETRACTED
	}
	return report
}

// buildPayload translates a notification and adds the unread count for the app's badge.
func (w *Worker) buildPayload(s *sender, composed *pb.ComposePushResponse) *payload {
	defer w.admit()()
	n := composed.Notification
	phrase := composed.Phrase
	if translate := w.translators[composed.Language]; translate != nil && phrase != "" {
		phrase = translate(phrase)
	}
	n.Body += phrase
	var counted bool
	n.Badge, counted = w.badgeOf(s.deviceKey)
	text, _ := json.Marshal(n, json.OmitZeroStructFields(true), jsontext.AllowInvalidUTF8(true)) // This cannot fail.
	return &payload{ComposePushResponse: composed, tenant: s.tenant.name, target: s.deviceKey, text: text, counted: counted}
}

func (w *Worker) send(s *sender, to provider, p *payload) sendResult {
	ctx, cancel := context.WithTimeout(w.group.GraceContext(), w.attemptTimeout)
	defer cancel()
	begun := time.Now()
	a := to.send(ctx, p)
	if a.status == 0 && w.group.GraceContext().Err() != nil {
		return sendResult{outcome: interrupted}
	}
	w.metrics.took.Observe(time.Since(begun).Seconds())
	w.updateHealth(s, a, time.Since(begun))
	w.logRefusal(s, a)
	return a
}
