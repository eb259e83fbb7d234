package push

import (
	"slices"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/actors/user"
)

var queues = entity.TableBy[pb.PushQueueKey]()

var maxUnanswered = policy.NewInt("max_unanswered_pushes", 1000, policy.Setting[int]{Unit: "pushes", Min: 1, Max: 1_000_000,
	About: "is the number of pushes that a device can receive without connecting before it is throttled to one per conversation per hour. The default covers a busy week."})

const (
	// maxNotices limits the notifications tracked per device, and matches Android's per-app limit. When
	// the queue is full, the oldest notice is dropped without being sent or retracted.
	maxNotices = 50
	// queueTTL is how long a notification can be retracted. It matches how long providers store
	// undelivered pushes.
	queueTTL = 28 * day
	// giveUpAfter is how long delivery is retried before a notification is considered stale.
	giveUpAfter = day
	// remindAfter is how long the push service has to report a result before the notification is retried.
	// It covers the wait for a connection and one attempt, with some margin.
	remindAfter = 30 * time.Second
	// retryAfter is the delay after the first failure. It and remindAfter double with each retry, up to
	// maxBackoff.
	retryAfter = 5 * time.Second
	// maxBackoff caps all delays, including a provider's Retry-After. It is also the interval between
	// notifications for a throttled device, and for a tribe's posts.
	maxBackoff = time.Hour
	// maxRefusals is the number of consecutive rejections after which a Web Push device backs off.
	// Endpoints are user-supplied, so they may point at an unrelated server.
	maxRefusals = 3
)

// device is a device that has a push token, with a mutable copy of its queue.
type device struct {
	id    string
	token *pb.PushToken
	*pb.PushQueue
}

// devices returns the user's devices that have a token.
func devices(v entity.Viewer) (all []device) {
	for key, token := range tokens.Scan(v, nil) {
		if user.Devices.Has(v, pb.DeviceKey{Device: key.Device}) { // Old devices are evicted without an event, leaving their tokens.
			all = append(all, device{key.Device, token, queues.Edit(v, pb.PushQueueKey{Device: key.Device})})
		}
	}
	return all
}

func deviceOf(v entity.Viewer, id string) (d device, ok bool) {
	_, token := tokenOf(v, id)
	return device{id, token, queues.Edit(v, pb.PushQueueKey{Device: id})}, token != nil && user.Devices.Has(v, pb.DeviceKey{Device: id})
}

// isDeferred reports whether n is pending but must wait until its NotBefore time.
func isDeferred(v entity.Viewer, n *pb.PushNotice) bool {
	return n.PendingSince != 0 && until(v, n.NotBefore) > 0
}

// with returns a copy of the queued notice with n's tag, or n if there is none, extended to cover the seqs
// (after, through].
func (d device) with(n *pb.PushNotice, after, through uint64) *pb.PushNotice {
	if old := d.find(n); old != nil {
		n = old.CloneVT()
	}
	if n.PendingSince == 0 && through != 0 { // Skip earlier messages that were not queued.
		n.After = max(n.After, after)
	}
	n.Through = max(n.Through, through)
	return n
}

// find returns the notice with the same tag, or nil.
func (d device) find(like *pb.PushNotice) *pb.PushNotice {
	for _, n := range d.Notices {
		if n.ConversationId == like.ConversationId && n.Post == like.Post && n.Reminder == like.Reminder && n.Alert == like.Alert && n.Person == like.Person {
			return n
		}
	}
	return nil
}

// markPending queues n for delivery, evicting the oldest notice if the queue is full. hold is ignored if n
// is already pending and not held.
func (d device) markPending(tx *entity.Tx, n *pb.PushNotice, hold bool) {
	d.Turns++
	n.Turn = d.Turns
	n.Held = hold && (n.Held || n.PendingSince == 0)
	if n.PendingSince == 0 {
		n.PendingSince = tx.Now().UnixMilli()
	}
	d.remove(d.find(n))
	if len(d.Notices) >= maxNotices && d.Notices[0].PendingSince != 0 {
		tx.EmitAnonymous(&pb.PushGivenUp{})
	}
	d.Notices = append(d.Notices[max(0, len(d.Notices)+1-maxNotices):], n)
}

// finish clears n's pending state, and removes n if it no longer needs to be tracked. An attempt with an unknown
// outcome counts as shown, so that a later deletion retracts it.
func (d device) finish(v entity.Viewer, n *pb.PushNotice) {
	if n.Tried && n.ConversationId != 0 && n.Post == 0 {
		n.Shown = max(n.Shown, n.Chosen)
	}
	n.After = n.Through
	n.PendingSince = 0
	n.Held = false
	n.Tried = false
	if n.Shown == 0 && until(v, n.SilentUntil) == 0 {
		d.remove(n)
	}
}

func (d device) remove(n *pb.PushNotice) {
	d.Notices = slices.DeleteFunc(d.Notices, func(other *pb.PushNotice) bool { return other == n })
}

// next returns the first notice that is ready to send, or nil. Calls take priority.
func (d device) next(v entity.Viewer) *pb.PushNotice {
	ready := func(n *pb.PushNotice) bool { return n.PendingSince != 0 && !n.Held && !isDeferred(v, n) }
	i := slices.IndexFunc(d.Notices, func(n *pb.PushNotice) bool { return n.Ring != nil && ready(n) })
	if i < 0 {
		i = slices.IndexFunc(d.Notices, ready)
	}
	if i < 0 || d.pause(v) > 0 {
		return nil
	}
	return d.Notices[i]
}

// pause returns the device's remaining backoff.
func (d device) pause(v entity.Viewer) time.Duration { return until(v, d.NotBefore) }

// until returns the time remaining until notBefore. It returns 0 if that exceeds maxBackoff, which
// indicates a wrong clock.
func until(v entity.Viewer, notBefore int64) time.Duration {
	if left := time.UnixMilli(notBefore).Sub(v.Now()); left > 0 && left <= maxBackoff {
		return left
	}
	return 0
}

// nextAttempt returns the earliest time at which a held or deferred notice can be sent.
func (d device) nextAttempt(v entity.Viewer) time.Time {
	wait := maxBackoff
	for _, n := range d.Notices {
		switch {
		case isDeferred(v, n):
			wait = min(wait, until(v, n.NotBefore))
		case n.Held:
			wait = min(wait, foregroundUntil(v).Sub(v.Now()))
		}
	}
	return v.Now().Add(wait)
}

func (d device) isThrottled(v entity.Viewer) bool { return int(d.Unanswered) >= maxUnanswered.Of(v) }

func (d device) target() *pb.PushTarget {
	return &pb.PushTarget{DeviceId: d.id, Provider: d.token.Provider, Service: d.token.Service}
}

// backoff returns first, doubled for each retry so far, up to maxBackoff.
func (d device) backoff(first time.Duration) time.Duration { return doubled(first, d.Reminders) }

func doubled(first time.Duration, times uint32) time.Duration {
	const enough = 12 // Doublings needed to get from 1 second to maxBackoff.
	return min(first<<min(times, enough), maxBackoff)
}

// put stores the queue, and keeps a timer set while a notice is pending. After the consent is
// withdrawn, only security alerts get one immediate attempt, and then the token is deleted.
func (d device) put(tx *entity.Tx) {
	if !user.LastConsent(tx, purpose.Name).GetGiven() {
		d.NotBefore = 0
		d.Reminders = 0
		d.Notices = slices.DeleteFunc(d.Notices, func(n *pb.PushNotice) bool { return n.Alert == 0 || n.PendingSince == 0 || n.Tried })
		if len(d.Notices) == 0 {
			endTokens(tx, func(key pb.PushTokenKey, _ *pb.PushToken) bool { return key.Device == d.id })
			return
		}
	}
	key := pb.PushQueueKey{Device: d.id}
	req := &pb.RemindPushRequest{DeviceId: d.id}
	old, _ := queues.Get(tx, key)
	switch {
	case len(d.Notices) == 0 && d.Unanswered == 0 && d.Refusals == 0 && d.pause(tx) == 0:
		dropQueue(tx, d.id)
		return
	case !hasPending(d.PushQueue) && hasPending(old):
		tx.CancelTimer(key.AppendTo(nil), req)
	case !hasPending(d.PushQueue):
	case d.pause(tx) > 0:
		tx.TellAtAnonymous(key.AppendTo(nil), tx.Now().Add(d.pause(tx)), req)
	case d.next(tx) != nil:
		tx.TellAtAnonymous(key.AppendTo(nil), tx.Now().Add(d.backoff(remindAfter)), req)
	default:
		tx.TellAtAnonymous(key.AppendTo(nil), d.nextAttempt(tx), req)
	}
	d.EndsAt = tx.Now().Add(queueTTL).Truncate(day).UnixMilli()
	queues.Put(tx, key, d.CloneVT())
}

func hasPending(q *pb.PushQueue) bool {
	return slices.ContainsFunc(q.GetNotices(), func(n *pb.PushNotice) bool { return n.PendingSince != 0 })
}

func dropQueue(tx *entity.Tx, id string) {
	key := pb.PushQueueKey{Device: id}
	if old, ok := queues.Get(tx, key); ok {
		queues.Delete(tx, key)
		if hasPending(old) {
			tx.CancelTimer(key.AppendTo(nil), &pb.RemindPushRequest{})
		}
	}
}

// change applies edit to each device's queue, stores the changed queues, and wakes the push service if a
// notification is ready.
func change(tx *entity.Tx, all []device, edit func(d device) (changed bool)) {
	wake := false
	for _, d := range all {
		if edit(d) {
			d.put(tx)
			wake = wake || d.next(tx) != nil
		}
	}
	if wake {
		tx.EmitAnonymous(&pb.PushDue{})
	}
}

func due(v *entity.View, _ *pb.DuePushRequest) (*pb.DuePushResponse, error) {
	account, _ := user.Accounts.Get(v)
	resp := &pb.DuePushResponse{UserId: account.GetUserId()}
	for _, d := range devices(v) {
		if d.next(v) != nil {
			resp.Due = append(resp.Due, d.target())
		}
	}
	return resp, nil
}

func recordResult(tx *entity.Tx, req *pb.RecordPushResultRequest) (*pb.RecordPushResultResponse, error) {
	d, ok := deviceOf(tx, req.DeviceId)
	switch {
	case !ok || req.Notice == nil:
		return &pb.RecordPushResultResponse{}, nil
	case req.Outcome == pb.RecordPushResultRequest_REQUEUED:
		d.requeue(tx, req.Notice, req.Seq)
	case req.TokenTurn != d.token.Turn: // The result is for an older registration.
		return &pb.RecordPushResultResponse{More: d.next(tx) != nil}, nil
	case req.Outcome == pb.RecordPushResultRequest_DEAD:
		return &pb.RecordPushResultResponse{}, endTokenOf(tx, d.id)
	case req.Outcome == pb.RecordPushResultRequest_REFUSED:
		d.refused(tx, req.Notice)
	case req.Outcome == pb.RecordPushResultRequest_FAILED:
		asked := min(time.Duration(req.RetryAfterSeconds)*time.Second, maxBackoff)
		d.NotBefore = tx.Now().Add(max(asked, d.backoff(retryAfter))).UnixMilli()
		if n := d.find(req.Notice); n != nil {
			if n.Shown == 0 && !n.Tried || req.Notice.Preview < n.Preview {
				n.Preview = req.Notice.Preview
			}
			n.Tried = true
		}
	default:
		d.sent(tx, req)
	}
	d.put(tx)
	return &pb.RecordPushResultResponse{More: d.next(tx) != nil}, nil
}

// refused drops a notification that the provider rejected. If it was replacing a displayed notification,
// the notice stays pending, because the old one may need to be retracted.
func (d device) refused(tx *entity.Tx, was *pb.PushNotice) {
	d.Refusals++
	if d.Refusals >= maxRefusals && d.token.Provider == pb.PushAddress_WEB_PUSH {
		d.NotBefore = tx.Now().Add(doubled(retryAfter, d.Refusals-maxRefusals)).UnixMilli()
	}
	if n := d.find(was); n != nil {
		n.After = max(n.After, was.Through)
		if n.Turn == was.Turn && (n.Shown == 0 || was.After >= was.Through) {
			d.finish(tx, n)
		}
	}
}

// sent records a successful or unnecessary delivery. The notice stays pending if it changed during the
// attempt.
func (d device) sent(tx *entity.Tx, req *pb.RecordPushResultRequest) {
	if req.Outcome != pb.RecordPushResultRequest_OUTCOME_UNSPECIFIED {
		d.Reminders = 0
		d.Refusals = 0
		d.Unanswered = d.Unanswered + 1
	}
	n := d.find(req.Notice)
	if n == nil {
		return
	}
	n.After = max(n.After, req.Notice.Through)
	n.HandedTo = 0
	n.Tried = n.Tried || req.Notice.Tried
	switch {
	case req.Outcome == pb.RecordPushResultRequest_RETRACTED:
		n.Shown = 0
		n.Tried = false
	case req.Outcome == pb.RecordPushResultRequest_SHOWN && n.Post != 0:
		n.Shown = req.Notice.Through
		n.Preview = req.Notice.Preview
		n.Tried = false
	case req.Outcome == pb.RecordPushResultRequest_SHOWN:
		n.Shown = req.Seq
		n.Edited = req.Notice.Edited
		n.Preview = req.Notice.Preview
		n.Tried = false
	}
	// Throttle per notice, so that a busy group does not delay other chats. Do not throttle a notice that
	// changed during the attempt, because the change may be a deletion.
	// Posts are not urgent; mentions are pushed separately.
	digest := isInvitation(n) || n.Post == 0 && user.Tribes.Has(tx, pb.OwnTribeKey{Conversation: n.ConversationId})
	if (digest || d.isThrottled(tx) && n.Alert == 0) && n.Shown != 0 && n.Turn == req.Notice.Turn {
		n.NotBefore = tx.Now().Add(maxBackoff).UnixMilli()
	}
	if digest && req.Outcome == pb.RecordPushResultRequest_SHOWN && until(tx, n.SilentUntil) == 0 { // Edits and deletions reset NotBefore, but not SilentUntil.
		n.SilentUntil = tx.Now().Add(maxBackoff).UnixMilli()
	}
	if n.Turn == req.Notice.Turn {
		d.finish(tx, n)
	}
}

// remind retries a device's pending notifications. It runs when a backoff or the foreground state expires,
// or when the push service has not reported a result because of a crash or a backlog.
func remind(tx *entity.Tx, req *pb.RemindPushRequest) (*pb.RemindPushResponse, error) {
	d, ok := deviceOf(tx, req.DeviceId)
	if !ok {
		dropQueue(tx, req.DeviceId)
		return &pb.RemindPushResponse{}, nil
	}
	change(tx, []device{d}, func(d device) bool {
		if d.next(tx) != nil {
			d.Reminders++
		}
		for _, n := range slices.Clone(d.Notices) {
			switch {
			case n.PendingSince == 0:
			case tx.Now().Sub(time.UnixMilli(n.PendingSince)).Abs() > giveUpAfter:
				tx.EmitAnonymous(&pb.PushGivenUp{})
				d.finish(tx, n)
			case n.Held:
				n.Held = inForeground(tx)
			case n.NotBefore == 0:
				n.Tried = true
			}
		}
		return true
	})
	return &pb.RemindPushResponse{}, nil
}

func onReminderDue(tx *entity.Tx, due *pb.ReminderDue) error {
	now := uint64(tx.Now().UnixMilli())
	change(tx, devices(tx), func(d device) bool {
		d.markPending(tx, d.with(&pb.PushNotice{ConversationId: due.ConversationId, Post: due.Seq, Reminder: true}, now-1, now), inForeground(tx))
		return true
	})
	return nil
}

func review(tx *entity.Tx, req *pb.ReviewPushRequest) (*pb.ReviewPushResponse, error) {
	if tokens.Any(tx, nil) {
		tx.EmitAnonymous(&pb.PushDue{}) // Stops a handoff that is based on an earlier Peek; see mayHandOff.
	}
	recompose(tx, func(n *pb.PushNotice) bool { return n.ConversationId == req.ConversationId && n.Post == 0 })
	return &pb.ReviewPushResponse{}, nil
}

// onDialogLeft retracts a conversation's notifications, because a former member is not told when its
// messages are deleted.
func onDialogLeft(tx *entity.Tx, gone *pb.DialogLeft) error {
	recompose(tx, func(n *pb.PushNotice) bool {
		return n.ConversationId == gone.ConversationId && !survivesDeletion(noticeOf(tx, n))
	})
	return nil
}

func beforeDialogSideChanged(tx *entity.Tx, req *pb.DialogSideChangedRequest) error {
	if req.Side == pb.Side_CLOSED {
		recompose(tx, func(n *pb.PushNotice) bool { return n.ConversationId == req.ConversationId })
	}
	return nil
}

func beforeSetHidden(tx *entity.Tx, req *pb.SetHiddenRequest) error {
	if req.Hidden {
		recompose(tx, func(n *pb.PushNotice) bool { return n.ConversationId == req.ConversationId })
	}
	return nil
}

func onMessagesHidden(tx *entity.Tx, hidden *pb.MessagesHidden) error {
	if hidden.Through != 0 {
		recompose(tx, func(n *pb.PushNotice) bool { return n.ConversationId == hidden.ConversationId })
	}
	return nil
}

func beforeSyncDiscreet(tx *entity.Tx, req *pb.SyncDiscreetRequest) error {
	recompose(tx, func(n *pb.PushNotice) bool {
		return n.ConversationId == req.ConversationId && mayExceedPreview(tx, n, pb.PushSettings_NOTHING)
	})
	return nil
}

// mayExceedPreview is like exceedsPreview, but is also true if a push composed under the old setting may
// be in flight.
func mayExceedPreview(v entity.Viewer, n *pb.PushNotice, allowed pb.PushSettings_Preview) bool {
	return exceedsPreview(n, allowed) || n.PendingSince != 0 && !n.Held && !isDeferred(v, n)
}

// exceedsPreview reports whether a delivered or attempted notification reveals more than the allowed
// preview level.
func exceedsPreview(n *pb.PushNotice, allowed pb.PushSettings_Preview) bool {
	return (n.Shown != 0 || n.Tried) && n.Preview < allowed && !isAccountNotice(n)
}

// recompose queues the matching notices for immediate reevaluation, which retracts any that should no
// longer be shown.
func recompose(tx *entity.Tx, which func(*pb.PushNotice) bool) {
	change(tx, devices(tx), func(d device) (changed bool) {
		for _, n := range slices.Clone(d.Notices) {
			if which(n) {
				n.NotBefore = 0
				d.markPending(tx, n, false)
				changed = true
			}
		}
		return changed
	})
}
