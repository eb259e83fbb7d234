package comments

import (
	"time"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// Comments are not pushed to readers. Fanning out 1,000 comments per minute to 20,000 users would take
// about 340,000 frames per second, and a shared frame cannot be filtered by each reader's blocks. Instead,
// readers receive a signal and refetch. In a group or channel, the reader's session does that, and sends the
// events that the reader may see.

const (
	// signalInterval is the minimum time between a thread's signals.
	signalInterval = time.Second
	// chatSignalInterval replaces it in a group or channel, unless the thread is busy. It is the longest delay of a reply.
	chatSignalInterval = 250 * time.Millisecond
	// A thread is busy if it has more than maxChanges changes per minute (too fast to read), or if all
	// members refetching after each change would exceed maxAsked requests per minute.
	maxChanges = 300
	maxAsked   = 60_000
)

// changed counts a change, stores the thread row and signals subscribers, at most once per signalInterval.
func changed(tx *entity.Tx, thread *pb.Thread) {
	if minute := tx.Now().Unix() / 60; minute != thread.Minute {
		thread.ChangesBefore = 0
		if minute == thread.Minute+1 {
			thread.ChangesBefore = thread.Changes
		}
		thread.Minute = minute
		thread.Changes = 0
	}
	thread.Changes++
	if conversation.Of(tx).DissolvedAt == 0 {
		signal(tx, thread)
	}
	threads.Put(tx, thread)
}

func signal(tx *entity.Tx, thread *pb.Thread) {
	changes := uint64(max(thread.Changes, thread.ChangesBefore))
	busy := changes > maxChanges || changes*uint64(thread.Members) > maxAsked
	interval := signalInterval
	if conversation.IsChatThread(tx) && !busy {
		interval = chatSignalInterval
	}
	last := time.UnixMilli(thread.AnnouncedAt)
	if !last.After(tx.Now()) && tx.Now().Sub(last) < interval { // Ignore a future time left by a wrong clock.
		if !thread.Due {
			thread.Due = true
			tx.TellAtAnonymous(nil, last.Add(interval), &pb.AnnounceCommentsRequest{})
		}
		return
	}
	thread.AnnouncedAt = tx.Now().UnixMilli()
	thread.Due = false
	commented := &pb.Commented{Total: thread.Total, Busy: busy}
	if info := conversation.Of(tx); conversation.IsChatThread(tx) {
		commented.Head = tx.Head().Seq
		change := &pb.ThreadChanged{Seq: info.Post, Replies: thread.Total, LastReplyAt: thread.LastReplyAt}
		tx.Tell(entity.Conversation(tx.Self().Tenant, info.ParentId), &pb.AnnounceThreadRequest{Change: change})
	}
	tx.SignalSubscribers(commented)
}

func announce(tx *entity.Tx, _ *pb.AnnounceCommentsRequest) (*pb.AnnounceCommentsResponse, error) {
	if thread := threads.Edit(tx); thread.Due {
		thread.Due = false // Lets signal set a new timer if this one fired early.
		signal(tx, thread)
		threads.Put(tx, thread)
	}
	return &pb.AnnounceCommentsResponse{}, nil
}
