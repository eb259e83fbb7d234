package host

import "time"

// Timeline records when a sampled command reached each stage, on the system clock.
type Timeline struct {
	Queued    time.Time // it entered its entity's mailbox
	Started   time.Time // its first Step began
	Finished  time.Time // its last Step ended, after any asks
	Committed time.Time // its outcome was durable
}

// startTimeline begins recording a client's command if it is sampled for tracing.
func (c *Core) startTimeline(j *Job) {
	if j.call.Traceparent != "" && c.OnTrace != nil {
		j.timeline = &Timeline{Queued: c.Clock.Now()}
	}
}

// recordStep records one Step of a job, which began and ended at the given times. t may be nil.
func (t *Timeline) recordStep(began time.Time, took time.Duration) {
	if t == nil {
		return
	}
	t.Finished = began.Add(took)
	if t.Started.IsZero() {
		t.Started = began
	}
}

// finishTimeline reports a durable job to OnTrace if it is sampled. j may be nil.
func (c *Core) finishTimeline(j *Job) {
	if j != nil && j.timeline != nil && !j.timeline.Finished.IsZero() {
		j.timeline.Committed = c.Clock.Now()
		c.OnTrace(j.call, *j.timeline)
	}
}
