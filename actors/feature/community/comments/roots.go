package comments

import (
	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// A thread outlives its root, unless the root expires or a moderator deletes both. The parent records which threads have
// comments, because that makes a deleted root a placeholder. Only the thread knows, so it tells the parent.

// threadStarted records a thread's state on its parent. If the root has expired in the meantime, it deletes the thread instead.
func threadStarted(tx *entity.Tx, req *pb.ThreadStartedRequest) (*pb.ThreadStartedResponse, error) {
	commented := pb.CommentedPostKey{Seq: req.Seq}
	switch {
	case req.Emptied:
		if conversation.Commented.Has(tx, commented) {
			conversation.Commented.Delete(tx, commented)
			reviewIfRevoked(tx, req.Seq)
		}
	case tx.Event(req.Seq) == nil || conversation.IsDeleted(tx):
		tellThread(tx, req.Seq, &pb.ReviewThreadRequest{Gone: true})
	case req.Commented:
		conversation.Commented.Put(tx, commented, &pb.CommentedPost{})
	default:
		discussed.Put(tx, pb.DiscussedPostKey{Seq: req.Seq}, &pb.DiscussedPost{})
		if conversation.SupportsChatThreads(tx) && !conversation.Of(tx).HasThreads {
			info := conversation.Info.Edit(tx)
			info.HasThreads = true
			conversation.Info.Put(tx, info)
		}
	}
	return &pb.ThreadStartedResponse{}, nil
}

// reviewIfRevoked makes the thread of a deleted root recheck its subscribers, since it may have become unreadable.
func reviewIfRevoked(tx *entity.Tx, root uint64) {
	if discussed.Has(tx, pb.DiscussedPostKey{Seq: root}) && !conversation.MessageExists(tx, root) {
		tellThread(tx, root, &pb.ReviewThreadRequest{})
	}
}

// reportIfEmpty tells the parent if the thread has neither comments nor a name.
func reportIfEmpty(tx *entity.Tx) {
	thread, _ := threads.Get(tx)
	if info := conversation.Of(tx); thread.GetTotal() == 0 && info.Name == "" {
		conversation.TellChat(tx, &pb.ThreadStartedRequest{Seq: info.Post, Emptied: true})
	}
}

// reportOldEmptyThread runs on every conversation after an upgrade, because earlier builds did not call reportIfEmpty.
func reportOldEmptyThread(tx *entity.Tx) {
	if conversation.IsThread(tx) && conversation.Of(tx).DissolvedAt == 0 && threads.Has(tx) {
		reportIfEmpty(tx)
	}
}

// endThread deletes a post's thread, if there is one. It runs on the tribe or page.
func endThread(tx *entity.Tx, post uint64) {
	if key := (pb.DiscussedPostKey{Seq: post}); discussed.Has(tx, key) {
		discussed.Delete(tx, key)
		conversation.Commented.Delete(tx, pb.CommentedPostKey{Seq: post})
		tellThread(tx, post, &pb.ReviewThreadRequest{Gone: true})
	}
}

func endPage(tx *entity.Tx, req *pb.EndThreadsRequest) (*pb.EndThreadsResponse, error) {
	left := deleteBatch
	for key := range discussed.ScanRange(tx, pb.DiscussedPostKey{Seq: req.From}, pb.DiscussedPostKey{Seq: req.Through + 1}) {
		left--
		if left < 0 {
			tx.Continue(&pb.EndThreadsRequest{From: key.Seq, Through: req.Through})
			break
		}
		endThread(tx, key.Seq)
	}
	return &pb.EndThreadsResponse{}, nil
}

// review makes the gateway recheck the access of the thread's subscribers. With req.Gone, it
// also deletes all comments.
func review(tx *entity.Tx, req *pb.ReviewThreadRequest) (*pb.ReviewThreadResponse, error) {
	if !conversation.IsThread(tx) {
		return &pb.ReviewThreadResponse{}, nil
	}
	tx.SignalSubscribers(&pb.AccessChanged{})
	if !req.Gone {
		reviewNoticed(tx)
	} else if conversation.Of(tx).DissolvedAt == 0 {
		conversation.Dissolve(tx, &pb.GroupDissolved{})
		conversation.Delete(tx)
	}
	return &pb.ReviewThreadResponse{}, nil
}
