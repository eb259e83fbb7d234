package tenancy

import (
	"sync"
	"time"

	"kith.example/actors/policy"
)

// The quotas that a Meter enforces. They are approximate, because each node counts in memory.
// The host counts messages from each Step's outcome, which covers every transport and feature, and skips retries.
var (
	MessagesPerDay = policy.NewInt("tenant_messages_per_day", 0, policy.Setting[int]{Unit: "messages", Min: 0, Max: 1 << 40,
		About: "limits the messages that all users, bots and server keys send per day (UTC). Zero means no limit."})
	RequestsPerMinute = policy.NewInt("tenant_requests_per_minute", 0, policy.Setting[int]{Unit: "requests", Min: 0, Max: 600_000_000,
		About: "limits the combined request rate of all users, bots and server keys on each node. Zero means no limit. Exports and deletions are exempt."})
	Connections = policy.NewInt("tenant_connections", 0, policy.Setting[int]{Unit: "connections", Min: 0, Max: 1 << 30,
		About: "limits the tenant's open WebSocket and raw TCP connections. Zero means no limit."})
)

// Counts is a tenant's usage on one node during an interval. See pb.TenantUsageDay for the fields.
type Counts struct{ Messages, Requests, Bytes, ActiveUsers, Rejected, PeakConnections int64 }

// A Meter counts a tenant's usage on this node. The zero value is ready for use, and is safe for concurrent
// use.
type Meter struct {
	mu      sync.Mutex // guards the fields below
	pending Counts     // since the last Drain

	day      int64 // since the Unix epoch
	messages int64 // sent on that day through any node, as far as this node knows

	connections, otherConnections int64 // open on this node, and on the others at the last Sync

	rateLimit int       // the limit that fullAt was computed with
	fullAt    time.Time // when the token bucket for requests will be full again

	minute                 int64 // since the Unix epoch
	thisMinute, lastMinute int64 // requests
}

// Add counts the outcome of a command. It ignores Requests and PeakConnections.
func (m *Meter) Add(c Counts, now time.Time) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.advanceDay(now)
	m.messages += c.Messages
	m.pending.Messages += c.Messages
	m.pending.Bytes += c.Bytes
	m.pending.ActiveUsers += c.ActiveUsers
	m.pending.Rejected += c.Rejected
}

// AllowsMessage reports whether the tenant is below MessagesPerDay.
func (m *Meter) AllowsMessage(p *policy.Policy, now time.Time) bool {
	limit := MessagesPerDay.Of(p)
	if limit == 0 {
		return true
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.advanceDay(now)
	return m.messages < int64(limit)
}

// TakeRequest counts a request and returns zero. If the request exceeds RequestsPerMinute and is not exempt,
// it returns the time to wait instead. A minute's worth of requests can arrive in one burst.
func (m *Meter) TakeRequest(p *policy.Policy, exempt bool, now time.Time) (wait time.Duration) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if limit := RequestsPerMinute.Of(p); limit > 0 && !exempt {
		if limit != m.rateLimit || m.fullAt.Before(now) { // An upgrade takes effect immediately.
			m.rateLimit = limit
			m.fullAt = now
		}
		next := m.fullAt.Add(time.Minute / time.Duration(limit))
		wait = next.Sub(now) - time.Minute
		if wait > 0 {
			m.pending.Rejected++
			return wait
		}
		m.fullAt = next
	}
	m.advanceMinute(now)
	m.thisMinute++
	m.pending.Requests++
	return 0
}

// RequestRate returns the number of requests in the current or the previous minute, whichever is greater.
func (m *Meter) RequestRate(now time.Time) int64 {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.advanceMinute(now)
	return max(m.thisMinute, m.lastMinute)
}

// AdmitConnection reports whether the tenant is below Connections, and counts a rejection if it is not.
func (m *Meter) AdmitConnection(p *policy.Policy) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	if limit := Connections.Of(p); limit > 0 && m.connections+m.otherConnections >= int64(limit) {
		m.pending.Rejected++
		return false
	}
	return true
}

// AddConnections changes the number of open connections by delta.
func (m *Meter) AddConnections(delta int) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.connections += int64(delta)
	m.pending.PeakConnections = max(m.pending.PeakConnections, m.connections)
}

// Drain returns the counts since its last call, which are zero for an idle tenant, and the number of open
// connections.
func (m *Meter) Drain() (c Counts, connections int64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	c = m.pending
	m.pending = Counts{PeakConnections: m.connections}
	if c == (Counts{}) {
		m.otherConnections = 0 // No Sync follows, so it would go stale.
	}
	return c, m.connections
}

// Sync gives the Meter the stored number of messages on a day, and the connections of the other nodes.
func (m *Meter) Sync(day time.Time, messages, otherConnections int64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.otherConnections = otherConnections
	if dayOf(day) >= m.day {
		m.advanceDay(day)
		m.messages = max(m.messages, messages+m.pending.Messages)
	}
}

func dayOf(t time.Time) int64 { return t.Unix() / (24 * 60 * 60) }

func (m *Meter) advanceDay(now time.Time) {
	if day := dayOf(now); day != m.day {
		m.day, m.messages = day, 0
	}
}

func (m *Meter) advanceMinute(now time.Time) {
	switch minute := now.Unix() / 60; {
	case minute == m.minute+1:
		m.minute = minute
		m.lastMinute = m.thisMinute
		m.thisMinute = 0
	case minute > m.minute:
		m.minute = minute
		m.thisMinute = 0
		m.lastMinute = 0
	}
}
