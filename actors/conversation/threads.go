package conversation

import (
	"kith/actors/entity"
	"kith/actors/pb"
)

// A thread has the comments on a post. It has no members of its own, but asks the tribe or the page above at each use,
// so a ban holds in all threads at once, without a row in any of them. Whoever writes or likes gets a number and the row
// of a former member, which ends with their last comment: that much stays theirs, to delete and to export.
//
// RequireMember refuses everybody here. So a feature works in threads only if it asks for a right, or only reads.

// Comments has the place of each comment in its thread. Only the feature comments writes it.
var Comments = entity.TableBy[pb.CommentKey]()

// IsThread reports whether the conversation is a thread.
func IsThread(v entity.Viewer) bool { return Of(v).GetType() == pb.Conversation_THREAD }

// ParentPostAccess returns what the tribe or page says about somebody and the post of this thread. Without an answer they may do nothing.
func ParentPostAccess(v entity.Viewer, userID string) *pb.PostAccessResponse {
	info := Of(v)
	if info.GetDissolvedAt() != 0 {
		return nil
	}
	said, _ := entity.Ask[*pb.PostAccessResponse](v, &pb.PostAccessRequest{ConversationId: info.ParentId, Seq: info.Post, UserId: userID})
	return said
}

// RequireCommenter returns an error that says why somebody cannot comment on a post, if they cannot.
func RequireCommenter(above *pb.PostAccessResponse) error {
	switch {
	case !above.GetReads():
		return ErrPostNotFound
	case above.Closed:
		return entity.Errorf(entity.Denied, "the comments on this post are closed")
	case !above.Member && above.Page:
		return entity.Errorf(entity.Denied, "follow this person to comment on their posts")
	case !above.Member:
		return entity.Errorf(entity.Denied, "join the tribe to write comments")
	case above.Refusal != "":
		return entity.Errorf(entity.Denied, "%s", above.Refusal)
	}
	return nil
}

// participant is person, except that whoever may read the post of a thread counts as its member. Their number may be 0.
// That takes an account: comments are not on the open web.
func participant(v entity.Viewer, c entity.Caller) *pb.Member {
	m := lookupMember(v, c)
	if isCurrent(m) || !IsThread(v) || c.IsAnonymous() || !ParentPostAccess(v, c.User).GetReads() {
		return m
	}
	return &pb.Member{Number: m.GetNumber(), UserId: c.User, Role: pb.Role_MEMBER, Readable: entity.FullScope.Intervals}
}

// requireInThread is Require for a thread. In a command it gives the caller a number.
func requireInThread(v entity.Viewer, right pb.Right_Kind) (*pb.Member, error) {
	me := participant(v, v.Caller())
	if !isCurrent(me) {
		return nil, ErrPostNotFound
	}
	if err := RequireRight(v, me, right); err != nil {
		return nil, err
	}
	if tx, ok := v.(*entity.Tx); ok && me.Number == 0 && !v.Caller().IsTenant() {
		if err := RequireEligible(tx, me.UserId); err != nil {
			return nil, err
		}
		info := Info.Edit(tx)
		key, row := editOrCreateMember(tx, info, me.UserId)
		row.Readable, me.Number = []*pb.Interval{{From: 1, Through: 1}}, row.Number
		Members.Put(tx, key, row)
		info.LatestFrom = 1
		Info.Put(tx, info)
		tx.Tell(tx.Caller().Ref(), &pb.LinkPageRequest{UserId: me.UserId, ConversationId: tx.Self().ID})
	}
	return me, nil
}

// RecordComment extends what stays the caller's own to the end of the log.
func RecordComment(tx *entity.Tx) {
	key := memberKey(tx, tx.Caller().User)
	if m := Members.Edit(tx, key); m.Number != 0 {
		m.Readable[0].Through = tx.Head().Seq
		Members.Put(tx, key, m)
	}
}

// threadScope returns all comments but those of people who are hidden from the viewer. Whoever may not read the post has only their own.
func threadScope(v *entity.View, viewer entity.Caller) entity.ReadScope {
	if viewer.IsTenant() {
		return entity.ReadScope{Intervals: tenantMember(v).GetReadable(), SignalsOnly: true}
	}
	above, reader := ParentPostAccess(v, viewer.User), NewReader(v, viewer)
	scope := entity.ReadScope{Intervals: reader.member.GetReadable(), SignalsOnly: true}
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
	case above.Moderates:
		return false
	case e.By == "":
		return !above.Member && orphaned(e)
	case above.Member:
		return !r.authorAllows(e.By, CommentReaders(above), e.At)
	}
	return !r.authorAllows(e.By, pb.Readers_PUBLIC, e.At)
}

// CommentReaders returns as whom members read the comments on a post. No moderator reads those on a post for fewer, so there
// a minor sees only what friends have written.
func CommentReaders(above *pb.PostAccessResponse) pb.Readers_Kind {
	if above.GetRestricted() {
		return pb.Readers_CHOSEN
	}
	return pb.Readers_MEMBERS
}

// forEarlierReaders reports whether a comment was allowed before its post got more readers. A post with comments gets none, but the
// two may have crossed: each asks the other's entity. Nor do the new readers learn who has written one that was deleted before.
func forEarlierReaders(v entity.Viewer, e *entity.Event, above *pb.PostAccessResponse) bool {
	if above.Widened == 0 || !isMessage(e) {
		return false
	}
	row, _ := Comments.Get(v, pb.CommentKey{Seq: e.Seq})
	return row.GetWidened() < above.Widened
}
