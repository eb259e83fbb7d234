package host

import (
	"sync/atomic"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/policy"
)

const (
	// maxRounds limits the rounds of asks per job. Most jobs need one or two.
	maxRounds = 8
	// askTimeout limits the total time that a job waits for answers. It is shorter than client timeouts.
	askTimeout = 3 * time.Second
	// holdTimeout limits how long a call waits behind its sender's earlier calls. With the sender's rate
	// limit, this also caps the number of held calls. Later calls can overtake one that timed out.
	holdTimeout = 10 * time.Second
	// maxHeldWhenBusy limits the held calls per sender once held jobs fill half of the mailbox.
	maxHeldWhenBusy = 4
)

// askState is the state of a job that is suspended on asks. Its Step reruns from the start once the
// answers arrive; meanwhile the entity runs other jobs.
type askState struct {
	answers     entity.Answers
	rounds      int
	spent       int             // number of quotas already charged by earlier attempts
	until       time.Duration   // deadline, in Clock.Elapsed time
	refusal     *entity.Outcome // if set, the job fails with this outcome
	rows, bytes int             // read so far
}

// A sender is a user's device, another entity, or a timer. An entity runs each sender's jobs in order,
// even while one is suspended on asks.
type sender struct {
	ref    entity.Ref
	device string
	timer  string
	calls  bool
}

func senderOf(j *Job) sender {
	switch {
	case j.call != nil:
		return sender{ref: j.call.Caller.Ref(), device: j.call.Caller.Device, calls: true}
	case j.due != nil:
		return sender{timer: j.due.Name()}
	case j.tell != nil:
		return sender{ref: j.tell.From}
	default:
		return sender{} // the host itself, as for a sweep
	}
}

// holdIfBlocked queues j if an earlier job from the same sender is suspended, or rejects it if too many
// calls are held. It returns false if j can run now.
func (a *Activation) holdIfBlocked(j *Job) bool {
	if len(a.held) == 0 || j.asks != nil {
		return false
	}
	s := senderOf(j)
	behind, ok := a.held[s]
	switch {
	case ok && s.calls && a.heldCount >= a.core.MaxMailbox/2 && len(behind) >= maxHeldWhenBusy:
		a.run(refuseHeld(j))
	case ok:
		j.heldAt = a.core.Clock.Elapsed()
		a.held[s] = append(behind, j)
		a.heldCount++
	}
	return ok
}

func refuseHeld(j *Job) *Job {
	j.asks = &askState{refusal: refusal(errEntityBusy)}
	return j
}

// nextHeld returns the next job held behind the finished job, or nil.
func (a *Activation) nextHeld(over *Job) *Job {
	if len(a.held) == 0 {
		return nil
	}
	s := senderOf(over)
	behind := a.held[s]
	if len(behind) == 0 {
		delete(a.held, s)
		if len(a.held) == 0 {
			a.held = nil // An empty map keeps 700 bytes.
		}
		return nil
	}
	a.held[s] = behind[1:]
	a.heldCount--
	if s.calls && a.core.Clock.Elapsed()-behind[0].heldAt > holdTimeout {
		return refuseHeld(behind[0])
	}
	return behind[0]
}

// askRound is a batch of asks that a job makes together.
type askRound struct {
	activation *Activation
	job        *Job
	policy     *policy.Policy // of the Step that asked
	asks       []*entity.PendingAsk
	open       atomic.Int32  // outstanding answers: one for all local asks, plus one per external ask
	over       atomic.Bool   // the job has been sent back to its entity
	stop       func() bool   // cancels the timeout
	cost       entity.Result // of the local asks
}

// suspend starts a job's asks, and frees the entity for other jobs. The job resumes when all answers have
// arrived or the timeout expires.
func (a *Activation) suspend(j *Job, spent int, questions []*entity.PendingAsk) {
	c := a.core
	if j.asks == nil {
		j.asks = &askState{answers: entity.Answers{}, until: c.Clock.Elapsed() + askTimeout}
		if a.held == nil {
			a.held = map[sender][]*Job{}
		}
		if s := senderOf(j); a.held[s] == nil {
			a.held[s] = []*Job{}
		}
	}
	j.asks.rounds++
	j.asks.spent = max(j.asks.spent, spent)
	j.asks.rows += a.read.rows
	j.asks.bytes += a.read.bytes
	r := &askRound{activation: a, job: j, policy: a.policy, asks: questions}
	if j.asks.rounds > maxRounds {
		c.metrics.bounds.Inc()
		c.Log.Error("step exceeded the limit on ask rounds", "method", j.method(), "rounds", maxRounds)
		r.end(refusal(errTooManyInternalQueries))
		return
	}
	r.stop = c.Scheduler.After(j.asks.until-c.Clock.Elapsed(), func() {
		r.end(refusal(errInternalQueryTimeout))
	})
	r.ask()
}

func (r *askRound) ask() {
	c := r.activation.core
	var inside []*entity.PendingAsk
	for _, q := range r.asks {
		if !q.To.IsExternal() && q.Reservation == nil {
			inside = append(inside, q)
		}
	}
	outside := len(r.asks) - len(inside)
	r.open.Store(int32(outside + min(1, len(inside))))
	if len(inside) > 0 {
		c.enqueueRead(inside[0].Caller, forSteps, r.over.Load, func(refused *entity.Error) {
			if refused != nil {
				r.stop()
				r.end(refusal(entity.ErrServerOverloaded))
			} else {
				r.answer(inside)
			}
		})
	}
	for _, q := range r.asks {
		switch {
		case q.To.IsExternal():
			c.askExternal(q, r.answered)
		case q.Reservation != nil:
			c.Submit(q.Reservation, func(result entity.Result) {
				q.Answer(result.Reply, result.Err)
				r.answered()
			})
		}
	}
}

// answer runs the local asks on the durable view.
func (r *askRound) answer(questions []*entity.PendingAsk) {
	c := r.activation.core
	view := c.Storage.Snapshot()
	read := c.beginRead(view)
	defer read.end()
	env := read.env(r.policy)
	env.Index = nil // Each node has its own index, so a Step must not depend on it.
	out := read.registry.Answer(&read.store, questions, env)
	r.cost = read.result(&out)
	if r.cost.Took > slowStep {
		c.budgets.charge(r.job, r.policy, r.cost.Took, c.Clock.Elapsed())
	}
	if c.Answered != nil && out.Err == nil {
		c.Answered(questions)
	}
	if out.Err != nil {
		r.stop()
		r.end(&out)
		return
	}
	r.answered()
}

// askExternal sends an ask to an external server. A failure is passed to the asking Step as an error.
func (c *Core) askExternal(q *entity.PendingAsk, done func()) {
	if c.Resolver == nil {
		q.Answer(nil, errExternalServiceNotConfigured)
		done()
		return
	}
	c.Resolver.Answer(q, done)
}

// answered is called for each answer, and ends the round with the last one.
func (r *askRound) answered() {
	if r.open.Add(-1) == 0 {
		r.stop()
		r.end(nil)
	}
}

func refusal(err *entity.Error) *entity.Outcome { return &entity.Outcome{Err: err} }

// end requeues the job on its entity with either the answers or an error, which skips the Step. Only the
// first call has an effect.
func (r *askRound) end(refusal *entity.Outcome) {
	if !r.over.CompareAndSwap(false, true) {
		return
	}
	a := r.job.asks
	a.refusal = refusal
	if refusal == nil {
		a.answers.Add(r.asks)
		a.rows += r.cost.Rows
		a.bytes += r.cost.Bytes
		r.job.took += r.cost.Took
	}
	r.activation.core.Scheduler.Send(r.activation, r.job) // Bypass post, because the job is already counted.
}
