package push

import (
	"context"
	"slices"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/limiter"
	"kith.example/actors/pb"
)

// Users choose their Web Push endpoints, so an attacker can register any number of hosts that never
// respond. A provider therefore gets high concurrency only after a recent prompt response. Until then it
// is "unproven", and shares a few slots with the tenant's other unproven providers. Known providers (see
// poolKey.isKnown) do not use those shared slots.
const (
	// maxInFlight limits the attempts of all tenants that may need a connection of their own.
	maxInFlight = 384
	// maxPerPool limits a tenant's concurrent attempts per provider. At 50 ms per request, it allows 1,280
	// notifications per second.
	maxPerPool = 64
	// streamsPerCore and maxStreamsPerPool raise that limit for multiplexed providers, to about what the machine can
	// compose. With a high fixed limit, a small machine would compose so many notifications at once that users' own
	// queries would wait.
	streamsPerCore    = 32
	maxStreamsPerPool = 1024
	// maxStreams limits the attempts of all tenants at multiplexed providers.
	maxStreams = 4 * maxStreamsPerPool
	// maxToBrowsers limits a tenant's concurrent attempts across all responsive but unknown Web Push
	// services.
	maxToBrowsers = 128
	// maxProbes limits concurrent attempts per unproven provider, and maxUnproven limits their total per
	// tenant.
	maxProbes   = 2
	maxUnproven = 16
	// maxUnprovenPerUser limits one user's concurrent attempts at unproven providers.
	maxUnprovenPerUser = 2
	// responsiveWithin is the maximum latency at which a provider counts as responsive.
	responsiveWithin = 3 * time.Second
	// maxTimeouts is the number of consecutive slow or unanswered attempts after which a provider becomes
	// unproven again.
	maxTimeouts = 3

	// These constants limit the sender goroutines: in total, per provider, and per tenant for unproven
	// providers. Notifications over a limit are retried later by their timers.
	maxSenders         = 16 << 10
	maxWaitingPerPool  = 4 << 10
	maxUnprovenSenders = 1 << 10
	// slotTimeout limits the wait for a slot. Together with attemptTimeout, it must be shorter than the
	// delay before the first retry.
	slotTimeout = 15 * time.Second
	// maxIdlePools is the approximate number of idle pools kept to remember that their providers are
	// responsive.
	maxIdlePools = 4 << 10
)

// providerPool limits a tenant's concurrent attempts at one provider, and tracks the provider's
// health. Each Web Push host counts as a provider.
type providerPool struct {
	key           poolKey
	slots, probes semaphore

	// Worker.mu guards the fields below.
	senders    int
	responsive bool // a recent attempt got a prompt response
	timeouts   int  // attempts since the last prompt response
	failing    bool // used to log only changes in health
}

type poolKey struct {
	tenant   entity.Tenant
	provider pb.PushAddress_Provider
	service  string
}

// poolKeyOf returns the key of a target's pool. A known service's subdomains share one pool, so that users cannot
// create unlimited known pools by inventing host names.
func poolKeyOf(t entity.Tenant, to *pb.PushTarget) poolKey {
	if service := browserServiceAt(to.Service); service.isKnown() {
		return poolKey{t, to.Provider, service.host}
	}
	return poolKey{t, to.Provider, to.Service}
}

// isKnown reports whether the provider is configured by the operator or run by a major browser vendor.
// Users cannot control the latency of such providers.
func (k poolKey) isKnown() bool {
	return k.provider != pb.PushAddress_WEB_PUSH || browserServiceAt(k.service).isKnown()
}

// isMultiplexed reports whether the attempts at the provider share a few HTTP/2 connections.
func (k poolKey) isMultiplexed() bool {
	return k.provider == pb.PushAddress_FCM || k.provider == pb.PushAddress_APNS
}

// maxConcurrency returns the limit on a pool's concurrent attempts.
func (w *Worker) maxConcurrency(key poolKey) int {
	if !key.isMultiplexed() {
		return maxPerPool
	}
	return min(max(w.deps.Cores*streamsPerCore, maxPerPool), maxStreamsPerPool)
}

// semaphore is a counting semaphore with one element for each acquired slot.
type semaphore chan struct{}

// recipient is a user with active senders.
type recipient struct {
	senders  int // guarded by Worker.mu
	unproven semaphore
}

// enter assigns a new sender to its pool. It returns false if a sender limit has been reached. w.mu must
// be held.
func (w *Worker) enter(s *sender, key poolKey) bool {
	pool := w.pools[key]
	if pool == nil {
		pool = &providerPool{key: key, slots: make(semaphore, w.maxConcurrency(key)), probes: make(semaphore, maxProbes)}
	}
	unproven := !pool.responsive && !key.isKnown()
	if pool.senders >= maxWaitingPerPool || unproven && s.tenant.unprovenSenders >= maxUnprovenSenders {
		return false
	}
	slot, err := w.senderSlots.Take(limiter.Party{Tenant: key.tenant}, 1)
	if err != nil {
		return false
	}
	s.slot = slot
	w.pools[key] = pool
	s.pool = pool
	s.unproven = unproven
	pool.senders++
	s.recipient = s.tenant.recipients[s.user]
	if s.recipient == nil {
		s.recipient = &recipient{unproven: make(semaphore, maxUnprovenPerUser)}
		s.tenant.recipients[s.user] = s.recipient
	}
	s.recipient.senders++
	if s.unproven {
		s.tenant.unprovenSenders++
	}
	return true
}

// leave undoes enter. w.mu must be held.
func (w *Worker) leave(s *sender) {
	s.slot.Release()
	pool := s.pool
	if s.unproven {
		s.tenant.unprovenSenders--
	}
	s.recipient.senders--
	if s.recipient.senders == 0 {
		delete(s.tenant.recipients, s.user)
	}
	pool.senders--
	if pool.senders == 0 && !pool.key.isKnown() && (!pool.responsive || len(w.pools) > maxIdlePools) {
		delete(w.pools, pool.key)
	}
}

// acquireSlots waits up to slotTimeout for the slots that an attempt needs. If ok is true, the caller must
// call release afterward. The semaphores are acquired in this order:
//
//	responsive provider: pool.slots ▶ tenant.browsers ▶ inFlight
//	unproven provider:   pool.slots ▶ recipient.unproven ▶ pool.probes ▶ tenant.unproven ▶ inFlight
//
// Known providers skip the tenant and recipient semaphores. Multiplexed providers use streams instead of inFlight.
func (w *Worker) acquireSlots(s *sender) (release func(), ok bool) {
	ctx, cancel := context.WithTimeout(w.group.Context(), slotTimeout)
	defer cancel()
	var taken []semaphore
	take := func(s semaphore) bool {
		select {
		case s <- struct{}{}:
			taken = append(taken, s)
			return true
		case <-ctx.Done():
			return false
		}
	}
	release = func() {
		for _, s := range slices.Backward(taken) {
			<-s
		}
	}
	if !take(s.pool.slots) {
		return nil, false
	}
	shared := s.tenant.browsers
	if !w.isResponsive(s.pool) {
		if !s.pool.key.isKnown() && !take(s.recipient.unproven) || !take(s.pool.probes) {
			release()
			return nil, false
		}
		if w.isResponsive(s.pool) { // An earlier probe succeeded, so free the probe slots to unblock waiting senders.
			for _, s := range taken[1:] {
				<-s
			}
			taken = taken[:1]
		} else {
			shared = s.tenant.unproven
		}
	}
	if !s.pool.key.isKnown() && !take(shared) {
		release()
		return nil, false
	}
	queue := w.net.inFlight
	if s.pool.key.isMultiplexed() {
		queue = w.streams
	}
	finish, err := queue.Acquire(ctx, limiter.Party{Tenant: s.pool.key.tenant})
	if err != nil {
		release()
		return nil, false
	}
	releaseOwn := release
	return func() {
		finish()
		releaseOwn()
	}, true
}

func (w *Worker) isResponsive(pool *providerPool) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return pool.responsive
}

// updateHealth records an attempt's result in the provider's pool, and logs when the provider starts
// failing or recovers. Web Push failures are not logged, because users could flood the log with them.
func (w *Worker) updateHealth(s *sender, a sendResult, took time.Duration) {
	if a.outcome == skipped || a.outcome == unconfigured {
		return // No request was sent.
	}
	pool := s.pool
	w.mu.Lock()
	was := pool.failing
	pool.timeouts++
	if a.status != 0 && took <= responsiveWithin {
		pool.responsive = true
		pool.timeouts = 0
	}
	pool.responsive = pool.responsive && pool.timeouts < maxTimeouts
	pool.failing = a.retry || was && a.outcome != accepted
	is := pool.failing
	w.mu.Unlock()
	switch {
	case was == is || pool.key.provider == pb.PushAddress_WEB_PUSH:
	case is:
		w.deps.Log.Warn("push provider failing; will retry", "tenant", s.tenant.name, "provider", label(pool.key.provider),
			"outcome", a.outcome, "status", a.status, "error", a.err)
	default:
		w.deps.Log.Info("push provider recovered", "tenant", s.tenant.name, "provider", label(pool.key.provider))
	}
}
