package conversation

import (
	"iter"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// A thread has an ID of its own, but belongs to its chat. Code that selects, lists or routes by a chat's ID must use
// ChatOf or ThreadsOf, or else it misses the replies.

// ChatOf returns the ID of the chat, tribe or page that holds a thread's root. For any other conversation, it returns
// the conversation's own ID.
func ChatOf(v entity.Viewer) uint64 {
	if IsThread(v) {
		return Of(v).ParentId
	}
	return v.Self().ID
}

// TellChat sends a command to the conversation that ChatOf returns.
func TellChat(tx *entity.Tx, req proto.Message) {
	tx.Tell(entity.Conversation(tx.Self().Tenant, ChatOf(tx)), req)
}

// ThreadsOf yields the root's seq and the ID of each thread of a chat, tribe or page, newest root first. It starts below
// the seq before, and omits threads that have never had a reply or a name. It does not check access.
func ThreadsOf(v *entity.View, before uint64) iter.Seq2[uint64, uint64] {
	return func(yield func(root, thread uint64) bool) {
		for key := range Commented.ScanBefore(v, pb.CommentedPostKey{Seq: before}) {
			if !yield(key.Seq, v.ThreadNumber(v.Self().ID, key.Seq)) {
				return
			}
		}
	}
}

// RequireChatMember is like RequireMember, but in a thread it accepts the users who can read it now. Their member
// number is 0 until they write.
func RequireChatMember(v entity.Viewer) (*pb.Member, error) {
	if me := participant(v, v.Caller()); IsThread(v) && isCurrent(me) {
		return me, nil
	}
	return RequireMember(v)
}

// TribeOf returns the ID of the tribe or page whose moderators are responsible for the conversation, or 0. In the
// thread of a group, it asks the group, and returns 0 unless the caller can read the thread.
func TribeOf(v entity.Viewer) uint64 {
	switch {
	case HasPosts(v):
		return v.Self().ID
	case IsChatThread(v):
		return ParentPostAccess(v, v.Caller().User).GetTribeId()
	}
	return Of(v).GetParentId()
}
