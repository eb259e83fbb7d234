package socket

import (
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"github.com/panjf2000/gnet/v2"

	"kith.example/gateway/ratelimit"
	"kith.example/gateway/session"
	"kith.example/gateway/wire"
)

// A loop is one of gnet's event loops, with its connections.
type loop struct {
	server  *Server
	gnet    gnet.EventLoop
	inbox   *session.Inbox
	shedder loadShedder
	parker  *parker // nil if the loop cannot park

	count     atomic.Int32 // number of connections
	hasDirty  atomic.Bool
	state     atomic.Int32 // such as loopParked
	due       atomic.Bool  // wake was called since the last round of work began
	gnetTasks atomic.Int32 // see expectGnetTask
	ticked    atomic.Bool  // there was a tick since the last round of work
	retries   atomic.Bool  // stalled connections are due for a retry

	mu    sync.Mutex // guards dirty
	dirty []*conn    // connections with data to write

	// Only the event loop uses the fields below.
	conns           []*conn // unordered; indexed by conn.index
	unchecked       int     // the number of conns, from the first, that checkDeadlines has yet to visit
	stalled         []*conn // connections whose sockets are full
	spare           []*conn // the previous dirty list, emptied for reuse
	plaintext       []byte  // a buffer for decrypted data
	pong            []byte  // the reply to the latest ping of the current read
	pongTo          *conn   // nil if no pong is pending
	inflater        wire.Inflater
	unauthenticated ratelimit.EvictionQueue[*conn]
}

// markDirty adds a connection to the dirty list. A session calls it at most once between flushes.
func (l *loop) markDirty(c *conn) {
	l.mu.Lock()
	l.dirty = append(l.dirty, c)
	l.mu.Unlock()
	l.hasDirty.Store(true)
}

func (l *loop) add(c *conn) {
	c.index = int32(len(l.conns))
	l.conns = append(l.conns, c)
	l.count.Add(1)
}

func (l *loop) remove(c *conn) {
	last := l.conns[len(l.conns)-1]
	l.conns[c.index] = last
	last.index = c.index
	l.conns[len(l.conns)-1] = nil
	l.conns = l.conns[:len(l.conns)-1]
	l.count.Add(-1)
}

// work does one round of the loop's pending work.
func (l *loop) work(now time.Time) {
	defer l.server.recoverPanic()
	l.shedder.beginRound(now)
	l.inbox.Drain()
	if l.retries.Swap(false) {
		l.retry()
	}
	if l.ticked.Swap(false) {
		l.tick()
	}
	l.flushDirty()
	if l.unchecked > 0 {
		l.checkDeadlines()
	}
}

func (l *loop) tick() {
	if l.unchecked == 0 {
		l.unchecked = len(l.conns)
	}
	if l.server.draining.Load() {
		l.drain(l.server.cfg.Now())
	} else {
		l.rebalance()
	}
}

// hasOutput reports whether the loop has anything to deliver or to write.
func (l *loop) hasOutput() bool { return l.inbox.Len() > 0 || l.hasDirty.Load() }

// flushDirty writes the queue of each dirty connection.
func (l *loop) flushDirty() {
	l.hasDirty.Store(false)
	l.mu.Lock()
	list := l.dirty
	l.dirty = l.spare[:0]
	l.mu.Unlock()
	for i, c := range list {
		c.flush()
		list[i] = nil
	}
	l.spare = list
}

// stall schedules a retry for a connection whose socket is full. All stalled connections share one timer.
func (l *loop) stall(c *conn) {
	c.stalled = true
	l.stalled = append(l.stalled, c)
	if len(l.stalled) == 1 {
		time.AfterFunc(fastTick, func() {
			l.retries.Store(true)
			l.wake()
		})
	}
}

// retry flushes the connections whose sockets were full.
func (l *loop) retry() {
	list := l.stalled
	l.stalled = nil
	for _, c := range list {
		c.stalled = false
		c.flush() // Calls stall again if the socket is still full.
	}
}

const (
	// checkSlice is how long one round checks deadlines, and so how long pings can delay a message.
	checkSlice = 2 * time.Millisecond
	// checkBatch is the number of connections that are checked between two readings of the clock.
	checkBatch = 256
)

// checkDeadlines checks connections for up to checkSlice, and leaves the rest to the next round. It goes backward, so
// that it skips none when one is removed.
func (l *loop) checkDeadlines() {
	began := time.Now()
	now := l.server.cfg.Now()
	for l.unchecked > 0 && time.Since(began) < checkSlice {
		end := min(l.unchecked, len(l.conns))
		l.unchecked = max(0, end-checkBatch)
		var found [checkBatch]*conn
		for _, c := range appendDue(found[:0], l.conns[l.unchecked:end], now.UnixMilli()) {
			c.tick(now)
		}
		l.flushDirty()
	}
}

// appendDue appends the connections that may need a tick. It is a tight loop without calls, so that the processor
// overlaps its cache misses.
func appendDue(to, conns []*conn, ms int64) []*conn {
	for _, c := range conns {
		if c.closeBy != 0 || c.session == nil || c.session.Due(ms) {
			to = append(to, c)
		}
	}
	return to
}

// rebalanceTicks is the fewest ticks over which a full server could move all of its clients.
const rebalanceTicks = 100

// rebalance asks some random clients to reconnect if the server has more than Config.TargetConnections.
func (l *loop) rebalance() {
	s := l.server
	target := s.cfg.TargetConnections()
	excess := s.cfg.Hub.Sessions() - target
	if target == 0 || excess <= 0 {
		return
	}
	limit := min(excess, s.cfg.MaxConnections/rebalanceTicks)
	staying := l.activeConns()
	n := min(len(staying), max(1, limit/s.cfg.Loops))
	for _, i := range rand.Perm(len(staying))[:n] {
		staying[i].disconnect(session.Rebalanced)
	}
}

// drain disconnects a randomly sized batch of connections, paced to finish shortly before drainBy.
func (l *loop) drain(now time.Time) {
	ticks := max(1, time.UnixMilli(l.server.drainBy.Load()).Sub(now)/fastTick)
	staying := l.activeConns()
	share := float64(len(staying)) / float64(ticks) * 2 * rand.Float64()
	n := min(len(staying), int(share)+1)
	for _, c := range staying[:n] {
		c.disconnect(session.Shutdown)
	}
}

// activeConns returns the connections that are not yet closing.
func (l *loop) activeConns() []*conn {
	var all []*conn
	for _, c := range l.conns {
		if c.phase <= phaseOpen {
			all = append(all, c)
		}
	}
	return all
}
