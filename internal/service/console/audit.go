package console

import (
	"maps"
	"sync"
	"time"

	"kith.example/gateway/adminapi"
)

// viewDedupWindow is the period in which repeated views of the same data share one audit entry.
const viewDedupWindow = 10 * time.Minute

// recentViews holds the times of recently audited views.
type recentViews struct {
	mu sync.Mutex // guards at; held while writing an entry
	at map[adminapi.OperatorAction]time.Time
}

// audit records that the operator is about to act on a user, and waits until the entry is durable.
func (t tenant) audit(action, userID string) error {
	return t.Admin.Record(adminapi.OperatorAction{Operator: t.operator, Tenant: t.name, Action: action, User: userID})
}

// auditView is like audit, but skips a view that was recorded recently. userID and detail may be empty.
func (t tenant) auditView(action, userID, detail string) error {
	view := adminapi.OperatorAction{Operator: t.operator, Tenant: t.name, Action: action, User: userID, Detail: detail}
	recent := &t.recent
	recent.mu.Lock()
	defer recent.mu.Unlock()
	if recent.at == nil {
		recent.at = map[adminapi.OperatorAction]time.Time{}
	}
	maps.DeleteFunc(recent.at, func(_ adminapi.OperatorAction, at time.Time) bool { return time.Since(at) > viewDedupWindow })
	if _, recorded := recent.at[view]; recorded {
		return nil
	}
	err := t.Admin.Record(view)
	if err == nil {
		recent.at[view] = time.Now()
	}
	return err
}
