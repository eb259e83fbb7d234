package push

import (
	"sync"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// A notification is sent from its user's replica set, whichever set has the conversation. Each device then has
// one sender, which keeps its notifications in order, and each badge is counted next to the user's dialogs.

// SetRouter connects a Worker to the Workers of other replica sets.
type SetRouter interface {
	// SetOf returns the ID of a user's set, and whether this node belongs to it.
	SetOf(user entity.Ref) (set uint16, own bool)
	// Forward calls Worker.Dispatch on a set's leader, and waits for it.
	Forward(set uint16, all []DueDevices) error
}

// DueDevices lists a user's devices that have a notification to send.
type DueDevices struct {
	Tenant  entity.Tenant
	User    string
	Targets []*pb.PushTarget
	Mailbox bool // see deviceKey.mailbox
}

// Dispatch starts a sender on this node for each device that has none. It does nothing before Serve.
func (w *Worker) Dispatch(all ...DueDevices) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.node == nil {
		return
	}
	for _, due := range all {
		for _, target := range due.Targets {
			w.startSender(deviceKey{tenant: due.Tenant, user: due.User, device: target.DeviceId, mailbox: due.Mailbox}, target)
		}
	}
}

// route dispatches notifications in their users' sets, with one call per set. If a call fails, the users'
// timers retry the stored notifications.
func (w *Worker) route(all ...DueDevices) {
	bySet := map[uint16][]DueDevices{}
	for _, due := range all {
		if set, own := w.setOf(due); own {
			w.Dispatch(due)
		} else if len(due.Targets) > 0 {
			bySet[set] = append(bySet[set], due)
		}
	}
	var calls sync.WaitGroup
	for set, batch := range bySet {
		calls.Go(func() {
			if w.deps.Sets.Forward(set, batch) != nil {
				w.metrics.unread.Inc()
			}
		})
	}
	calls.Wait()
}

func (w *Worker) setOf(due DueDevices) (set uint16, own bool) {
	if w.deps.Sets == nil {
		return 0, true
	}
	return w.deps.Sets.SetOf(entity.User(due.Tenant, due.User))
}
