package push

import (
	"kith.example/actors/entity"
	"kith.example/actors/user"
)

// badgeOf returns the unread count for a device's user. counted is false if the count could not be read.
func (w *Worker) badgeOf(e deviceKey) (unread uint64, counted bool) {
	asked := 0
	err := w.node.WithView(entity.UserCaller(e.tenant, e.user, ""), func(v *entity.View) { unread, asked = user.Badge(v) })
	w.metrics.summaries.Add(float64(asked))
	return unread, err == nil
}
