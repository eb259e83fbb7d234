package push

import (
	"bytes"
	"context"
	"encoding/json"
	"time"

	"kith/actors/entity"
	"kith/actors/pb"
)

// attemptTimeout bounds an attempt, with the request for an access token if it needs one.
const attemptTimeout = 10 * time.Second

// An errand is a device that is owed something.
type errand struct {
	tenant       entity.Tenant
	user, device string
}

// A courier sends what one device is owed, one notification after the other, so that none overtakes its taking back.
type courier struct {
	errand
	tenant   *tenant
	lane     *lane
	receiver *receiver
	doubts   bool           // it is counted in tenant.doubters
	again    *pb.PushTarget // more was owed while it worked; Worker.mu guards it
}

// dispatch starts a courier for each device that has none.
func (w *Worker) dispatch(t entity.Tenant, user string, due []*pb.PushTarget) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, target := range due {
		w.hire(errand{t, user, target.DeviceId}, target)
	}
}

// hire starts a courier, or tells the one that the device has to go on. w.mu is held.
func (w *Worker) hire(e errand, target *pb.PushTarget) {
	if c := w.couriers[e]; c != nil {
		c.again = target
		return
	}
	c := &courier{errand: e, tenant: w.tenants[e.tenant]}
	switch {
	case c.tenant == nil || w.crew.Working().Err() != nil:
	case !w.enter(c, laneOf(e.tenant, target)):
		w.metrics.count(c.tenant, target.Provider, crowded)
	default:
		w.couriers[e] = c
		w.metrics.waiting.Inc()
		w.crew.Go(func() { w.run(c) }) // It ends when nothing is due, or with Stop.
	}
}

func (w *Worker) run(c *courier) {
	defer w.dismiss(c)
	for w.crew.Working().Err() == nil {
		release, ok := w.room(c)
		if !ok {
			w.metrics.count(c.tenant, c.lane.key.provider, crowded)
			return
		}
		var report *pb.SettlePushRequest
		if w.crew.Try(func() error { report = w.attempt(c); return nil }) != nil {
			w.metrics.unread.Inc()
		}
		release()
		if report == nil {
			return
		}
		if settled, err := await[*pb.SettlePushResponse](w, w.start(c.errand.tenant, c.user, report)); err != nil || !settled.More {
			return
		}
	}
}

func (w *Worker) dismiss(c *courier) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.leave(c)
	delete(w.couriers, c.errand)
	w.metrics.waiting.Dec()
	if c.again != nil {
		w.hire(c.errand, c.again)
	}
}

// attempt has the next notification composed, and sends it. It returns what the receiver has to record, or nil.
func (w *Worker) attempt(c *courier) *pb.SettlePushRequest {
	composed, err := await[*pb.ComposePushResponse](w, w.start(c.errand.tenant, c.user, &pb.ComposePushRequest{DeviceId: c.device}))
	if err != nil {
		w.metrics.unread.Inc()
	}
	if composed.GetNotice() == nil {
		return nil
	}
	if to := composed.Target; c.lane.key != laneOf(c.errand.tenant, to) {
		// The device has another token now. Its provider must not use the room of this one, or spoil its name.
		w.dispatch(c.errand.tenant, c.user, []*pb.PushTarget{to})
		return nil
	}
	report := &pb.SettlePushRequest{DeviceId: c.device, Notice: composed.Notice, TokenTurn: composed.TokenTurn}
	if composed.Notification == nil {
		return report
	}
	kind := composed.Address.Provider
	a := answer{outcome: unconfigured}
	if to := c.tenant.providers[kind]; to != nil {
		a = w.send(c, to, w.pack(c, composed))
	}
	w.metrics.count(c.tenant, kind, a.outcome)
	switch {
	case a.outcome == interrupted:
		return nil
	case a.dead:
		report.Outcome = pb.SettlePushRequest_DEAD
	case a.retry:
		report.Outcome, report.RetryAfterSeconds = pb.SettlePushRequest_FAILED, a.afterSeconds
	case a.outcome == refused:
		report.Outcome = pb.SettlePushRequest_REFUSED
	case a.outcome == accepted && composed.Notification.Type == show:
		report.Outcome, report.Seq = pb.SettlePushRequest_SHOWN, composed.Notification.Seq
	case a.outcome == accepted:
		report.Outcome = pb.SettlePushRequest_TAKEN_BACK
	}
	return report
}

// pack translates a notification, and adds the badge: the number that the app itself shows.
func (w *Worker) pack(c *courier, composed *pb.ComposePushResponse) *parcel {
	n, phrase := composed.Notification, composed.Phrase
	if translate := w.words[composed.Language]; translate != nil && phrase != "" {
		phrase = translate(phrase)
	}
	n.Body += phrase
	var counted bool
	n.Badge, counted = w.badgeOf(c.errand)
	text, _ := compact(n) // It has only strings and numbers.
	return &parcel{ComposePushResponse: composed, tenant: c.tenant.name, errand: c.errand, text: text, counted: counted}
}

// compact returns JSON in which "<" takes one byte and not six, or a text full of them would be too long for the providers.
func compact(v any) ([]byte, error) {
	var text bytes.Buffer
	e := json.NewEncoder(&text)
	e.SetEscapeHTML(false)
	err := e.Encode(v)
	return bytes.TrimSpace(text.Bytes()), err
}

func (w *Worker) send(c *courier, to provider, p *parcel) answer {
	ctx, cancel := context.WithTimeout(w.crew.Finishing(), w.attemptFor)
	defer cancel()
	begun := time.Now()
	a := to.send(ctx, p)
	if a.status == 0 && w.crew.Finishing().Err() != nil {
		return answer{outcome: interrupted}
	}
	w.metrics.took.Observe(time.Since(begun).Seconds())
	w.learn(c, a, time.Since(begun))
	return a
}
