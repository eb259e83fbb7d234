package push

import (
	"context"
	"slices"
	"strings"
	"time"

	"kith/actors/entity"
	"kith/actors/pb"
)

// Users choose the endpoints of Web Push, so there can be any number of providers that never answer. Only
// one that has lately answered promptly gets many attempts at a time. All others of a tenant share a few. The operator's providers and the
// services of the large browsers share nothing with them.
const (
	// maxInFlight bounds the attempts of all tenants.
	maxInFlight = 384
	// maxPerPool bounds those at one provider of a tenant. 64: one that answers in 50 ms gets 1,280 a second.
	maxPerPool = 64
	// maxToBrowsers bounds those of a tenant at all services of Web Push that are not known.
	maxToBrowsers = 128
	// maxProbes bounds those at a provider that is new or does not answer, and maxUnproven those at all such of a tenant.
	maxProbes   = 2
	maxUnproven = 16
	// maxUnprovenPerUser bounds those of them that are for the devices of one person.
	maxUnprovenPerUser = 2
	// responsiveWithin is the time in which a provider that is well answers.
	responsiveWithin = 3 * time.Second
	// maxTimeouts is after how many attempts in a row that were not answered in that time a provider is unproven again.
	maxTimeouts = 3

	// maxSenders bounds the devices that wait here, each with a goroutine; maxWaitingPerPool bounds those of one
	// provider, and maxUnprovenSenders those of a tenant whose providers are unproven. The timers of the others bring them again.
	maxSenders         = 16 << 10
	maxWaitingPerPool  = 4 << 10
	maxUnprovenSenders = 1 << 10
	// slotTimeout bounds the wait for room. With attemptTimeout it is shorter than the time until the first reminder.
	slotTimeout = 15 * time.Second
	// maxIdlePools is about the number of providers of which it is remembered that they answer.
	maxIdlePools = 4 << 10
)

// providerPool limits a tenant's concurrent attempts at one provider, and tracks the provider's
// health. Each Web Push host counts as a provider.
type providerPool struct {
	key           poolKey
	slots, probes semaphore

	// Worker.mu guards these.
	senders    int
	responsive bool // one of its last attempts was answered in time
	timeouts   int  // attempts since then
	failing    bool // the log says so
}

type poolKey struct {
	tenant   entity.Tenant
	provider pb.PushAddress_Provider
	service  string
}

// edgeDomain is the domain of the service of Microsoft Edge. Its many hosts are one pool, or users could make up pools that are known.
const edgeDomain = ".notify.windows.com"

func poolKeyOf(t entity.Tenant, to *pb.PushTarget) poolKey {
	if strings.HasSuffix(to.Service, edgeDomain) {
		return poolKey{t, to.Provider, edgeDomain}
	}
	return poolKey{t, to.Provider, to.Service}
}

// isKnown reports whether the operator or a maker of browsers runs the provider, so that no user can make it slow.
func (k poolKey) isKnown() bool {
	return k.provider != pb.PushAddress_WEB_PUSH || slices.Contains([]string{"fcm.googleapis.com", "updates.push.services.mozilla.com", "web.push.apple.com", edgeDomain}, k.service)
}

// semaphore is a counting semaphore with one element for each acquired slot.
type semaphore chan struct{}

// recipient is a user with active senders.
type recipient struct {
	senders  int // Worker.mu guards it
	unproven semaphore
}

// enter counts a new sender, or reports that too many wait. w.mu is held.
func (w *Worker) enter(s *sender, key poolKey) bool {
	pool := w.pools[key]
	if pool == nil {
		pool = &providerPool{key: key, slots: make(semaphore, maxPerPool), probes: make(semaphore, maxProbes)}
	}
	unproven := !pool.responsive && !key.isKnown()
	if len(w.senders) >= maxSenders || pool.senders >= maxWaitingPerPool || unproven && s.tenant.unprovenSenders >= maxUnprovenSenders {
		return false
	}
	w.pools[key], s.pool, s.unproven = pool, pool, unproven
	pool.senders++
	if s.recipient = s.tenant.recipients[s.user]; s.recipient == nil {
		s.recipient = &recipient{unproven: make(semaphore, maxUnprovenPerUser)}
		s.tenant.recipients[s.user] = s.recipient
	}
	s.recipient.senders++
	if s.unproven {
		s.tenant.unprovenSenders++
	}
	return true
}

// leave undoes enter. w.mu is held.
func (w *Worker) leave(s *sender) {
	pool := s.pool
	if s.unproven {
		s.tenant.unprovenSenders--
	}
	if s.recipient.senders--; s.recipient.senders == 0 {
		delete(s.tenant.recipients, s.user)
	}
	if pool.senders--; pool.senders == 0 && !pool.key.isKnown() && (!pool.responsive || len(w.pools) > maxIdlePools) {
		delete(w.pools, pool.key)
	}
}

// acquireSlots waits until a sender may make an attempt. If it may, it must call release afterwards. It takes a place in each of these:
//
//	responsive provider: pool.slots ▶ tenant.browsers ▶ inFlight
//	unproven provider:   pool.slots ▶ pool.probes ▶ tenant.unproven ▶ inFlight
//
// Before a probe it takes one of its recipient's slots. A known provider needs no place of the tenant or the receiver.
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
		if w.isResponsive(s.pool) { // An earlier probe has shown it, so all who wait behind this one go on together.
			for _, s := range taken[1:] {
				<-s
			}
			taken = taken[:1]
		} else {
			shared = s.tenant.unproven
		}
	}
	if (s.pool.key.isKnown() || take(shared)) && take(w.inFlight) {
		return release, true
	}
	release()
	return nil, false
}

func (w *Worker) isResponsive(pool *providerPool) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return pool.responsive
}

// updateHealth notes how a provider has answered. It logs when one that the operator has configured begins to fail, and when it
// works again. The others are only counted, because users could fill the log.
func (w *Worker) updateHealth(s *sender, a sendResult, took time.Duration) {
	if a.dead && a.status == 0 {
		return // It was not asked.
	}
	pool := s.pool
	w.mu.Lock()
	was := pool.failing
	if pool.timeouts++; a.status != 0 && took <= responsiveWithin {
		pool.responsive, pool.timeouts = true, 0
	}
	pool.responsive = pool.responsive && pool.timeouts < maxTimeouts
	pool.failing = a.retry || was && a.outcome != accepted
	is := pool.failing
	w.mu.Unlock()
	switch {
	case was == is || pool.key.provider == pb.PushAddress_WEB_PUSH:
	case is:
		w.deps.Log.Warn("a provider of notifications fails; they are retried", "tenant", s.tenant.name, "provider", label(pool.key.provider),
			"outcome", a.outcome, "status", a.status, "error", a.err)
	default:
		w.deps.Log.Info("a provider of notifications works again", "tenant", s.tenant.name, "provider", label(pool.key.provider))
	}
}
