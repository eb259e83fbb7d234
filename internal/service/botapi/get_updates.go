package botapi

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"time"

	"kith.example/actors/pb"
	"kith.example/actors/user"
	"kith.example/internal/workgroup"
)

const (
	// maxPollSeconds is Telegram's limit. It is below the 60-second read timeout of common proxies.
	maxPollSeconds = 50
	// A long poll without a full batch first pauses for batchDelay per update that it confirmed, up to
	// maxBatchDelay. A request costs as much as several updates, so a busy bot should get many at a time.
	batchDelay, maxBatchDelay = 20 * time.Millisecond, 100 * time.Millisecond
	// pollRetryAfter is the delay that a bot is told to wait if the server has no room for its long poll.
	pollRetryAfter = 5 * time.Second
)

var (
	errOtherPoll     = newError(http.StatusConflict, "terminated by other getUpdates request; make sure that only one bot instance is running")
	errWebhookSet    = newError(http.StatusConflict, "terminated by setWebhook request")
	errWebhookActive = newError(http.StatusConflict, "can't use getUpdates method while webhook is active; use deleteWebhook to delete the webhook first")
)

type getUpdatesParams struct {
	Offset         int64    `json:"offset"`
	Limit          int      `json:"limit"`
	Timeout        int      `json:"timeout"`
	AllowedUpdates []string `json:"allowed_updates"`
}

func getUpdates(r *request, p *getUpdatesParams) ([]*Update, error) {
	limit := user.MaxBotUpdates
	if p.Limit > 0 {
		limit = min(p.Limit, limit)
	}
	poll := r.polls.add(r.ctx, r.bot.caller.Ref()) // Register first, so that no signal is missed.
	defer r.polls.remove(poll)
	queue, err := r.startPoll(&pb.PollBotUpdatesRequest{
		PollId: poll.id, Offset: p.Offset, Allowed: allowedUpdates(p.AllowedUpdates), ReportsGiven: true,
	})
	if err != nil {
		return nil, err
	}
	if p.Timeout <= 0 {
		return r.nextUpdates(limit)
	}
	if int(queue.Pending) < limit {
		workgroup.Sleep(poll.ctx, min(time.Duration(queue.Confirmed)*batchDelay, maxBatchDelay))
	}
	if queue.Pending > 0 {
		if updates, err := r.nextUpdates(limit); err != nil || len(updates) > 0 {
			return updates, err
		}
	}
	return r.awaitUpdates(poll, limit, time.Duration(min(p.Timeout, maxPollSeconds))*time.Second)
}

// allowedUpdates returns nil if the parameter is absent, which differs from an empty list.
func allowedUpdates(names []string) *pb.BotUpdateTypes {
	if names == nil {
		return nil
	}
	return &pb.BotUpdateTypes{Names: names}
}

// startPoll confirms the updates before the offset, and ends any earlier poll.
func (r *request) startPoll(req *pb.PollBotUpdatesRequest) (*pb.PollBotUpdatesResponse, error) {
	for {
		resp, err := callAs[*pb.PollBotUpdatesResponse](r.Service, r.bot.caller, req)
		if err != nil || !resp.More {
			return resp, err
		}
	}
}

// awaitUpdates waits on an empty queue. It returns an empty list at the timeout or at shutdown.
func (r *request) awaitUpdates(poll *longPoll, limit int, timeout time.Duration) ([]*Update, error) {
	if !r.x.BeginLongPoll(r.LongPolls(), r.bot.party()) {
		return nil, tooManyRequests(pollRetryAfter)
	}
	defer r.x.EndLongPoll()
	r.metrics.longPolls.Inc()
	defer r.metrics.longPolls.Dec()
	ctx, cancel := context.WithTimeout(poll.ctx, timeout)
	defer cancel()
	for ctx.Err() == nil {
		select {
		case <-ctx.Done():
		case <-poll.wakeup:
			if updates, err := r.nextUpdates(limit); err != nil || len(updates) > 0 {
				return updates, err
			}
		}
	}
	if errors.Is(context.Cause(ctx), errOtherPoll) {
		return nil, errOtherPoll
	}
	return []*Update{}, nil
}

// nextUpdates returns the oldest updates. The list is empty only if the queue is.
func (r *request) nextUpdates(limit int) ([]*Update, error) {
	for {
		queue, err := r.readQueue(&pb.ReadBotUpdatesRequest{Limit: uint32(limit)})
		if err := r.reauthenticate(); err != nil { // After the read, so that a revoked token gets no later update.
			return nil, err
		}
		switch {
		case err != nil:
			return nil, err
		case queue.Webhook != nil:
			return nil, errWebhookSet
		case len(queue.Updates) == 0:
			return []*Update{}, nil
		}
		updates, err := r.prepareUpdates(queue.Updates)
		updates = slices.DeleteFunc(updates, func(u *Update) bool { return u == nil })
		if err == nil && len(updates) > 0 && queue.Queue.GetOffsetUnverified() {
			err = r.reportGiven(uint64(updates[len(updates)-1].UpdateID))
		}
		if err != nil || len(updates) > 0 {
			return updates, err
		}
	}
}
