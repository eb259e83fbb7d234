package push

import (
	"slices"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

// A handoff records a notification before it is sent, so that a push takes one command and no timer. A record made
// afterward would be lost in a crash, and with it the retraction. The service acknowledges the message's event only
// after the provider has accepted the notification or it is back in the queue, so a crash repeats the round.

// enqueue hands off or queues notifications for a range of messages. It writes nothing if they are suppressed or were
// already sent. It reads the conversation first, because a blocked sender could otherwise displace other
// notifications.
func enqueue(tx *entity.Tx, req *pb.EnqueuePushRequest) (*pb.EnqueuePushResponse, error) {
	if err := user.RequireSelf(tx); err != nil {
		return nil, err
	}
	all := devices(tx)
	resp := &pb.EnqueuePushResponse{}
	notices := make([]*pb.PushNotice, len(all))
	for i, d := range all {
		notices[i] = d.noticeFor(tx, req)
	}
	seen, isRead := req.Receiver.GetPeek(), true
	switch {
	case seen != nil:
	case req.News.GetDeleted() || slices.ContainsFunc(notices, func(n *pb.PushNotice) bool { return !isDeferred(tx, n) }):
		seen = loadViews(tx, notices)[req.ConversationId]
	default: // Deferred notices are evaluated at delivery, to avoid rereading a growing range.
		isRead = false
	}
	handsOff := mayHandOff(tx, req)
	for i, d := range all {
		n := notices[i]
		wasPending := n.PendingSince != 0
		if !isRead {
			d.markPending(tx, n, n.Held)
		} else if !d.consider(tx, n, seen, req.News.GetDeleted()) {
			continue
		}
		n.HandedTo = req.Run
		if handsOff && !wasPending {
			if handoff := d.handOff(tx, n, seen); handoff != nil {
				resp.Handoffs = append(resp.Handoffs, handoff)
			}
		}
		d.put(tx)
		if d.next(tx) != nil {
			resp.Due = append(resp.Due, d.target())
		} else if d.isThrottled(tx) && n.PendingSince != 0 {
			resp.Slowed++
		}
	}
	return resp, nil
}

// noticeFor returns a copy of the conversation's notice that covers the request's messages. If an earlier run of the
// service took one of them and did not acknowledge it, that message is pushed again, without a sound. A notice that
// was ready in an earlier run may have been in flight, so it counts as tried.
func (d device) noticeFor(v entity.Viewer, req *pb.EnqueuePushRequest) *pb.PushNotice {
	after, through := req.News.GetAfter(), req.News.GetThrough()
	n := d.with(&pb.PushNotice{ConversationId: req.ConversationId}, after, through)
	if n.HandedTo == req.Run {
		return n
	}
	if n.HandedTo != 0 && after < n.Shown && n.Shown <= through {
		n.After = min(n.After, n.Shown-1)
	}
	n.Tried = n.Tried || n.PendingSince != 0 && !n.Held && !isDeferred(v, n)
	return n
}

// consider marks n as pending if it needs a push or a retraction, and reports whether it did so.
func (d device) consider(tx *entity.Tx, n *pb.PushNotice, seen *pb.PushPeekResponse, deleted bool) bool {
	if wasEdited(n, seen) { // Rewind, so that the edited message is pushed again.
		n.After = min(n.After, n.Shown-1)
	}
	stale := n.Shown != 0 && (isGone(n, seen) || isOutdated(tx, n, seen))
	if stale {
		n.NotBefore = 0
	}
	switch todo := decide(tx, d, n, seen); {
	case todo.show != nil:
		n.Chosen = todo.show.Seq
		d.markPending(tx, n, inForeground(tx) && !stale)
	case todo.retract || n.PendingSince != 0 && deleted: // A push of the deleted message may be in flight.
		d.markPending(tx, n, false)
	default:
		return false
	}
	return true
}

// mayHandOff reports whether the user's notifications can be sent without reading the conversation again. The user's log
// must not have grown since Receivers. Otherwise, the user may have left or cleared the chat in between, when there was
// no notice to retract.
func mayHandOff(tx *entity.Tx, req *pb.EnqueuePushRequest) bool {
	return req.HandOff && req.Receiver.GetUserSeq() == tx.Head().Seq && user.LastConsent(tx, purpose.Name).GetGiven()
}

// handOff composes the notification for the pending notice n, and records it as shown. It returns nil if n has to wait,
// if the device's last attempt failed, or for a retraction, which a repeated round could not recover.
func (d device) handOff(tx *entity.Tx, n *pb.PushNotice, seen *pb.PushPeekResponse) *pb.PushHandoff {
	if d.next(tx) != n || d.Reminders != 0 || d.Refusals != 0 {
		return nil
	}
	composed := d.compose(&tx.View, n.CloneVT(), seen)
	if composed.Notification.GetType() != "show" {
		return nil
	}
	handoff := &pb.PushHandoff{Composed: composed, Queued: n.CloneVT()}
	d.sent(tx, &pb.RecordPushResultRequest{Notice: composed.Notice, Outcome: pb.RecordPushResultRequest_SHOWN, Seq: composed.Notification.Seq})
	n.HandedTo = handoff.Queued.HandedTo
	return handoff
}

// requeue reverts the handoff of the message at seq. The notice keeps its turn unless it has changed since, so that the
// result of an attempt in flight still applies.
func (d device) requeue(tx *entity.Tx, queued *pb.PushNotice, seq uint64) {
	d.Unanswered = max(d.Unanswered, 1) - 1
	n := d.find(queued)
	if n == nil { // The user has read the chat on this device.
		return
	}
	if n.Shown == seq {
		n.Shown = queued.Shown
		n.Edited = queued.Edited
		n.Preview = queued.Preview
		n.Tried = queued.Tried
		n.NotBefore = queued.NotBefore
		n.SilentUntil = queued.SilentUntil
	}
	n.After = min(n.After, queued.After)
	isUnchanged := n.Turn == queued.Turn
	d.markPending(tx, n, false)
	if isUnchanged {
		n.Turn = queued.Turn
	}
}
