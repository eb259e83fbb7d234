package push

import (
	"sync"
	"sync/atomic"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/invoke"
	"kith.example/actors/pb"
	"kith.example/internal/workgroup"
)

const (
	// handoffTimeout is how long a handoff may wait for a slot and for the provider's response, before it moves to the
	// device's queue. It limits the age of its text, and how long a provider can hold back the journal.
	handoffTimeout = time.Second
	// handoffsPerCore and minHandoffs set the number of senders above which new notifications are queued. They would
	// probably time out, which costs more.
	handoffsPerCore = 256
	minHandoffs     = 1024
)

// A roundAck acknowledges a round's events when the round and all of its handoffs have released it.
type roundAck struct {
	events []event
	holds  atomic.Int32
}

// newRoundAck returns a roundAck that the caller must release.
func newRoundAck(events []event) *roundAck {
	a := &roundAck{events: events}
	a.holds.Store(1)
	return a
}

func (a *roundAck) release() {
	if a.holds.Add(-1) == 0 {
		for _, e := range a.events {
			e.done(nil)
		}
	}
}

// A handoff is a notification that its user's entity has already recorded as shown. It must be settled.
type handoff struct {
	*pb.PushHandoff
	worker *Worker
	device deviceKey
	run    uint32
	ack    *roundAck
	timer  *time.Timer // requeues it after handoffTimeout

	settled    sync.Once
	isRequeued atomic.Bool
}

// runID identifies the Worker's current term as the consumer. It is never zero.
func (w *Worker) runID() uint32 { return (w.firstRun+uint32(w.epoch.Load()))<<1 | 1 }

func (w *Worker) acceptsHandoffs() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return len(w.senders) < max(w.deps.Cores*handoffsPerCore, minHandoffs)
}

// enqueue starts an Enqueue call. It passes the handoffs to their senders as the reply is released, so that they precede
// the retractions of all later commands.
func (w *Worker) enqueue(t entity.Tenant, ack *roundAck, req *pb.EnqueuePushRequest, isOwn bool) invoke.Future {
	user := req.Receiver.UserId
	result := make(chan entity.Result, 1)
	call, refused := w.deps.Registry.NewInternalCall(entity.UserCaller(t, user, ""), req)
	if refused != nil {
		result <- entity.Result{Err: refused}
		return result
	}
	done := func() {}
	if isOwn { // Another replica set does the work itself, and may be unreachable.
		done = w.admit()
	}
	w.node.Submit(call, func(r entity.Result) {
		done()
		reply, _ := r.Reply.(*pb.EnqueuePushResponse)
		for _, h := range reply.GetHandoffs() {
			ack.holds.Add(1)
			w.startHandoff(&handoff{
				PushHandoff: h,
				worker:      w,
				device:      deviceKey{tenant: t, user: user, device: h.Composed.Target.DeviceId},
				run:         req.Run,
				ack:         ack,
			})
		}
		result <- r
	})
	return result
}

// startHandoff starts a sender for h. If the device is busy or there is no room, it requeues h instead.
func (w *Worker) startHandoff(h *handoff) {
	w.mu.Lock()
	defer w.mu.Unlock()
	target := h.Composed.Target
	s := &sender{deviceKey: h.device, tenant: w.tenant(h.device.tenant), handoff: h}
	switch {
	case w.group.Context().Err() != nil: // The events stay unacknowledged.
	case s.tenant != nil && w.senders[h.device] == nil && w.enter(s, poolKeyOf(h.device.tenant, target)):
		h.timer = time.AfterFunc(w.handoffTimeout, func() { w.group.Go(func() { h.settle(false) }) })
		w.launch(s)
	default:
		w.group.Go(func() {
			h.settle(false)
			w.Dispatch(DueDevices{Tenant: h.device.tenant, User: h.device.user, Targets: []*pb.PushTarget{target}})
		})
	}
}

// settle ends the handoff, and requeues it unless it was accepted. Only the first call has an effect, and later calls
// wait for it.
func (h *handoff) settle(isAccepted bool) {
	h.settled.Do(func() {
		h.isRequeued.Store(!isAccepted)
		if isAccepted || h.requeue() {
			h.ack.release()
		}
	})
}

// requeue retries until the notification is in the device's queue. It returns false if the run ends first. The next run
// then repeats the round.
func (h *handoff) requeue() bool {
	w := h.worker
	req := &pb.RecordPushResultRequest{
		DeviceId: h.device.device,
		Notice:   h.Queued,
		Outcome:  pb.RecordPushResultRequest_REQUEUED,
		Seq:      h.Composed.Notification.Seq,
	}
	for w.runID() == h.run {
		_, err := await[*pb.RecordPushResultResponse](w, w.start(h.device.tenant, h.device.user, req))
		if !transient(err) {
			return true
		}
		if !workgroup.Sleep(w.group.Context(), overloadPause) {
			break
		}
	}
	return false
}
