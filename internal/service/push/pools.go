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
	// maxPerLane bounds those at one provider of a tenant. 64: one that answers in 50 ms gets 1,280 a second.
	maxPerLane = 64
	// maxToBrowsers bounds those of a tenant at all services of Web Push that are not known.
	maxToBrowsers = 128
	// maxProbes bounds those at a provider that is new or does not answer, and maxDoubtful those at all such of a tenant.
	maxProbes   = 2
	maxDoubtful = 16
	// maxDoubtfulOfOne bounds those of them that are for the devices of one person.
	maxDoubtfulOfOne = 2
	// promptWithin is the time in which a provider that is well answers.
	promptWithin = 3 * time.Second
	// maxLapses is after how many attempts in a row that were not answered in that time a provider is doubted again.
	maxLapses = 3

	// maxCouriers bounds the devices that wait here, each with a goroutine; maxWaitingPerLane bounds those of one
	// provider, and maxDoubters those of a tenant whose providers are doubtful. The timers of the others bring them again.
	maxCouriers       = 16 << 10
	maxWaitingPerLane = 4 << 10
	maxDoubters       = 1 << 10
	// roomTimeout bounds the wait for room. With attemptTimeout it is shorter than the time until the first reminder.
	roomTimeout = 15 * time.Second
	// maxIdleLanes is about the number of providers of which it is remembered that they answer.
	maxIdleLanes = 4 << 10
)

// A lane is one provider of a tenant; for Web Push, one host.
type lane struct {
	key           laneKey
	slots, probes slots

	// Worker.mu guards these.
	couriers int
	prompt   bool // one of its last attempts was answered in time
	lapses   int  // attempts since then
	failing  bool // the log says so
}

type laneKey struct {
	tenant   entity.Tenant
	provider pb.PushAddress_Provider
	service  string
}

// edge is the domain of the service of Microsoft Edge. Its many hosts are one lane, or users could make up lanes that are known.
const edge = ".notify.windows.com"

func laneOf(t entity.Tenant, to *pb.PushTarget) laneKey {
	if strings.HasSuffix(to.Service, edge) {
		return laneKey{t, to.Provider, edge}
	}
	return laneKey{t, to.Provider, to.Service}
}

// isKnown reports whether the operator or a maker of browsers runs the provider, so that no user can make it slow.
func (k laneKey) isKnown() bool {
	return k.provider != pb.PushAddress_WEB_PUSH || slices.Contains([]string{"fcm.googleapis.com", "updates.push.services.mozilla.com", "web.push.apple.com", edge}, k.service)
}

// slots has an element for each place that is taken.
type slots chan struct{}

// A receiver is a person for whom couriers are at work.
type receiver struct {
	couriers int // Worker.mu guards it
	doubtful slots
}

// enter counts a new courier, or reports that too many wait. w.mu is held.
func (w *Worker) enter(c *courier, key laneKey) bool {
	l := w.lanes[key]
	if l == nil {
		l = &lane{key: key, slots: make(slots, maxPerLane), probes: make(slots, maxProbes)}
	}
	doubts := !l.prompt && !key.isKnown()
	if len(w.couriers) >= maxCouriers || l.couriers >= maxWaitingPerLane || doubts && c.tenant.doubters >= maxDoubters {
		return false
	}
	w.lanes[key], c.lane, c.doubts = l, l, doubts
	l.couriers++
	if c.receiver = c.tenant.receivers[c.user]; c.receiver == nil {
		c.receiver = &receiver{doubtful: make(slots, maxDoubtfulOfOne)}
		c.tenant.receivers[c.user] = c.receiver
	}
	c.receiver.couriers++
	if c.doubts {
		c.tenant.doubters++
	}
	return true
}

// leave undoes enter. w.mu is held.
func (w *Worker) leave(c *courier) {
	l := c.lane
	if c.doubts {
		c.tenant.doubters--
	}
	if c.receiver.couriers--; c.receiver.couriers == 0 {
		delete(c.tenant.receivers, c.user)
	}
	if l.couriers--; l.couriers == 0 && !l.key.isKnown() && (!l.prompt || len(w.lanes) > maxIdleLanes) {
		delete(w.lanes, l.key)
	}
}

// room waits until a courier may make an attempt. If it may, it must call release afterwards. It takes a place in each of these:
//
//	                   ┌─ prompt ───────────────▶ the tenant's browsers ─┐
//	the lane's slots ──┤                                                 ├──▶ inFlight
//	                   └─ doubted ─▶ its probes ─▶ the tenant's doubtful ┘
//
// Before a probe it takes one of its receiver's places. A known provider needs no place of the tenant or the receiver.
func (w *Worker) room(c *courier) (release func(), ok bool) {
	ctx, cancel := context.WithTimeout(w.crew.Working(), roomTimeout)
	defer cancel()
	var taken []slots
	take := func(s slots) bool {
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
	if !take(c.lane.slots) {
		return nil, false
	}
	shared := c.tenant.browsers
	if !w.isPrompt(c.lane) {
		if !c.lane.key.isKnown() && !take(c.receiver.doubtful) || !take(c.lane.probes) {
			release()
			return nil, false
		}
		if w.isPrompt(c.lane) { // An earlier probe has shown it, so all who wait behind this one go on together.
			for _, s := range taken[1:] {
				<-s
			}
			taken = taken[:1]
		} else {
			shared = c.tenant.doubtful
		}
	}
	if (c.lane.key.isKnown() || take(shared)) && take(w.inFlight) {
		return release, true
	}
	release()
	return nil, false
}

func (w *Worker) isPrompt(l *lane) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return l.prompt
}

// learn notes how a provider has answered. It logs when one that the operator has configured begins to fail, and when it
// works again. The others are only counted, because users could fill the log.
func (w *Worker) learn(c *courier, a answer, took time.Duration) {
	if a.dead && a.status == 0 {
		return // It was not asked.
	}
	l := c.lane
	w.mu.Lock()
	was := l.failing
	if l.lapses++; a.status != 0 && took <= promptWithin {
		l.prompt, l.lapses = true, 0
	}
	l.prompt = l.prompt && l.lapses < maxLapses
	l.failing = a.retry || was && a.outcome != accepted
	is := l.failing
	w.mu.Unlock()
	switch {
	case was == is || l.key.provider == pb.PushAddress_WEB_PUSH:
	case is:
		w.deps.Log.Warn("a provider of notifications fails; they are retried", "tenant", c.tenant.name, "provider", label(l.key.provider),
			"outcome", a.outcome, "status", a.status, "error", a.err)
	default:
		w.deps.Log.Info("a provider of notifications works again", "tenant", c.tenant.name, "provider", label(l.key.provider))
	}
}
