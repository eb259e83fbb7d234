package botupdates

import (
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

func poll(tx *entity.Tx, req *pb.PollBotUpdatesRequest) (*pb.PollBotUpdatesResponse, error) {
	if _, err := user.RequireBot(tx); err != nil {
		return nil, err
	}
	if webhooks.Has(tx) {
		return nil, errWebhookActive
	}
	q := queues.Edit(tx)
	through := confirmable(q, req)
	confirmed := removeWhile(tx, q, func(u *pb.BotUpdate) bool {
		if req.Offset < 0 {
			return int64(q.Pending)+req.Offset > 0
		}
		return u.Id <= through
	})
	if len(confirmed) > 0 && req.Offset > 0 && uint64(req.Offset) <= q.GivenThrough+1 {
		q.OffsetUnverified = false // The bot has caught up with this incarnation's IDs.
	}
	for _, u := range confirmed {
		if req.Offset >= 0 { // A negative offset skips updates that the bot has not seen.
			signalConfirmed(tx, u)
		}
	}
	if changed := setAllowed(q, req.Allowed); changed || len(confirmed) > 0 {
		queues.Put(tx, q)
	}
	tx.SignalAnonymous(nil, &pb.BotPollStarted{PollId: req.PollId})
	return &pb.PollBotUpdatesResponse{Pending: q.Pending, Confirmed: uint32(len(confirmed)), More: len(confirmed) == maxRemoved}, nil
}

// confirmable returns the ID of the last update that a positive offset confirms.
func confirmable(q *pb.BotQueue, req *pb.PollBotUpdatesRequest) uint64 {
	switch last := uint64(req.Offset) - 1; {
	case req.Offset <= 0 || last > q.LastId: // An offset beyond the queue comes from another server or predates a restore.
		return 0
	case req.ReportsGiven && q.OffsetUnverified: // A restore can reuse IDs, despite restoreGap.
		return min(last, q.GivenThrough)
	default:
		return last
	}
}

func read(v *entity.View, req *pb.ReadBotUpdatesRequest) (*pb.ReadBotUpdatesResponse, error) {
	if _, err := user.RequireBot(v); err != nil {
		return nil, err
	}
	resp := &pb.ReadBotUpdatesResponse{Queue: queues.Edit(v)}
	resp.Webhook, _ = webhooks.Get(v)
	skip := map[uint64]bool{}
	for _, chat := range req.SkipChats {
		skip[chat] = true
	}
	examined := 0
	for _, u := range scan(v, resp.Queue) {
		examined++
		if examined > user.BotQueueWindow || len(resp.Updates) == int(min(req.Limit, user.MaxBotUpdates)) {
			break
		}
		if skip[user.BotUpdateChat(u)] {
			continue
		}
		resp.Updates = append(resp.Updates, u)
		if req.OnePerChat {
			skip[user.BotUpdateChat(u)] = true
		}
	}
	return resp, nil
}

func confirm(tx *entity.Tx, req *pb.ConfirmBotUpdatesRequest) (*pb.ConfirmBotUpdatesResponse, error) {
	if q := queues.Edit(tx); q.OffsetUnverified && req.GivenThrough > q.GivenThrough {
		q.GivenThrough = req.GivenThrough
		queues.Put(tx, q)
	}
	for _, id := range req.Ids {
		key := pb.BotUpdateKey{Update: id}
		u, ok := updates.Get(tx, key)
		if !ok {
			continue
		}
		updates.Delete(tx, key)
		q := queues.Edit(tx)
		q.Pending--
		queues.Put(tx, q) // The next Poll or Maintain advances RemovedThrough.
		signalConfirmed(tx, u)
	}
	return &pb.ConfirmBotUpdatesResponse{}, nil
}

func signalConfirmed(tx *entity.Tx, u *pb.BotUpdate) {
	if u.Kind == pb.BotUpdate_SUCCESSFUL_PAYMENT {
		tx.SignalAnonymous(nil, &pb.BotPaymentUpdateConfirmed{Update: u})
	}
}
