package push

import (
	"slices"
	"time"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/user"
)

var queues = entity.TableBy[pb.PushQueueKey]()

var maxUnanswered = entity.NewCount("max_unanswered_pushes", 1000, entity.Setting[int]{Unit: "pushes", Least: 1, Most: 1_000_000,
	About: "is the number of pushes after which a device that has not connected gets only one an hour. 1,000: a busy week."})

const (
	// maxNotices bounds the notifications that are known for one device. The oldest one makes room, and is then
	// neither sent nor taken back. 50: as many as Android shows of one app.
	maxNotices = 50
	// queueLasts is how long a notification can be taken back. Providers keep one for so long.
	queueLasts = 28 * day
	// giveUpAfter is how long a notification is tried. After a day it is no news.
	giveUpAfter = day
	// remindAfter is the time that the gateway has for a notification before it is reminded: its wait for a
	// connection, an attempt, and some to spare.
	remindAfter = 30 * time.Second
	// retryAfter is the pause after the first failure. Both double with each reminder, up to longestPause.
	retryAfter = 5 * time.Second
	// longestPause also bounds what a provider can ask for, and is the pause of a device that does not connect.
	longestPause = time.Hour
)

// A device is one that can be notified, with a copy of its queue.
type device struct {
	id    string
	token *pb.PushToken
	*pb.PushQueue
}

// devices returns the user's devices that have a token.
func devices(v entity.Viewer) (all []device) {
	for key, token := range tokens.Scan(v, nil) {
		if user.Devices.Has(v, pb.DeviceKey{Device: key.Device}) { // An old one leaves the list without an event.
			all = append(all, device{key.Device, token, queues.Edit(v, pb.PushQueueKey{Device: key.Device})})
		}
	}
	return all
}

func deviceOf(v entity.Viewer, id string) (d device, ok bool) {
	_, token := tokenOf(v, id)
	return device{id, token, queues.Edit(v, pb.PushQueueKey{Device: id})}, token != nil && user.Devices.Has(v, pb.DeviceKey{Device: id})
}

// owe writes nothing if the user is not to be notified, or was already.
func owe(tx *entity.Tx, req *pb.OwePushRequest) (*pb.OwePushResponse, error) {
	if err := user.RequireSelf(tx); err != nil {
		return nil, err
	}
	all, resp := devices(tx), &pb.OwePushResponse{}
	notices := make([]*pb.PushNotice, len(all))
	for i, d := range all {
		notices[i] = d.with(req.ConversationId, 0, req.News.GetAfter(), req.News.GetThrough())
	}
	seen := look(tx, notices)
	for i, d := range all {
		n := notices[i]
		switch todo := decide(tx, d, n, seen[req.ConversationId]); {
		case todo.show != nil:
			n.Chosen = todo.show.Seq
			d.mark(tx, n, attends(tx))
		case todo.takeBack || n.OwedAt != 0 && req.News.GetDeleted(): // An attempt may be on its way.
			d.mark(tx, n, false)
		default:
			continue
		}
		if d.put(tx); d.next(tx) != nil {
			resp.Due = append(resp.Due, d.target())
		} else if d.slowed(tx) {
			resp.Slowed++
		}
	}
	return resp, nil
}

// with returns a copy of the notice for a tag that also covers a range of messages.
func (d device) with(conversation, post, after, through uint64) *pb.PushNotice {
	n := &pb.PushNotice{ConversationId: conversation, Post: post}
	if old := d.find(n); old != nil {
		n = old.CloneVT()
	}
	if n.OwedAt == 0 && through != 0 { // What came in between was not to be pushed.
		n.After = max(n.After, after)
	}
	n.Through = max(n.Through, through)
	return n
}

// find returns the notice with the same tag, or nil.
func (d device) find(like *pb.PushNotice) *pb.PushNotice {
	for _, n := range d.Notices {
		if n.ConversationId == like.ConversationId && n.Post == like.Post {
			return n
		}
	}
	return nil
}

// mark says that something has to be sent for a notice. One that is on its way already is not held.
func (d device) mark(tx *entity.Tx, n *pb.PushNotice, hold bool) {
	d.Turns++
	n.Turn, n.Held = d.Turns, hold && (n.Held || n.OwedAt == 0)
	if n.OwedAt == 0 {
		n.OwedAt = tx.Now().UnixMilli()
	}
	d.remove(d.find(n))
	d.Notices = append(d.Notices[max(0, len(d.Notices)+1-maxNotices):], n)
}

// finish says that nothing has to be sent for a notice any more.
func (d device) finish(n *pb.PushNotice) {
	n.After, n.OwedAt, n.Held, n.Tried = n.Through, 0, false, false
	if n.Shown == 0 {
		d.remove(n)
	}
}

func (d device) remove(n *pb.PushNotice) {
	d.Notices = slices.DeleteFunc(d.Notices, func(other *pb.PushNotice) bool { return other == n })
}

// next returns the notice for which something can be sent now, or nil.
func (d device) next(v entity.Viewer) *pb.PushNotice {
	i := slices.IndexFunc(d.Notices, func(n *pb.PushNotice) bool { return n.OwedAt != 0 && !n.Held })
	if i < 0 || d.pause(v) > 0 {
		return nil
	}
	return d.Notices[i]
}

// pause returns how long nothing may be sent. A longer one than can be was set by a clock that was ahead.
func (d device) pause(v entity.Viewer) time.Duration {
	if left := time.UnixMilli(d.NotBefore).Sub(v.Now()); left > 0 && left <= longestPause {
		return left
	}
	return 0
}

func (d device) slowed(v entity.Viewer) bool { return int(d.Unanswered) >= maxUnanswered.Of(v) }

func (d device) target() *pb.PushTarget {
	return &pb.PushTarget{DeviceId: d.id, Provider: d.token.Provider, Service: d.token.Service}
}

// doubled returns a pause that grows with the reminders that the device has needed.
func (d device) doubled(first time.Duration) time.Duration {
	const enough = 12 // To reach longestPause from a second.
	return min(first<<min(d.Reminders, enough), longestPause)
}

// put stores the queue, and sets the timer that is there for as long as anything is owed.
func (d device) put(tx *entity.Tx) {
	key, req := pb.PushQueueKey{Device: d.id}, &pb.RemindPushRequest{DeviceId: d.id}
	old, _ := queues.Get(tx, key)
	switch {
	case len(d.Notices) == 0 && d.Unanswered == 0 && d.pause(tx) == 0:
		dropQueue(tx, d.id)
		return
	case !owes(d.PushQueue) && owes(old):
		tx.CancelTold(key.AppendTo(nil), req)
	case !owes(d.PushQueue):
	case d.pause(tx) > 0:
		tx.TellAtUnsigned(key.AppendTo(nil), tx.Now().Add(d.pause(tx)), req)
	case d.next(tx) != nil:
		tx.TellAtUnsigned(key.AppendTo(nil), tx.Now().Add(d.doubled(remindAfter)), req)
	default:
		tx.TellAtUnsigned(key.AppendTo(nil), attendsUntil(tx), req)
	}
	d.EndsAt = tx.Now().Add(queueLasts).Truncate(day).UnixMilli()
	queues.Put(tx, key, d.CloneVT())
}

func owes(q *pb.PushQueue) bool {
	return slices.ContainsFunc(q.GetNotices(), func(n *pb.PushNotice) bool { return n.OwedAt != 0 })
}

func dropQueue(tx *entity.Tx, id string) {
	key := pb.PushQueueKey{Device: id}
	if old, ok := queues.Get(tx, key); ok {
		queues.Delete(tx, key)
		if owes(old) {
			tx.CancelTold(key.AppendTo(nil), &pb.RemindPushRequest{})
		}
	}
}

// change lets edit change the queues of devices, and wakes the gateway if something can be sent then.
func change(tx *entity.Tx, all []device, edit func(d device) (changed bool)) {
	wake := false
	for _, d := range all {
		if edit(d) {
			d.put(tx)
			wake = wake || d.next(tx) != nil
		}
	}
	if wake {
		tx.EmitUnsigned(&pb.PushDue{})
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

func settle(tx *entity.Tx, req *pb.SettlePushRequest) (*pb.SettlePushResponse, error) {
	d, ok := deviceOf(tx, req.DeviceId)
	switch {
	case !ok || req.Notice == nil:
		return &pb.SettlePushResponse{}, nil
	case req.TokenTurn != d.token.Turn: // The device has registered again meanwhile, and may have another queue.
		return &pb.SettlePushResponse{More: d.next(tx) != nil}, nil
	case req.Outcome == pb.SettlePushRequest_DEAD:
		endTokens(tx, func(key pb.PushTokenKey, _ *pb.PushToken) bool { return key.Device == d.id })
		return &pb.SettlePushResponse{}, nil
	case req.Outcome == pb.SettlePushRequest_FAILED:
		asked := min(time.Duration(req.RetryAfterSeconds)*time.Second, longestPause)
		d.NotBefore = tx.Now().Add(max(asked, d.doubled(retryAfter))).UnixMilli()
		if n := d.find(req.Notice); n != nil {
			n.Tried = true
		}
	default:
		d.sent(tx, req)
	}
	d.put(tx)
	return &pb.SettlePushResponse{More: d.next(tx) != nil}, nil
}

// sent records an attempt that needs no other. If the notice has changed meanwhile, it stays owed.
func (d device) sent(tx *entity.Tx, req *pb.SettlePushRequest) {
	if req.Outcome != pb.SettlePushRequest_OUTCOME_UNSPECIFIED {
		if d.Reminders, d.Unanswered = 0, d.Unanswered+1; d.slowed(tx) {
			d.NotBefore = tx.Now().Add(longestPause).UnixMilli()
		}
	}
	n := d.find(req.Notice)
	if n == nil {
		return
	}
	switch n.After = max(n.After, req.Notice.Through); {
	case req.Outcome == pb.SettlePushRequest_TAKEN_BACK:
		n.Shown, n.Tried = 0, false
	case req.Outcome == pb.SettlePushRequest_SHOWN && n.Post != 0:
		n.Shown, n.Tried = req.Notice.Through, false
	case req.Outcome == pb.SettlePushRequest_SHOWN:
		n.Shown, n.Tried = req.Seq, false
	}
	if n.Turn == req.Notice.Turn {
		d.finish(n)
	}
}

// remind runs after a pause, after the person has stopped to say that they are there, and if the gateway has not settled
// a notification, because of a crash or because too many were waiting.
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
			case n.OwedAt == 0:
			case tx.Now().Sub(time.UnixMilli(n.OwedAt)).Abs() > giveUpAfter:
				d.finish(n)
			case n.Held:
				n.Held = attends(tx)
			case !d.slowed(tx):
				n.Tried = true
			}
		}
		return true
	})
	return &pb.RemindPushResponse{}, nil
}

// activityChanged owes a notification for each post at which somebody has just answered or mentioned the user.
func activityChanged(tx *entity.Tx, _ *pb.ActivityChanged) error {
	now := tx.Now().UnixMilli()
	change(tx, devices(tx), func(d device) (changed bool) {
		for key, row := range user.PostNotices.Scan(tx, nil) {
			if row.Unread && row.At == now && activityPhrase(tx, row) != "" {
				d.mark(tx, d.with(key.Conversation, key.Post, uint64(now-1), uint64(now)), attends(tx))
				changed = true
			}
		}
		return changed
	})
	return nil
}

func left(tx *entity.Tx, gone *pb.DialogLeft) error { return shut(tx, gone.ConversationId) }

func turning(tx *entity.Tx, req *pb.DialogTurnedRequest) error {
	if req.Side != pb.Side_CLOSED {
		return nil
	}
	return shut(tx, req.ConversationId)
}

// shut takes back what devices show of a conversation that the user has left or closed, because they would not hear if it is revoked.
func shut(tx *entity.Tx, id uint64) error {
	change(tx, devices(tx), func(d device) (changed bool) {
		for _, n := range slices.Clone(d.Notices) {
			if n.ConversationId == id {
				d.mark(tx, n, false)
				changed = true
			}
		}
		return changed
	})
	return nil
}
