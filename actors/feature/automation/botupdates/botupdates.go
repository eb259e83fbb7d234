// Package botupdates implements the update queue of a bot, and stores its webhook. Package botapi delivers
// the updates.
//
// An update is one row and no event. Signals wake the long poll or the webhook worker that delivers it.
// A journal consumer would need an event per update, and would order deliveries by bot instead of by chat.
// Each poll is a command, so in a cluster even an empty poll adds a Raft entry.
package botupdates

import (
	"fmt"
	"iter"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

// Feature implements the BotUpdates service.
var Feature = entity.Feature{Name: "botupdates", Parts: []entity.Part{
	entity.Command(enqueue),
	entity.Command(poll),
	entity.Query(read),
	entity.Command(confirm),
	entity.Command(setWebhook),
	entity.Command(recordFailure),
	entity.Command(maintain),
	entity.Before(beforeSetToken),
	entity.Verify(pb.Kind_USER, verify),
}}

var (
	updates  = entity.TableBy[pb.BotUpdateKey]()
	queues   = entity.OneRow[pb.BotQueue]()
	webhooks = entity.OneRow[pb.BotWebhook]()
)

const (
	// updateTTL is how long an unconfirmed update is kept, as in Telegram.
	updateTTL = 24 * time.Hour
	// maxPending limits a queue to about 6 MB. Beyond it, the oldest updates are dropped.
	maxPending = 100_000
	// maxRemoved limits the updates that one Step removes to half of the lowest step_writes.
	maxRemoved = 500
	// restoreGap is the number of IDs to skip after a restore. The bot may have seen them already, so it would
	// discard new updates as duplicates. IDs must stay small, because some libraries store them in 32 bits.
	restoreGap = 10_000_000
	// minResumeDelay and maxResumeDelay bound the interval at which the timer wakes the webhook worker. The
	// interval grows with the age of the oldest update, so a webhook that is down causes few writes.
	minResumeDelay, maxResumeDelay = 2 * time.Second, 30 * time.Second
)

func enqueue(tx *entity.Tx, req *pb.EnqueueBotUpdatesRequest) (*pb.EnqueueBotUpdatesResponse, error) {
	if _, err := user.RequireBot(tx); err != nil {
		return nil, err
	}
	q := queues.Edit(tx)
	if q.Incarnation != 0 && q.Incarnation != tx.Incarnation() {
		q.LastId += restoreGap
	}
	if q.Incarnation != tx.Incarnation() { // A backup from before the bot's first update has no queue.
		q.OffsetUnverified = true
		q.GivenThrough = 0
	}
	q.Incarnation = tx.Incarnation()
	before := q.Pending
	for _, u := range req.Updates {
		if !isAllowed(q, u.Kind) {
			continue
		}
		q.LastId++
		q.Pending++
		u = u.CloneVT()
		u.Id = q.LastId
		u.At = tx.Now().UnixMilli()
		updates.Put(tx, pb.BotUpdateKey{Update: u.Id}, u)
	}
	if q.Pending == before {
		return &pb.EnqueueBotUpdatesResponse{}, nil
	}
	if q.Pending > maxPending {
		removeWhile(tx, q, func(*pb.BotUpdate) bool { return q.Pending > maxPending })
	}
	if !q.TimerSet {
		setTimer(tx, q)
	}
	queues.Put(tx, q)
	if before == 0 || webhooks.Has(tx) { // A long poll waits only on an empty queue.
		signalPending(tx, q)
	}
	return &pb.EnqueueBotUpdatesResponse{}, nil
}

func maintain(tx *entity.Tx, req *pb.MaintainBotQueueRequest) (*pb.MaintainBotQueueResponse, error) {
	q := queues.Edit(tx)
	expired := removeWhile(tx, q, func(u *pb.BotUpdate) bool { return age(tx, u) >= updateTTL })
	if len(expired) == maxRemoved {
		tx.Continue(req)
	} else {
		setTimer(tx, q)
		signalPending(tx, q)
	}
	queues.Put(tx, q)
	return &pb.MaintainBotQueueResponse{}, nil
}

// setTimer schedules Maintain unless the queue is empty. Confirming updates leaves the timer in place, so a
// busy bot does not rewrite it for every update.
func setTimer(tx *entity.Tx, q *pb.BotQueue) {
	q.TimerSet = q.Pending > 0
	for _, oldest := range scan(tx, q) {
		delay := updateTTL - age(tx, oldest)
		if webhooks.Has(tx) {
			delay = min(delay, max(minResumeDelay, age(tx, oldest)), maxResumeDelay)
		}
		tx.TellAtAnonymous(nil, tx.Now().Add(max(delay, time.Second)), &pb.MaintainBotQueueRequest{})
		break
	}
}

// age returns an absolute value, so that an update that was stored while the clock was ahead also expires.
func age(tx *entity.Tx, u *pb.BotUpdate) time.Duration {
	return tx.Now().Sub(time.UnixMilli(u.At)).Abs()
}

func signalPending(tx *entity.Tx, q *pb.BotQueue) {
	if q.Pending > 0 {
		tx.SignalAnonymous(nil, &pb.BotUpdatesPending{Webhook: webhooks.Has(tx)})
	}
}

// removeWhile removes up to maxRemoved of the oldest updates for as long as they match, and returns them.
// The caller must store q.
func removeWhile(tx *entity.Tx, q *pb.BotQueue, match func(*pb.BotUpdate) bool) (removed []*pb.BotUpdate) {
	for key, u := range scan(tx, q) {
		if len(removed) == maxRemoved || !match(u) {
			q.RemovedThrough = u.Id - 1
			return removed
		}
		updates.Delete(tx, key)
		q.Pending--
		removed = append(removed, u)
	}
	q.RemovedThrough = q.LastId
	return removed
}

// scan yields the pending updates, oldest first.
func scan(v entity.Viewer, q *pb.BotQueue) iter.Seq2[pb.BotUpdateKey, *pb.BotUpdate] {
	return updates.ScanRange(v, pb.BotUpdateKey{Update: q.RemovedThrough + 1}, pb.BotUpdateKey{Update: q.LastId + 1})
}

func verify(v *entity.View, report func(string)) {
	q, _ := queues.Get(v)
	if rows := updates.Count(v, nil); rows != int(q.GetPending()) {
		report(fmt.Sprintf("The bot's queue counts %d updates, but has %d.", q.GetPending(), rows))
	}
}
