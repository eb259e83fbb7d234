package httpapi

// A LongPollBudget limits the number of waiting requests. Its methods must not block.
type LongPollBudget interface {
	// AcquireLongPoll reserves a slot, or returns false if there is none.
	AcquireLongPoll() bool
	// ReleaseLongPoll frees a reserved slot.
	ReleaseLongPoll()
}

// BeginLongPoll counts the request's connection toward budget instead of Config.MaxConns and
// Config.MaxConnsPerIP, so that waiting requests cannot lock out other requests. It returns false if the
// budget is exhausted. The route must limit the long polls of each caller, and call EndLongPoll before it
// returns.
func (x *Exchange) BeginLongPoll(budget LongPollBudget) bool {
	c := x.Ctx.Conn().(*conn)
	c.MarkBusy()
	l := c.listener
	l.mu.Lock()
	defer l.mu.Unlock()
	if _, open := l.conns[c]; !open || !budget.AcquireLongPoll() {
		return false
	}
	c.longPoll = budget
	l.longPolls++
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
	c.longPoll.ReleaseLongPoll()
	c.longPoll = nil
	l.longPolls--
}
