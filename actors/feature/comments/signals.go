package comments

import (
	"time"

	"kith/actors/conversation"
	"kith/actors/entity"
	"kith/actors/pb"
)

// Comments are not sent to their readers: 1,000 a minute to 20,000 people would be 340,000 frames a second, and a frame
// that all share cannot leave out whom one of them has blocked. Readers hear that something has changed, and ask.

const (
	// signalInterval is the shortest time between two signals of a thread.
	signalInterval = time.Second
	// A thread is busy above maxChanges a minute, which nobody can read, or if its members would ask for more than
	// maxAsked pages a minute, had they all opened it.
	maxChanges = 300
	maxAsked   = 60_000
)

// changed counts a change, and stores the row. The subscribers hear of it now, or when their second is over.
func changed(tx *entity.Tx, thread *pb.Thread) {
	if minute := tx.Now().Unix() / 60; minute != thread.Minute {
		if thread.ChangesBefore = 0; minute == thread.Minute+1 {
			thread.ChangesBefore = thread.Changes
		}
		thread.Minute, thread.Changes = minute, 0
	}
	thread.Changes++
	if conversation.Of(tx).DissolvedAt == 0 {
		signal(tx, thread)
	}
	threads.Put(tx, thread)
}

func signal(tx *entity.Tx, thread *pb.Thread) {
	last := time.UnixMilli(thread.AnnouncedAt)
	if !last.After(tx.Now()) && tx.Now().Sub(last) < signalInterval { // A time in the future is from a wrong clock.
		if !thread.Due {
			thread.Due = true
			tx.TellAtAnonymous(nil, last.Add(signalInterval), &pb.AnnounceCommentsRequest{})
		}
		return
	}
	changes := uint64(max(thread.Changes, thread.ChangesBefore))
	thread.AnnouncedAt, thread.Due = tx.Now().UnixMilli(), false
	tx.SignalSubscribers(&pb.Commented{Total: thread.Total, Busy: changes > maxChanges || changes*uint64(thread.Members) > maxAsked})
}

func announce(tx *entity.Tx, _ *pb.AnnounceCommentsRequest) (*pb.AnnounceCommentsResponse, error) {
	if thread := threads.Edit(tx); thread.Due {
		thread.Due = false // This timer is used up, also if it has run early.
		signal(tx, thread)
		threads.Put(tx, thread)
	}
	return &pb.AnnounceCommentsResponse{}, nil
}
