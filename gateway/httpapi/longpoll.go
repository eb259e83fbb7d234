package httpapi

import "kith.example/actors/limiter"

// A LongPollBudget limits the number of waiting requests.
type LongPollBudget interface {
	// AcquireLongPoll reserves a slot for a party, or returns false if there is none. Neither it nor release may block.
	AcquireLongPoll(party limiter.Party) (release func(), ok bool)
}

// BeginLongPoll counts the request's connection toward budget instead of Config.MaxConns and
// Config.MaxConnsPerIP, so that waiting requests cannot lock out other requests. It returns false if the
// party has used up its share of the budget. The route must call EndLongPoll before it returns.
func (x *Exchange) BeginLongPoll(budget LongPollBudget, party limiter.Party) bool {
	c := x.Ctx.Conn().(*conn)
	c.MarkBusy()
	l := c.listener
	l.mu.Lock()
	defer l.mu.Unlock()
	if _, open := l.conns[c]; !open {
		return false
	}
	release, ok := budget.AcquireLongPoll(party)
	if !ok {
		return false
	}
	c.longPoll = release
	l.longPolls++
	x.share.Release()
	x.releaseClientSlot()
	return true
}

// EndLongPoll counts the connection toward the ordinary limits again. If they have no room for it, it stays
// in the long poll budget and closes after the response.
func (x *Exchange) EndLongPoll() {
	x.ResetLatency()
	c := x.Ctx.Conn().(*conn)
	l := c.listener
	l.mu.Lock()
	defer l.mu.Unlock()
	if c.longPoll != nil && len(l.conns)-l.longPolls < l.limits.conns {
		l.releaseLongPoll(c)
	} else {
		x.Ctx.SetConnectionClose()
	}
}

// releaseLongPoll frees c's slot in its long poll budget. The caller holds mu.
func (l *listener) releaseLongPoll(c *conn) {
	c.longPoll()
	c.longPoll = nil
	l.longPolls--
}
