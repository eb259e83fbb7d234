package botapi

import (
	"context"
	"math/rand/v2"
	"slices"
	"sync"

	"kith.example/actors/entity"
)

// A longPoll is a running getUpdates request.
type longPoll struct {
	id     uint64
	bot    entity.Ref
	wakeup wakeup          // notified when the bot or its queue may have changed
	ctx    context.Context // canceled with errOtherPoll when a later poll starts
	cancel context.CancelCauseFunc

	started bool // its own BotPollStarted has arrived; guarded by longPolls.mu
}

// longPolls tracks the getUpdates requests on this node. The zero value is ready to use.
type longPolls struct {
	mu    sync.Mutex                 // guards byBot
	byBot map[entity.Ref][]*longPoll // a bot has several only until the latest has started
}

func (l *longPolls) add(ctx context.Context, bot entity.Ref) *longPoll {
	p := &longPoll{id: rand.Uint64(), bot: bot, wakeup: newWakeup()}
	p.ctx, p.cancel = context.WithCancelCause(ctx)
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.byBot == nil {
		l.byBot = map[entity.Ref][]*longPoll{}
	}
	l.byBot[bot] = append(l.byBot[bot], p)
	return p
}

func (l *longPolls) remove(p *longPoll) {
	p.cancel(nil)
	l.mu.Lock()
	defer l.mu.Unlock()
	l.byBot[p.bot] = slices.DeleteFunc(l.byBot[p.bot], func(other *longPoll) bool { return other == p })
	if len(l.byBot[p.bot]) == 0 {
		delete(l.byBot, p.bot)
	}
}

// started ends the polls that started before the one with the given ID. All nodes receive the signals in the
// same order, so exactly one of two simultaneous polls survives.
func (l *longPolls) started(bot entity.Ref, id uint64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, p := range l.byBot[bot] {
		if p.id == id {
			p.started = true
		} else if p.started {
			p.cancel(errOtherPoll)
		}
	}
}

func (l *longPolls) wake(bot entity.Ref) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, p := range l.byBot[bot] {
		p.wakeup.notify()
	}
}

func (l *longPolls) wakeAll() {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, polls := range l.byBot {
		for _, p := range polls {
			p.wakeup.notify()
		}
	}
}
