package loadtest

import (
	"slices"

	"kith.example/loadtest/simclient"
)

// maxRecentSenders limits the senders who are candidates for the next edit.
const maxRecentSenders = 256

func (a *activity) rememberSender(p *simclient.User) {
	if len(a.recentSenders) == maxRecentSenders {
		a.recentSenders = a.recentSenders[1:]
	}
	a.recentSenders = append(a.recentSenders, p)
}

// editTask returns a task that makes the most recent possible sender edit their latest message. Call it before adding
// conversations.
func (a *activity) editTask() periodicTask {
	acks := a.histogramFor("edit_ack_", "edit ack latency")
	a.rules.EditTimes = a.histogramFor("edit_", "edit delivery latency")
	return periodicTask{rate: a.plan.Edits * float64(a.plan.Rate), do: func(due int64) {
		for _, p := range slices.Backward(a.recentSenders) {
			if !p.CanEdit() || !a.pool.reconnector.isOnline(p.Host()) {
				continue
			}
			if err := p.Edit(due, acks); err != nil {
				a.pool.fail(err)
			}
			return
		}
	}}
}
