package push

import (
	"sync"
	"time"

	"kith/actors/entity"
	"kith/actors/pb"
)

// To count a badge, each dialog is looked at, and whoever sends a message is not charged for that.
const (
	// badgeLasts is how long the devices of a person share a count, unless they are owed something new.
	badgeLasts = time.Second
	// dearRows is from how many rows on a count is used for longer, whatever happens: some hundred dialogs.
	dearRows = 2000
	// perDearRow is how long that is. 500 µs: about a hundred times as long as the count took.
	perDearRow = 500 * time.Microsecond
)

type person struct {
	tenant entity.Tenant
	user   string
}

// A badge is the number of unread messages in the dialogs of a person that are not muted.
type badge struct {
	once    sync.Once // guards unread and counted
	unread  uint64
	counted bool

	dear bool // Worker.mu guards it
}

// badgeOf returns the badge for a notification, and whether it is known.
func (w *Worker) badgeOf(c *courier) (unread uint64, counted bool) {
	who := person{c.errand.tenant, c.user}
	w.mu.Lock()
	b := w.badges[who]
	if b == nil {
		b = &badge{}
		w.badges[who] = b
	}
	w.mu.Unlock()
	b.once.Do(func() { w.keep(who, b, w.count(who, b)) })
	return b.unread, b.counted
}

// count adds up the list of dialogs and the archive, and returns how many rows that took.
func (w *Worker) count(who person, b *badge) (rows int) {
	for _, archived := range []bool{false, true} {
		select {
		case <-w.attempting.Done():
			return rows
		case r := <-w.start(who.tenant, who.user, &pb.ListDialogsRequest{Limit: 1, Totals: true, Archived: archived}):
			if rows += r.Rows; r.Err != nil {
				return rows
			}
			b.unread += r.Reply.(*pb.ListDialogsResponse).Totals.GetUnread()
		}
	}
	b.counted = true
	return rows
}

// keep decides when a count is forgotten.
func (w *Worker) keep(who person, b *badge, rows int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	b.dear = rows >= dearRows
	time.AfterFunc(max(badgeLasts, time.Duration(rows)*perDearRow), func() {
		w.mu.Lock()
		defer w.mu.Unlock()
		if w.badges[who] == b {
			delete(w.badges, who)
		}
	})
}
