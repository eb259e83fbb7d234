package botapi

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
	"kith.example/internal/outbound"
)

const (
	// A chat's retry delay doubles from minWebhookRetry to maxWebhookRetry.
	minWebhookRetry, maxWebhookRetry = time.Second, time.Minute
	// retryCheckInterval is how often a worker looks for retries that are due.
	retryCheckInterval = time.Second
)

// A webhookWorker delivers one bot's updates, one at a time per chat. It reads the queue before every attempt,
// so it never sends an update that has expired or whose content has been deleted.
type webhookWorker struct {
	service *Service
	bot     entity.Ref
	ctx     context.Context
	cancel  context.CancelFunc
	wakeup  wakeup
	results chan deliveryResult

	// Only run uses these maps. Their keys are from user.BotUpdateChat.
	sending map[uint64]bool
	retries map[uint64]backoff
}

// A deliveryResult is the outcome of one attempt.
type deliveryResult struct {
	chat uint64
	err  error
}

// A backoff delays a chat whose last delivery failed.
type backoff struct {
	delay time.Duration
	until time.Time
}

func newWebhookWorker(ctx context.Context, s *Service, bot entity.Ref) *webhookWorker {
	w := &webhookWorker{
		service: s, bot: bot, wakeup: newWakeup(), results: make(chan deliveryResult, maxWebhookConnections),
		sending: map[uint64]bool{}, retries: map[uint64]backoff{},
	}
	w.ctx, w.cancel = context.WithCancel(ctx)
	return w
}

// run returns when the worker is canceled or has nothing left to do.
func (w *webhookWorker) run() {
	ticker := time.NewTicker(retryCheckInterval)
	defer ticker.Stop()
	for w.ctx.Err() == nil {
		pending, err := w.startDeliveries()
		if (err != nil || pending == 0) && len(w.sending) == 0 {
			return // After an error, the queue's timer starts a new worker.
		}
		wakeup := w.wakeup
		if pending > user.BotQueueWindow {
			wakeup = nil // A read would not reach the new updates.
		}
		select {
		case <-w.ctx.Done():
		case <-wakeup:
		case <-ticker.C:
		case result := <-w.results:
			w.finish(result)
		}
		for len(w.results) > 0 {
			w.finish(<-w.results)
		}
	}
}

// startDeliveries sends the oldest update of each chat that is ready, up to max_connections. It returns the
// number of updates that await the webhook.
func (w *webhookWorker) startDeliveries() (pending uint32, err error) {
	b, err := w.service.loadBot(w.bot)
	if err != nil {
		return 0, err
	}
	r := w.service.newRequest(w.service.ctx, b)
	for {
		queue, err := r.readQueue(&pb.ReadBotUpdatesRequest{Limit: maxWebhookConnections, OnePerChat: true, SkipChats: w.blockedChats()})
		if err != nil || queue.Webhook == nil {
			return 0, err
		}
		free := max(0, int(queue.Webhook.MaxConnections)-len(w.sending))
		queued := queue.Updates[:min(free, len(queue.Updates))]
		updates, err := r.prepareUpdates(queued)
		if err != nil {
			return 0, err
		}
		for i, u := range updates {
			if u != nil {
				w.start(r, queue.Webhook, user.BotUpdateChat(queued[i]), u)
			}
		}
		if !slices.Contains(updates, nil) { // A skipped update makes way for another.
			return queue.Queue.Pending, nil
		}
	}
}

// blockedChats returns the chats that have a delivery in progress or are waiting for a retry.
func (w *webhookWorker) blockedChats() []uint64 {
	chats := slices.Collect(maps.Keys(w.sending))
	now := time.Now()
	for chat, retry := range w.retries {
		if now.Before(retry.until) {
			chats = append(chats, chat)
		} else if now.Sub(retry.until) > maxWebhookRetry { // The failed update has probably expired.
			delete(w.retries, chat)
		}
	}
	return chats
}

func (w *webhookWorker) start(r *request, webhook *pb.BotWebhook, chat uint64, u *Update) {
	w.sending[chat] = true
	group := w.service.webhooks.group
	group.Go(func() {
		err := group.Try(func() error { return r.newRequest(r.ctx, r.bot).deliver(w.ctx, webhook, u) })
		w.results <- deliveryResult{chat, err}
	})
}

func (w *webhookWorker) finish(result deliveryResult) {
	delete(w.sending, result.chat)
	if result.err == nil {
		delete(w.retries, result.chat)
		return
	}
	delay := minWebhookRetry
	if !errors.Is(result.err, outbound.ErrPoolBusy) { // Back off only if the webhook is at fault.
		delay = min(max(delay, 2*w.retries[result.chat].delay), maxWebhookRetry)
	}
	w.retries[result.chat] = backoff{delay, time.Now().Add(delay)}
}
