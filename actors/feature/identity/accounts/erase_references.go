package accounts

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

// messagesBatch is the number of events that one Step scans for an erased user's messages. It fits
// within the lowest Step limits that a policy can set.
const messagesBatch = 1000

// maxRevoked limits the messages that one Step revokes, to about 3 ms of work.
const maxRevoked = 256

// forget runs on each conversation that may store data about an erased user. Other features' hooks have
// already ended the user's membership.
func forget(tx *entity.Tx, req *pb.ForgetPersonRequest) (*pb.ForgetPersonResponse, error) {
	who := entity.Person{User: req.User, Member: req.Member}
	if m, ok := conversation.Members.Get(tx, pb.MemberKey{User: req.User}); ok {
		who.Member = m.Number
		from, through := conversation.EraseMember(tx, m)
		switch {
		case conversation.AllMembersErased(tx):
			tx.Continue(&pb.ForgetMessagesRequest{From: 1, Through: tx.Head().Seq})
		case conversation.ErasesMessagesOf(tx, m.UserId) && from <= through:
			tx.Continue(&pb.ForgetMessagesRequest{Member: m.Number, From: from, Through: through})
		case conversation.HasPosts(tx) && from <= through:
			tx.Continue(&pb.ForgetMessagesRequest{Member: m.Number, From: from, Through: through, OnlyRestricted: true})
		}
	}
	var files []string
	next := tx.ErasePerson(who, req.After, func(row proto.Message) {
		if entry, ok := row.(*pb.AlbumEntry); ok {
			files = append(files, conversation.Files(conversation.ContentOf(entry.Item))...)
		}
	})
	conversation.ReserveFiles(tx, files, true)
	if next != nil {
		tx.Continue(&pb.ForgetPersonRequest{User: req.User, Member: who.Member, After: next})
	}
	return &pb.ForgetPersonResponse{}, nil
}

// forgetMessages revokes one batch of an erased user's messages. If every member has been erased, it
// deletes all messages in the batch.
func forgetMessages(tx *entity.Tx, req *pb.ForgetMessagesRequest) (*pb.ForgetMessagesResponse, error) {
	through := min(req.Through, req.From+messagesBatch-1)
	if req.Member == 0 {
		through = conversation.ScrubDetails(tx, req.From, through)
		conversation.Expire(tx, req.From, through)
	} else {
		through = revoke(tx, req, through)
	}
	if through < req.Through {
		tx.Continue(&pb.ForgetMessagesRequest{Member: req.Member, From: through + 1, Through: req.Through, OnlyRestricted: req.OnlyRestricted})
	}
	return &pb.ForgetMessagesResponse{}, nil
}

// revoke revokes a member's messages in a range, and returns the last seq processed. Most messages cost far less than
// RevokeBatch assumes, so it goes on while the Step has room.
func revoke(tx *entity.Tx, req *pb.ForgetMessagesRequest, through uint64) uint64 {
	unsigned, through := unsignedPostsBy(tx, req.Member, req.From, through)
	theirs, through := tx.MessagesBy(req.Member, req.From, through, maxRevoked-len(unsigned))
	theirs = append(theirs, unsigned...)
	slices.Sort(theirs)
	tx.PrefetchMessages(theirs)
	for i, seq := range theirs {
		if i >= conversation.RevokeBatch && tx.HalfSpent() {
			return min(through, seq-1)
		}
		if !req.OnlyRestricted || conversation.IsRestrictedPost(tx, seq) {
			conversation.RevokeAsServer(tx, seq)
		}
	}
	return through
}

// unsignedPostsBy is like View.MessagesBy, for unsigned channel posts. It uses at most half of a batch.
func unsignedPostsBy(tx *entity.Tx, author uint32, from, through uint64) (seqs []uint64, reached uint64) {
	for key, post := range conversation.UnsignedPosts.ScanRange(tx, pb.UnsignedPostKey{Seq: from}, pb.UnsignedPostKey{Seq: through + 1}) {
		if len(seqs) == maxRevoked/2 || key.Seq >= from+messagesBatch/2 {
			return seqs, key.Seq - 1
		}
		if post.Author == author {
			seqs = append(seqs, key.Seq)
		}
	}
	return seqs, through
}

// forgetOwner releases a name that belonged to an erased user.
func forgetOwner(tx *entity.Tx, req *pb.ForgetOwnerRequest) (*pb.ForgetOwnerResponse, error) {
	tx.ErasePerson(entity.Person{User: req.User}, nil) // A name entity has few rows, so one page is enough.
	return &pb.ForgetOwnerResponse{}, nil
}

func notePrivilege(tx *entity.Tx, req *pb.NotePrivilegeRequest) (*pb.NotePrivilegeResponse, error) {
	user.EditRelation(tx, req.By, func(tie *pb.DataLocation) { tie.HasPrivilege = !req.Ended })
	return &pb.NotePrivilegeResponse{}, nil
}

// forgetRelation runs after the hooks of other features have deleted their rows.
func forgetRelation(tx *entity.Tx, req *pb.ForgetRelationRequest) (*pb.ForgetRelationResponse, error) {
	user.EditRelation(tx, req.User, (*pb.DataLocation).Reset)
	return &pb.ForgetRelationResponse{}, nil
}
