package host

import (
	"sync"

	"kith/actors/entity"
)

// A question is a query, or a read of logs, that waits for the pool.
type question struct {
	answer func(refusal *entity.Error) // called once; nil: run it
	gone   func() bool                 // whether the caller has disconnected; may be nil
}

// lines has the questions that wait for the pool. Tenants take turns, and so do the users
// of each tenant, so a user who asks a lot only delays themselves. Each user has a
// line for each errand, so that none delays another.
//
// The fewer places are free, the fewer questions one user may have waiting. So somebody
// who has none waiting always finds a place. And a line has only a part of the pool at a time,
// so slow questions of one user leave workers for the others.
type lines struct {
	atOnce int // questions of a line that may run; 0: any number

	mu      sync.Mutex // guards what is below
	waiting int        // questions
	turns   int        // calls of answerNext that the pool has not started; fewer than questions only while a line is at atOnce
	tenants map[entity.Tenant]*tenantLines
	round   fifo[*tenantLines] // in the order of their turns, each tenant once if its round is not empty
}

type tenantLines struct {
	number  entity.Tenant
	waiting int // questions
	lines   map[asker]*line
	round   fifo[*line] // each line once, if it may begin a question
}

// An asker is a user of a tenant; number 0 is the server itself.
type asker struct {
	number uint64
	errand errand
}

// An errand is what a question is asked for.
type errand int8

const (
	forQueries errand = iota
	forLogs           // logins and recovery
	forSteps          // what commands, tells and timers ask
)

type line struct {
	asker
	tenant    *tenantLines
	questions fifo[question]
	running   int
	listed    bool // in the round of its tenant
}

const (
	// maxWaiting bounds all waiting questions. 4,096: about a second of work, after which
	// most clients retry anyway.
	maxWaiting = 4096
	// maxLine bounds one line. 128: a client that starts requests everything that it shows
	// at once, and the profiles allow 120 requests.
	maxLine = 128
	// userShare and tenantShare lower the bounds when few places are free: a line may have
	// a 16th of the free places, and a tenant four times the free places.
	userShare, tenantShare = 16, 4
)

// add puts a question into its line, or returns an error. turn schedules answerNext in the
// pool, and returns false if the pool refuses.
func (l *lines) add(who entity.Caller, why errand, q question, turn func() bool) *entity.Error {
	l.mu.Lock()
	defer l.mu.Unlock()
	t := l.tenants[who.Tenant]
	if t == nil {
		t = &tenantLines{number: who.Tenant, lines: map[asker]*line{}}
	}
	his := t.lines[asker{who.Number, why}]
	if his == nil {
		his = &line{asker: asker{who.Number, why}, tenant: t}
	}
	free := maxWaiting - l.waiting
	switch {
	case his.questions.len() >= maxLine && who.Number != 0:
		return entity.Errorf(entity.Exhausted, "%d of your requests wait already; send more when they are answered", maxLine)
	case his.questions.len()*userShare >= free, t.waiting >= free*tenantShare:
		return entity.Errorf(entity.Overloaded, "too many queries wait; try again")
	case l.turns <= l.waiting && !turn():
		return entity.Errorf(entity.Overloaded, "the server answers no queries now; try again")
	case l.turns <= l.waiting:
		l.turns++
	}
	if l.tenants == nil {
		l.tenants = map[entity.Tenant]*tenantLines{}
	}
	l.tenants[t.number], t.lines[his.asker] = t, his
	his.questions.push(q)
	t.waiting++
	l.waiting++
	l.place(his)
	return nil
}

// next removes the next question, and those before it in its line whose callers have
// disconnected. of is its line, for answered; nil: there is none that may run.
func (l *lines) next() (q question, of *line, gone []question) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.turns--
	for of == nil && l.round.len() > 0 {
		t := l.round.pop()
		his := t.round.pop()
		if his.listed = false; t.round.len() > 0 {
			l.round.push(t)
		}
		for of == nil && his.questions.len() > 0 {
			q = his.questions.pop()
			t.waiting--
			l.waiting--
			if q.gone != nil && q.gone() {
				gone = append(gone, q)
			} else {
				of = his
				his.running++
			}
		}
		l.place(his)
	}
	return q, of, gone
}

// answered ends a question of a line. It reports whether the caller has to call next, in place of a turn that has found nothing to run.
func (l *lines) answered(of *line) (again bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	of.running--
	l.place(of)
	if again = l.turns < l.waiting && l.round.len() > 0; again {
		l.turns++
	}
	return again
}

// place puts a line into the round if it may begin a question, and forgets it if it has none. l.mu is held.
func (l *lines) place(his *line) {
	switch t := his.tenant; {
	case his.listed:
	case his.questions.len() == 0 && his.running == 0:
		if delete(t.lines, his.asker); len(t.lines) == 0 {
			delete(l.tenants, t.number)
		}
	case his.questions.len() > 0 && (l.atOnce == 0 || his.running < l.atOnce || his.number == 0):
		if t.round.len() == 0 {
			l.round.push(t)
		}
		t.round.push(his)
		his.listed = true
	}
}
