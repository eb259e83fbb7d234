package conversation

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// ordinaryMembers is the member number under which Hidden lists the events that name a minor who joins or leaves.
const ordinaryMembers = 0

// HidesMinorsFrom reports whether the member lists and join events that m reads omit minors. They do wherever strangers
// can meet.
//
// Moderators see everyone, because they must be able to remove any member. So do the members of a small private group
// or an encrypted one, who must know who reads their messages.
func HidesMinorsFrom(v entity.Viewer, m *pb.Member) bool {
	return hidesMinors(v, int(Of(v).Members)) && LocalRights(v, m)&ModeratorRights == 0
}

func hidesMinors(v entity.Viewer, members int) bool {
	info := Of(v)
	hasStrangers := info.Type == pb.Conversation_TRIBE || info.ParentId != 0 || info.PublicFrom != 0 || info.Username != "" ||
		info.JoinRule == pb.JoinRule_OPEN || info.JoinRule == pb.JoinRule_BY_REQUEST || members > MaxAcquainted.Of(v)
	return hasStrangers && !info.Encrypted
}

// hiddenMinors returns the users in said whom ordinary members may not list if the conversation has that many members.
func hiddenMinors(tx *entity.Tx, said proto.Message, members int) (minors []string) {
	if !hidesMinors(tx, members) {
		return nil
	}
	var asks []*pb.PersonStatusRequest
	for _, id := range namedMembers(said) {
		if m, _ := Member(tx, id); m.GetRole() < pb.Role_ADMIN && !entity.IsAutomated(id) {
			asks = append(asks, &pb.PersonStatusRequest{UserId: id})
		}
	}
	for i, one := range entity.AskAll[*pb.PersonStatusResponse](tx, asks) {
		if one.Err != nil || one.Reply.Minor {
			minors = append(minors, asks[i].UserId)
		}
	}
	return minors
}

// concealMinors hides the next event, whose body is said, from ordinary members. The friends of the minors that it names
// do not get it either, because deciding that would take an ask for each member.
func concealMinors(tx *entity.Tx, said proto.Message) {
	named := namedMembers(said)
	Hidden.Put(tx, pb.HiddenMessageKey{Member: ordinaryMembers, Seq: tx.Head().Seq + 1}, &pb.HiddenMessage{})
	tx.RestrictNext(func(user uint64) bool {
		m, _ := Members.Get(tx, pb.MemberKey{User: user})
		return m.UserId == tx.Caller().User || slices.Contains(named, m.UserId) || !HidesMinorsFrom(tx, m)
	})
}

// withoutConcealed extends hides to the events of concealMinors in which m has no part.
func withoutConcealed(v *entity.View, m *pb.Member, hides func(seq uint64) bool) func(seq uint64) bool {
	concealed := hiddenSet{view: v, member: ordinaryMembers}
	return func(seq uint64) bool {
		if !concealed.hides(seq) {
			return hides(seq)
		}
		e := v.Event(seq)
		return e == nil || e.By != m.UserId && !slices.Contains(namedMembers(e.Body), m.UserId) || hides(seq)
	}
}

// namedMembers returns the users who join or leave with an event.
func namedMembers(said proto.Message) []string {
	switch e := said.(type) {
	case *pb.MemberJoined:
		return []string{e.UserId}
	case *pb.MembersJoined:
		return e.UserIds
	case *pb.MemberLeft:
		return []string{e.UserId}
	case *pb.MemberRemoved:
		return []string{e.UserId}
	}
	return nil
}
