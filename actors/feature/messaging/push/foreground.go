package push

import (
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

var foreground = entity.OneRow[pb.PushForeground]()

// foregroundTTL is how long a SetForeground(true) call remains in effect. It is also the longest that a
// push is held if the device silently loses its connection. An open connection cannot replace the heartbeat: it
// does not mean that the user is looking, and its loss is detected late.
const foregroundTTL = time.Minute

// setForeground stores nothing for a user without push tokens.
func setForeground(tx *entity.Tx, req *pb.SetForegroundRequest) (*pb.SetForegroundResponse, error) {
	if err := user.RequireSelf(tx); err != nil {
		return nil, err
	}
	all := devices(tx)
	me := tx.Caller().Device
	old, _ := foreground.Get(tx)
	switch {
	case req.Foreground && len(all) > 0:
		foreground.Put(tx, &pb.PushForeground{Device: me, Until: tx.Now().Add(foregroundTTL).UnixMilli()})
	case old != nil && old.Device == me:
		foreground.Delete(tx)
	default:
		return &pb.SetForegroundResponse{}, nil // This device was not in the foreground.
	}
	seen := loadViews(tx, recentlyShown(all))
	change(tx, all, func(d device) bool {
		before := d.CloneVT()
		if d.id == me {
			d.resetUnanswered()
		}
		for _, n := range slices.Clone(d.Notices) {
			d.catchUp(tx, n, seen)
		}
		return !proto.Equal(d.PushQueue, before)
	})
	return &pb.SetForegroundResponse{}, nil
}

// recentlyShown returns copies of the most recently displayed notices, without their pending ranges.
func recentlyShown(all []device) (notices []*pb.PushNotice) {
	for _, d := range all {
		for _, n := range d.Notices {
			if n.Shown != 0 {
				notices = append(notices, &pb.PushNotice{ConversationId: n.ConversationId, Post: n.Post, Reminder: n.Reminder, Shown: n.Shown})
			}
		}
	}
	return notices[max(0, len(notices)-2*maxNotices):]
}

// catchUp discards a notification that was held while the user was active, or retracts one that the user
// has read. It runs on the heartbeat, because a tell for every move of a read marker would make reading more
// expensive for everyone.
func (d device) catchUp(tx *entity.Tx, n *pb.PushNotice, seen conversationViews) {
	if n.Held {
		d.finish(tx, n)
	}
	sight, asked := seen[n.ConversationId]
	switch {
	case n.PendingSince != 0 || n.Shown == 0 || !asked || n.Ring != nil:
	case d.id == tx.Caller().Device && hasRead(tx, n, sight):
		d.remove(n)
	case decide(tx, d, n, sight).retract:
		n.NotBefore = 0
		d.markPending(tx, n, false)
	}
}

// inForeground reports whether the app is in the foreground on any of the user's devices.
func inForeground(v entity.Viewer) bool { return foregroundUntil(v).After(v.Now()) }

// foregroundUntil returns when the foreground state expires, or now if it has. It ignores a time more than
// foregroundTTL ahead, which indicates a wrong clock.
func foregroundUntil(v entity.Viewer) time.Time {
	row, _ := foreground.Get(v)
	if until := time.UnixMilli(row.GetUntil()); until.After(v.Now()) && until.Sub(v.Now()) <= foregroundTTL {
		return until
	}
	return v.Now()
}

// beforePresenceChanged releases held notifications when the user goes offline without calling
// SetForeground.
func beforePresenceChanged(tx *entity.Tx, req *pb.PresenceChangedRequest) error {
	if req.Online || !foreground.Has(tx) {
		return nil
	}
	foreground.Delete(tx)
	change(tx, devices(tx), func(d device) (changed bool) {
		for _, n := range d.Notices {
			changed = changed || n.Held
			n.Held = false
		}
		return changed
	})
	return nil
}

// beforeConnectDevice stops throttling a device when it connects.
func beforeConnectDevice(tx *entity.Tx, _ *pb.ConnectDeviceRequest) error {
	if row, _ := queues.Get(tx, pb.PushQueueKey{Device: tx.Caller().Device}); row.GetUnanswered() == 0 {
		return nil
	}
	if d, ok := deviceOf(tx, tx.Caller().Device); ok {
		change(tx, []device{d}, func(d device) bool {
			d.resetUnanswered()
			return true
		})
	}
	return nil
}

// resetUnanswered resets the count of pushes since the device last connected, and lifts per-notice delays.
func (d device) resetUnanswered() {
	d.Unanswered = 0
	for _, n := range d.Notices {
		n.NotBefore = 0
	}
}
