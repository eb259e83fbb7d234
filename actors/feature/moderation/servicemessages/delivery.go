package servicemessages

import (
	"cmp"
	"slices"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

const (
	// maxBatchUsers and maxBatchBytes limit a batch, and therefore the rate of a delivery: its timer fires about
	// once per second.
	maxBatchUsers = 500
	maxBatchBytes = 1 << 20
	// scanRetryDelay is the pause after a store fails to list its users.
	scanRetryDelay = time.Minute
	// dryRunTTL is how long the result of a dry run is available.
	dryRunTTL = time.Hour
)

// start assigns an ID to m, stores it and schedules its first batch.
func start(tx *entity.Tx, m *pb.ServiceMessage, audience *pb.ServiceAudience) {
	count := counters.Edit(tx)
	count.LastId++
	count.Active++
	counters.Put(tx, count)

	first := &pb.SendServiceBatchRequest{Id: count.LastId}
	for _, id := range slices.Compact(slices.Sorted(slices.Values(audience.UserIds))) {
		first.Users = append(first.Users, tx.Person(id).Number)
	}
	if len(first.Users) == 0 {
		first.From = entity.FirstNumber(tx.Self().Tenant, pb.Kind_USER, 0)
	}
	m.Id = first.Id
	m.State = pb.ServiceMessage_SENDING
	m.StartedAt = tx.Now().UnixMilli()
	m.Listed = uint32(len(first.Users))
	m.ExistedAt = cmp.Or(audience.ExistedAt, tx.MaxNow().UnixMilli())
	schedule(tx, m, first)
}

// schedule stores m and queues its next batch. A delivery uses a yielding timer, which the host defers while
// earlier batches are undelivered. A dry run sends nothing, so it needs no backpressure.
func schedule(tx *entity.Tx, m *pb.ServiceMessage, next *pb.SendServiceBatchRequest) {
	messages.Put(tx, pb.ServiceMessageKey{Id: m.Id}, m)
	if m.DryRun {
		tx.Continue(next)
	} else {
		tx.TellAtAnonymous(timerKey(m), tx.Soon(), next)
	}
}

func sendBatch(tx *entity.Tx, req *pb.SendServiceBatchRequest) (*pb.ServiceMessageAck, error) {
	m := messages.Edit(tx, pb.ServiceMessageKey{Id: req.Id})
	if m.State != pb.ServiceMessage_SENDING {
		return &pb.ServiceMessageAck{}, nil
	}
	limit := min(maxBatchUsers, maxBatchBytes/(1+len(m.Text.GetText())), entity.QueryAsks.Of(tx)-1)
	users, next, err := takeUsers(tx, req, limit)
	if err != nil { // Returning the error would consume the timer.
		tx.TellAtAnonymous(timerKey(m), tx.Now().Add(scanRetryDelay), req)
		return &pb.ServiceMessageAck{}, nil
	}
	sendTo(tx, m, users)
	m.Percent = percentDone(tx, m, next)
	if m.Percent < 100 {
		schedule(tx, m, next)
	} else {
		finish(tx, m, pb.ServiceMessage_DONE)
	}
	return &pb.ServiceMessageAck{}, nil
}

// takeUsers returns up to limit user numbers, and the request that continues after them. No entity lists a tenant's
// users, so a broadcast scans each store. A directory would add a tell to every sign-up and erasure.
func takeUsers(tx *entity.Tx, req *pb.SendServiceBatchRequest, limit int) ([]uint64, *pb.SendServiceBatchRequest, error) {
	if req.From == 0 {
		n := min(limit, len(req.Users))
		return req.Users[:n], &pb.SendServiceBatchRequest{Id: req.Id, Users: req.Users[n:]}, nil
	}
	page, err := entity.Ask[*pb.ScanUsersResponse](tx, &pb.ScanUsersRequest{From: req.From, Limit: uint32(limit)})
	return page.GetUsers(), &pb.SendServiceBatchRequest{Id: req.Id, From: page.GetNext()}, err
}

// sendTo sends m to the users who accept its category, and counts them.
func sendTo(tx *entity.Tx, m *pb.ServiceMessage, users []uint64) {
	asks := make([]*pb.ServiceRecipientRequest, len(users))
	for i, number := range users {
		asks[i] = &pb.ServiceRecipientRequest{User: number, Category: m.Category, ExistedAt: m.ExistedAt}
	}
	for _, a := range entity.AskAll[*pb.ServiceRecipientResponse](tx, asks) {
		switch id := a.Reply.GetUserId(); {
		case a.Err != nil:
			m.Unreadable++
		case a.Reply.OptedOut:
			m.OptedOut++
		case id != "" && m.RestoredTo != 0:
			m.Recipients++
			tx.Tell(tx.Person(id).Ref(), &pb.AccountNoticeRequest{Kind: pb.AccountNoticeRequest_RESTORE, At: m.RestoredTo})
		case id != "":
			m.Recipients++
			if a.Reply.GetsEmail {
				m.Emails++
			}
			if !m.DryRun {
				tx.Tell(chatOf(tx, id), &pb.DeliverServiceMessageRequest{Id: m.Id, UserId: id, Text: m.Text, Security: isSecurity(m.Category)})
			}
		}
	}
}

// percentDone returns 100 only if no users remain. Users are spread evenly over shards, so a scan's shard
// estimates its progress.
func percentDone(v entity.Viewer, m *pb.ServiceMessage, next *pb.SendServiceBatchRequest) uint32 {
	switch {
	case next.From != 0:
		return 100 * uint32(entity.Ref{Tenant: v.Self().Tenant, Kind: pb.Kind_USER, ID: next.From}.Shard()) / entity.Shards
	case len(next.Users) > 0:
		return 100 * (m.Listed - uint32(len(next.Users))) / m.Listed
	}
	return 100
}

// finish ends a delivery, and stores m.
func finish(tx *entity.Tx, m *pb.ServiceMessage, state pb.ServiceMessage_State) {
	count := counters.Edit(tx)
	count.Active--
	counters.Put(tx, count)

	m.State = state
	m.FinishedAt = tx.Now().UnixMilli()
	if m.Listed > 0 { // The text may be personal, and erasing a recipient does not reach this row.
		m.Text = nil
	}
	messages.Put(tx, pb.ServiceMessageKey{Id: m.Id}, m)
	tx.CancelTimer(timerKey(m), &pb.SendServiceBatchRequest{})
	tx.TellAtAnonymous(timerKey(m), expiresAt(tx, m), &pb.ExpireServiceMessageRequest{Id: m.Id})
}

func countEmail(tx *entity.Tx, req *pb.CountEmailRequest) (*pb.ServiceMessageAck, error) {
	key := pb.ServiceMessageKey{Id: req.Id}
	m := messages.Edit(tx, key)
	switch {
	case m.Id == 0:
		return nil, errNotFound
	case req.Sent:
		m.EmailsSent++
	default:
		m.EmailsFailed++
	}
	messages.Put(tx, key, m)
	return &pb.ServiceMessageAck{}, nil
}

func expire(tx *entity.Tx, req *pb.ExpireServiceMessageRequest) (*pb.ServiceMessageAck, error) {
	key := pb.ServiceMessageKey{Id: req.Id}
	switch m, _ := messages.Get(tx, key); {
	case m.GetFinishedAt() == 0:
	case tx.Now().Before(expiresAt(tx, m)): // Timers can fire early.
		tx.TellAtAnonymous(timerKey(m), expiresAt(tx, m), req)
	default:
		messages.Delete(tx, key)
	}
	return &pb.ServiceMessageAck{}, nil
}

func expiresAt(v entity.Viewer, m *pb.ServiceMessage) time.Time {
	if m.DryRun {
		return time.UnixMilli(m.FinishedAt).Add(dryRunTTL)
	}
	return time.UnixMilli(m.FinishedAt).Add(user.SecurityLogTTL.Of(v))
}

func timerKey(m *pb.ServiceMessage) entity.Key { return entity.Key(nil).U64(m.Id) }
