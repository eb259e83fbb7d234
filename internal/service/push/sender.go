package push

import (
	"bytes"
	"context"
	"encoding/json"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/limiter"
	"kith.example/actors/pb"
)

// attemptTimeout limits one delivery attempt, including any access token request.
const attemptTimeout = 10 * time.Second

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
		w.senders[e] = s
		w.metrics.waiting.Inc()
		w.group.Go(func() { w.run(s) }) // Exits when no notification is due, or on Stop.
	}
}

func (w *Worker) run(s *sender) {
	defer w.removeSender(s)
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
		if report == nil || s.mailbox {
			return
		}
		if settled, err := await[*pb.RecordPushResultResponse](w, w.start(s.deviceKey.tenant, s.user, report)); err != nil || !settled.More {
			return
		}
	}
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

// attempt composes and sends the device's next notification. It returns the result to record on the user's
// entity, or nil if there is none.
func (w *Worker) attempt(s *sender) *pb.RecordPushResultRequest {
	composed, err := await[*pb.ComposePushResponse](w, w.start(s.deviceKey.tenant, s.user, &pb.ComposePushRequest{DeviceId: s.device, Mailbox: s.mailbox}))
	if err != nil {
		w.metrics.unread.Inc()
	}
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
	n := composed.Notification
	phrase := composed.Phrase
	if translate := w.translators[composed.Language]; translate != nil && phrase != "" {
		phrase = translate(phrase)
	}
	n.Body += phrase
	var counted bool
	n.Badge, counted = w.badgeOf(s.deviceKey)
	text, _ := compact(n) // Encoding strings and numbers cannot fail.
	return &payload{ComposePushResponse: composed, tenant: s.tenant.name, target: s.deviceKey, text: text, counted: counted}
}

// compact encodes v as JSON without HTML escaping. Escaping expands "<" to 6 bytes, which could exceed the
// providers' payload limits.
func compact(v any) ([]byte, error) {
	var text bytes.Buffer
	e := json.NewEncoder(&text)
	e.SetEscapeHTML(false)
	err := e.Encode(v)
	return bytes.TrimSpace(text.Bytes()), err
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
