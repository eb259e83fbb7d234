package channels

import (
	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// onMessageSent records the author of an unsigned post, so that erasure can find it.
func onMessageSent(tx *entity.Tx, _ *pb.MessageSent) error {
	if !conversation.HidesMembers(tx) {
		return nil
	}
	post := tx.Event(tx.Head().Message)
	if author, ok := conversation.Member(tx, tx.Caller().User); ok && post.By == "" {
		conversation.UnsignedPosts.Put(tx, pb.UnsignedPostKey{Seq: post.Seq}, &pb.UnsignedPost{Author: author.Number})
	}
	return nil
}

// onMessageRevoked keeps the author of a post that every reader has deleted, so that erasure can still find its copies.
func onMessageRevoked(tx *entity.Tx, revoked *pb.MessageRevoked) error {
	key := pb.UnsignedPostKey{Seq: revoked.Seq}
	if conversation.HidesMembers(tx) && conversation.UnsignedPosts.Has(tx, key) && !conversation.WasDeletedByAll(tx, revoked.Seq) {
		conversation.UnsignedPosts.Delete(tx, key)
	}
	return nil
}

func onMessagesExpired(tx *entity.Tx, expired *pb.MessagesExpired) error {
	if conversation.HidesMembers(tx) {
		conversation.UnsignedPosts.DeleteRange(tx, pb.UnsignedPostKey{Seq: expired.From}, pb.UnsignedPostKey{Seq: expired.Through + 1})
	}
	return nil
}
