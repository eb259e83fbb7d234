package loadtest

import (
	"context"
	"time"

	"kith.example/loadtest/result"
)

// overloadStats describes how a server handled more load than it can serve.
type overloadStats struct {
	rejected map[string]int // by method, since the measurement began; used only on the event loop
	recovery time.Duration  // from the end of the schedule until the last request is answered
}

// countRejected implements simclient.Config.Rejected. A server that is barely saturated rejects typing
// indicators, so they never fail a run.
func (pop *population) countRejected(method string) (expected bool) {
	pop.overload.rejected[method]++
	return pop.plan.Overload || method == "Typing.Type"
}

// awaitRecovery waits until every message and call has a result. pop may be nil.
func (pop *population) awaitRecovery(ctx context.Context) error {
	if pop == nil || !pop.plan.Overload {
		return nil
	}
	began := time.Now()
	err := pop.expect(ctx, "are still waiting for a response", func() (n int) {
		for _, u := range pop.hosts {
			if u.Ready() && u.Busy() {
				n++
			}
		}
		return n
	})
	pop.overload.recovery = time.Since(began)
	return err
}

func (o *overloadStats) addTo(r *Report) {
	r.More.Row("rejected",
		result.Count("rejected_messages", "messages", o.rejected["Messages.Send"]),
		result.Count("rejected_reads", "read receipts", o.rejected["Receipts.MarkRead"]),
		result.Count("rejected_typing", "typing", o.rejected["Typing.Type"]),
		result.Count("rejected_history", "history", o.rejected["Messages.History"]))
	if o.recovery > 0 {
		r.More.Row("after the load", result.Cost("backlog_cleared", "backlog cleared in", o.recovery.Seconds(), result.Seconds))
	}
}
