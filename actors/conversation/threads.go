package conversation

import (
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// A thread holds the comments on a post, or the replies to a message (see chat_threads.go). It has no members of its own.
// Instead it queries its parent on every call, so a ban takes effect in all threads at once. A user who comments or likes is
// stored as a former member whose readable range ends at their last comment, so they can always delete and
// export their own comments.
//
// RequireMember always fails in a thread. A feature works in threads only if it uses Require or
// RequireReader.

// Comments stores each comment's position in its thread. Only the comments feature writes to it.
var Comments = entity.TableBy[pb.CommentKey]()

// IsThread reports whether the conversation is a thread.
func IsThread(v entity.Viewer) bool { return Of(v).GetType() == pb.Conversation_THREAD }

// ParentPostAccess queries the parent tribe or page for userID's access to this thread's post. If the
// query is rejected, it returns nil, which grants nothing.
func ParentPostAccess(v entity.Viewer, userID string) *pb.PostAccessResponse {
	info := Of(v)
	if info.GetDissolvedAt() != 0 {
		return nil
	}
	return entity.AskOptional[*pb.PostAccessResponse](v, &pb.PostAccessRequest{ConversationId: info.ParentId, Seq: info.Post, UserId: userID})
}

// RequireCommenter returns nil if the given access allows commenting, and otherwise an error that explains
// why not.
func RequireCommenter(above *pb.PostAccessResponse) error {
	switch {
	case !above.GetReads():
		return ErrPostNotFound
	case above.Closed:
		return errCommentsClosed
	case !above.Member && above.Page:
		return errCommentRequiresFollow
	case !above.Member:
		return errCommentRequiresMembership
	case above.CommentError != nil:
		return entity.ErrorFromProto(above.CommentError)
	}
	return nil
}

// participant is like lookupMember, but in a thread it treats every signed-in user who can read the post
// as a member, whose number may be 0. Anonymous visitors cannot see comments.
func participant(v entity.Viewer, c entity.Caller) *pb.Member {
	m := lookupMember(v, c)
	if isCurrent(m) || !IsThread(v) || c.IsAnonymous() || !ParentPostAccess(v, c.User).GetReads() {
		return m
	}
	return &pb.Member{Number: m.GetNumber(), UserId: c.User, Role: pb.Role_MEMBER, Readable: entity.FullScope.Intervals}
}

// requireInThread implements Require for threads. In a command, it assigns the caller a member number if
// needed.
func requireInThread(v entity.Viewer, right pb.Right_Kind) (*pb.Member, error) {
	me := participant(v, v.Caller())
	if !isCurrent(me) && IsChatThread(v) {
		return nil, ErrThreadNotFound
	}
	if !isCurrent(me) {
		return nil, ErrPostNotFound
	}
	if err := RequireRight(v, me, right); err != nil {
		return nil, err
	}
	if tx, ok := v.(*entity.Tx); ok && me.Number == 0 && !v.Caller().IsTenant() {
		row, err := AddParticipant(tx, me.UserId)
		if err != nil {
			return nil, err
		}
		me.Number = row.Number
	}
	return me, nil
}

// AddParticipant returns a user's row in a thread, and creates it if necessary. The row grants no access to other
// users' messages.
func AddParticipant(tx *entity.Tx, userID string) (*pb.Member, error) {
	if m, _ := Member(tx, userID); m != nil {
		return m, nil
	}
	if err := RequireEligible(tx, userID); err != nil {
		return nil, err
	}
	info := Info.Edit(tx)
	key, row := editOrCreateMember(tx, info, userID)
	row.Readable = []*pb.Interval{{From: 1, Through: 1}}
	Members.Put(tx, key, row)
	info.LatestFrom = 1
	Info.Put(tx, info)
	tx.Tell(tx.Person(userID).Ref(), &pb.LinkPageRequest{UserId: userID, ConversationId: tx.Self().ID})
	return row, nil
}

// RecordComment extends the caller's readable range to the end of the log, so that it covers their new
// comment.
func RecordComment(tx *entity.Tx) {
	key := memberKey(tx, tx.Caller().User)
	if m := Members.Edit(tx, key); m.Number != 0 {
		m.Readable[0].Through = tx.Head().Seq
		Members.Put(tx, key, m)
	}
}

// threadScope returns a scope with all comments except those by users hidden from the viewer. A viewer who
// cannot read the post sees only their own comments.
func threadScope(v *entity.View, viewer entity.Caller) entity.ReadScope {
	if viewer.IsTenant() {
		return entity.ReadScope{Intervals: tenantMember(v).GetReadable(), SignalsOnly: true}
	}
	return threadScopeWith(v, viewer, ParentPostAccess(v, viewer.User))
}

// ThreadScope returns the caller's ReadScope in a thread, given their access to its post. If access is nil,
// it asks the parent.
func ThreadScope(v *entity.View, access *pb.PostAccessResponse) entity.ReadScope {
	if access == nil || v.Caller().IsTenant() || Of(v).GetDissolvedAt() != 0 {
		return v.ReadScope(v.Caller())
	}
	return threadScopeWith(v, v.Caller(), access)
}

func threadScopeWith(v *entity.View, viewer entity.Caller, above *pb.PostAccessResponse) entity.ReadScope {
	reader := NewReader(v, viewer)
	scope := entity.ReadScope{Intervals: reader.member.GetReadable(), HiddenAsks: true, SignalsOnly: !IsChatThread(v)}
	if above.GetReads() {
		scope.Intervals = entity.FullScope.Intervals
	}
	scope.Hidden = func(seq uint64) bool { return reader.hidesComment(v.Event(seq), above) }
	return scope
}

func (r *Reader) hidesComment(e *entity.Event, above *pb.PostAccessResponse) bool {
	switch {
	case e == nil || e.By == r.who.User:
		return false
	case !above.GetReads() || r.who.User != above.Author && forEarlierReaders(r.v, e, above):
		return true
	case entity.IsBot(r.who.User):
		return isMessage(e) && !botSeesReply(r.v, r.who.User, above, e)
	case above.Moderates || IsGroupThread(r.v):
		return false
	case e.By == "":
		return !above.Member && orphaned(e)
	case above.Member:
		return !r.authorAllows(e.By, CommentReaders(above), e.At)
	}
	return !r.authorAllows(e.By, pb.Readers_PUBLIC, e.At)
}

// CommentReaders returns the audience kind used to check members' access to a post's comments. Comments on
// a restricted post are unmoderated, so minors see only those from friends.
func CommentReaders(above *pb.PostAccessResponse) pb.Readers_Kind {
	if above.GetRestricted() {
		return pb.Readers_CHOSEN
	}
	return pb.Readers_MEMBERS
}

// forEarlierReaders reports whether a comment was accepted before its post's audience was widened. A post
// with comments cannot be widened, but the two commands run on different entities and can race. The check
// also hides the authors of previously deleted comments from the new readers.
func forEarlierReaders(v entity.Viewer, e *entity.Event, above *pb.PostAccessResponse) bool {
	if above.Widened == 0 || !isMessage(e) {
		return false
	}
	row, _ := Comments.Get(v, pb.CommentKey{Seq: e.Seq})
	return row.GetWidened() < above.Widened
}
