package conversation

import (
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// knownHead implements KindRules.KnownHead. Non-members can act on the messages of public chats, public tribes and
// pages, for example by reporting them.
func knownHead(v *entity.View) uint64 {
	info := Of(v)
	if IsVisitor(v) || info.GetType() == pb.Conversation_PAGE || info.GetVisibility() == pb.Conversation_PUBLIC {
		return v.Head().Seq
	}
	return v.ReadScope(v.Caller()).Last(v.Head().Seq)
}

// root implements KindRules.Root.
func root(v entity.Viewer) (parent, seq uint64) {
	if !IsThread(v) {
		return 0, 0
	}
	return Of(v).ParentId, Of(v).Post
}
