package botapi

import (
	"context"
	"sync"

	"kith.example/actors/entity"
	"kith.example/internal/outbound"
	"kith.example/internal/workgroup"
)

// MaxWebhookSockets is the most sockets that the webhooks of all bots use.
const MaxWebhookSockets = outbound.PoolConnections

// A webhookDispatcher runs a worker on the leader for each bot that has a webhook and pending updates. It
// keeps no durable state: the queue's timer restarts a worker that has ended for any reason.
type webhookDispatcher struct {
	service *Service
	group   *workgroup.Group
	pool    *outbound.Pool // not Deps.Pool, so that hanging webhooks cannot block a tenant's other requests

	mu      sync.Mutex // guards workers
	workers map[entity.Ref]*webhookWorker
}

func newWebhookDispatcher(s *Service) *webhookDispatcher {
	pool := outbound.NewPool(s.Tenants.Limiter(), "bot_webhooks")
	return &webhookDispatcher{service: s, group: workgroup.New(s.Log), pool: pool, workers: map[entity.Ref]*webhookWorker{}}
}

// wake makes a bot's worker check the queue, and starts the worker if necessary.
func (d *webhookDispatcher) wake(bot entity.Ref) {
	if !d.service.SendsWebhooks(bot) {
		return
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if w := d.workers[bot]; w != nil {
		w.wakeup.notify()
		return
	}
	w := newWebhookWorker(d.group.Context(), d.service, bot)
	d.workers[bot] = w
	d.group.Go(func() {
		defer d.remove(w)
		if d.group.WaitReady() {
			w.run()
		}
	})
}

// remove unregisters a worker that has ended, and replaces it if it missed a wakeup.
func (d *webhookDispatcher) remove(w *webhookWorker) {
	w.cancel()
	d.mu.Lock()
	if d.workers[w.bot] == w {
		delete(d.workers, w.bot)
	}
	d.mu.Unlock()
	if len(w.wakeup) > 0 {
		d.wake(w.bot)
	}
}

// cancel aborts a bot's deliveries, and resets their backoff.
func (d *webhookDispatcher) cancel(bot entity.Ref) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if w := d.workers[bot]; w != nil {
		w.cancel()
		delete(d.workers, bot)
	}
}

func (d *webhookDispatcher) cancelAll() {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, w := range d.workers {
		w.cancel()
	}
	clear(d.workers)
}

// stop aborts all deliveries and waits for them. Their updates stay in the queues.
func (d *webhookDispatcher) stop() {
	d.group.Stop(context.Background(), 0)
	d.pool.Close()
}
