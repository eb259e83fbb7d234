// Package comments implements threads: the comments on a post, and the replies to a message in a group or channel.
// A thread is a separate conversation. The messages and reactions features write to it, and
// conversation/threads.go controls access.
//
// comments.go opens threads, roots.go ends them, lists.go maintains the two-level sorted lists, signals.go
// sends live updates, and notices.go notifies authors and mentioned users. threads.go, followers.go and
// backend.go implement the Threads service, for groups and channels.
package comments

import (
	"math"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
)

// Feature is the comments feature.
var Feature = entity.Feature{Name: "comments", Parts: []entity.Part{
	entity.Command(open),
	entity.Command(threadStarted),
	entity.Command(review),
	entity.Command(endPage),
	entity.Backfill(pb.Kind_CONVERSATION, reportOldEmptyThread),
	entity.After(onPostChanged),
	entity.Before(beforeRemove),
	entity.Before(beforeForgetPerson),
	entity.Command(clearPage),
	entity.Command(clearComments),

	entity.After(onMessageSent),
	entity.After(onMessageEdited),
	entity.After(onReacted),
	entity.After(onPollVoted),
	entity.After(onPollClosed),
	entity.After(onStreamChanged[*pb.AnswerPending]),
	entity.After(onStreamChanged[*pb.AnswerEnded]),
	entity.After(onMessageRevoked),
	entity.After(onMessagesExpired),
	entity.Command(deleted),

	entity.Query(list),
	entity.Query(summary),
	entity.Command(unlistPage),
	entity.Verify(pb.Kind_CONVERSATION, check),

	entity.Command(announce),

	entity.Command(retractNotices),
	entity.Command(retractNoticesPage),

	entity.Command(openThread),
	entity.Query(listThreads),
	entity.Query(threadState),
	entity.Query(chatOf),
	entity.Query(rootAuthors),
	entity.Command(announceThread),
	entity.Command(setFollowing),
	entity.Command(markRead),
	entity.Command(notifyPage),
	entity.Command(withdrawPage),
	entity.Command(reserveSlowMode),
	entity.Query(describeThread),
	entity.Command(nameThread),
	entity.Command(clearThread),
	entity.Define("comments", conversation.ThreadCreator(createForImport)),
	entity.Define("comments", conversation.ImportHook(onImported)),
	entity.Define("thread followers", wantsNotices),
}}

var maxCommentUTF16 = policy.NewInt("max_comment_utf16", 1000, policy.Setting[int]{Unit: "UTF-16 units", Min: 1, Max: 4096,
	About: "limits the length of a comment's text."})

// deleteBatch limits the expired threads or comments that one Step processes.
const deleteBatch = 20

// clearBatch limits the threads that one Step notifies of a ban. The next batch runs from a timer, so that
// it does not hold up other tells.
const clearBatch = 100

var (
	threads   = entity.OneRow[pb.Thread]()
	discussed = entity.TableBy[pb.DiscussedPostKey]()
)

// requireReader returns the caller's access to a post, or an error if they cannot read it. It takes the
// parent's ID as an argument because the thread may not exist yet.
func requireReader(v entity.Viewer, above, post uint64) (*pb.PostAccessResponse, error) {
	said, err := entity.Ask[*pb.PostAccessResponse](v, &pb.PostAccessRequest{ConversationId: above, Seq: post, UserId: v.Caller().User})
	if err == nil && (!said.Reads || conversation.Of(v).GetDissolvedAt() != 0) {
		return nil, conversation.ErrPostNotFound
	}
	return said, err
}

func open(tx *entity.Tx, req *pb.OpenThreadRequest) (*pb.OpenThreadResponse, error) {
	access, err := requireReader(tx, req.ConversationId, req.Seq)
	if err != nil {
		return nil, err
	}
	return &pb.OpenThreadResponse{ConversationId: tx.Self().ID}, create(tx, req.ConversationId, req.Seq, access)
}

// create creates the thread, unless it exists.
func create(tx *entity.Tx, parent, root uint64, access *pb.PostAccessResponse) error {
	switch info := conversation.Of(tx); {
	case info == nil:
		conversation.Info.Put(tx, &pb.Conversation{Type: pb.Conversation_THREAD, ParentId: parent, Post: root, ParentType: access.ChatType})
		tx.EmitAnonymous(&pb.ThreadOpened{})
		tx.Tell(entity.Conversation(tx.Self().Tenant, parent), &pb.ThreadStartedRequest{Seq: root})
	case info.ParentId != parent || info.Post != root: // ID collision, with a probability of 1 in 2^52.
		return errThreadIDCollision
	}
	return nil
}

func tellThread(tx *entity.Tx, post uint64, req proto.Message) {
	tx.Tell(entity.Conversation(tx.Self().Tenant, tx.ThreadNumber(tx.Self().ID, post)), req)
}

func onPostChanged(tx *entity.Tx, changed *pb.PostChanged) error {
	if discussed.Has(tx, pb.DiscussedPostKey{Seq: changed.Seq}) {
		tellThread(tx, changed.Seq, &pb.ReviewThreadRequest{})
	}
	withdrawFromFormerReaders(tx, changed.Seq)
	return nil
}

// beforeRemove schedules the deletion of a user's comments when a ban deletes their posts. If the ban
// fails, this is rolled back with it.
func beforeRemove(tx *entity.Tx, req *pb.RemoveRequest) error {
	if m, _ := conversation.Member(tx, req.UserId); m != nil && req.DeleteMessages && conversation.MayHaveThreads(tx) {
		clearBefore(tx, tx.Person(req.UserId).Number, tx.Head().Seq+1)
	}
	return nil
}

// clearBefore schedules the deletion of a user's comments on the posts before the given seq. The timer is
// keyed by user, so repeated bans share one scan.
func clearBefore(tx *entity.Tx, user, post uint64) {
	tx.TellAtAnonymous(pb.MemberKey{User: user}.AppendTo(nil), tx.Soon(), &pb.ClearThreadsRequest{User: user, Before: post})
}

// beforeForgetPerson cancels the pending deletion of an erased user's comments, because their user ID can
// be reused.
func beforeForgetPerson(tx *entity.Tx, req *pb.ForgetPersonRequest) error {
	if conversation.MayHaveThreads(tx) {
		tx.CancelTimer(pb.MemberKey{User: req.User}.AppendTo(nil), &pb.ClearThreadsRequest{})
	}
	return nil
}

// clearPage tells a batch of threads to delete a banned user's comments. The tribe does not track where
// users comment, so it visits every thread, starting with the newest and most visible.
func clearPage(tx *entity.Tx, req *pb.ClearThreadsRequest) (*pb.ClearThreadsResponse, error) {
	left := clearBatch
	for key := range discussed.ScanBefore(tx, pb.DiscussedPostKey{Seq: req.Before}) {
		tellThread(tx, key.Seq, &pb.ClearCommentsRequest{User: req.User})
		left--
		if left == 0 {
			clearBefore(tx, req.User, key.Seq)
			break
		}
	}
	return &pb.ClearThreadsResponse{}, nil
}

// clearComments deletes a user's messages in a thread or a tribe group.
func clearComments(tx *entity.Tx, req *pb.ClearCommentsRequest) (*pb.ClearCommentsResponse, error) {
	conversation.ClearMessages(tx, req.User)
	if conversation.Of(tx).GetHasThreads() {
		clearBefore(tx, req.User, tx.Head().Seq+1)
	}
	return &pb.ClearCommentsResponse{}, nil
}

func onMessageSent(tx *entity.Tx, sent *pb.MessageSent) error {
	if conversation.HasPosts(tx) {
		notifyMentioned(tx, sent)
	}
	if !conversation.IsThread(tx) {
		return nil
	}
	if err := validate(tx, sent.Content); err != nil {
		return err
	}
	conversation.RecordComment(tx)
	thread := countReply(tx)
	widened := uint32(math.MaxUint32) // Comments sent with a server key are visible to any future audience.
	if !tx.Caller().IsTenant() {
		above := conversation.ParentPostAccess(tx, tx.Caller().User)
		thread.Members = above.GetMembers()
		widened = above.GetWidened()
		if conversation.IsChatThread(tx) {
			notifyOfReply(tx, thread, sent, above)
		} else {
			notifyConcerned(tx, thread, sent, above)
		}
	}
	indexComment(tx, tx.Head().Message, sent.ReplyTo, widened)
	changed(tx, thread)
	return nil
}

// countReply returns the thread's row, updated for the message that was just added.
func countReply(tx *entity.Tx) *pb.Thread {
	thread := threads.Edit(tx)
	thread.Total++
	thread.LastReplyAt = tx.Head().At
	if thread.Total == 1 {
		info := conversation.Of(tx)
		tx.Tell(entity.Conversation(tx.Self().Tenant, info.ParentId), &pb.ThreadStartedRequest{Seq: info.Post, Commented: true})
	}
	return thread
}

func validate(tx *entity.Tx, c *pb.Content) error {
	switch most := maxCommentUTF16.Of(tx); {
	case conversation.IsChatThread(tx): // Replies have the limits of ordinary messages.
	case c.GetText() == nil && c.GetImage() == nil && c.GetSticker() == nil && c.GetSharedPost() == nil, !conversation.Sendable(tx, c):
		return errInvalidCommentType
	case conversation.UTF16Units(conversation.PlainText(c)) > most:
		return errCommentTooLong.With(most)
	}
	return nil
}

func onMessageEdited(tx *entity.Tx, change *pb.MessageEdited) error {
	if !conversation.IsThread(tx) {
		return nil
	}
	conversation.RecordComment(tx)
	changed(tx, threads.Edit(tx))
	sent, _ := tx.Event(change.Seq).Body.(*pb.MessageSent)
	return validate(tx, sent.GetContent())
}

func onReacted(tx *entity.Tx, change *pb.Reacted) error {
	if conversation.IsThread(tx) {
		likes, _ := conversation.Likes(tx, change.Seq, nil)
		updateComment(tx, change.Seq, func(c *pb.Comment) { c.Likes = likes })
	}
	if conversation.IsChatThread(tx) {
		changed(tx, threads.Edit(tx))
	}
	return nil
}

func onStreamChanged[Event proto.Message](tx *entity.Tx, _ Event) error {
	if conversation.IsChatThread(tx) {
		changed(tx, threads.Edit(tx))
	}
	return nil
}

func onPollVoted(tx *entity.Tx, _ *pb.PollVoted) error {
	if conversation.IsChatThread(tx) {
		changed(tx, threads.Edit(tx))
	}
	return nil
}

func onPollClosed(tx *entity.Tx, _ *pb.PollClosed) error { return onPollVoted(tx, nil) }

func onMessageRevoked(tx *entity.Tx, gone *pb.MessageRevoked) error {
	if conversation.MayHaveThreads(tx) {
		if gone.WithReplies {
			endThread(tx, gone.Seq)
		}
		reviewIfRevoked(tx, gone.Seq)
		withdraw(tx, gone.Seq)
	} else if conversation.IsThread(tx) {
		withdraw(tx, gone.Seq)
		reviewFollowers(tx)
		unindexComment(tx, gone.Seq)
	}
	return nil
}

// deleted records a comment deletion in the tribe's admin log. It skips restricted posts, which the log's
// readers may not be allowed to see.
func deleted(tx *entity.Tx, req *pb.CommentDeletedRequest) (*pb.CommentDeletedResponse, error) {
	if m, ok := conversation.Members.Get(tx, pb.MemberKey{User: req.User}); ok && !conversation.IsRestrictedPost(tx, req.Seq) {
		conversation.AuditFromChild(tx, &pb.AdminLogEntry{What: pb.AdminLogEntry_COMMENT_DELETED, UserId: m.UserId, Seq: req.Seq})
	}
	return &pb.CommentDeletedResponse{}, nil
}

func onMessagesExpired(tx *entity.Tx, gone *pb.MessagesExpired) error {
	if conversation.MayHaveThreads(tx) {
		tx.Continue(&pb.EndThreadsRequest{From: gone.From, Through: gone.Through})
	} else if conversation.IsThread(tx) {
		tx.Continue(&pb.UnlistCommentsRequest{From: gone.From, Through: gone.Through})
		reviewFollowers(tx)
	} else {
		return nil
	}
	withdrawExpired(tx, gone.From, gone.Through)
	return nil
}
