package receipts

import (
	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/actors/user"
)

// readers reads the marker of each member. It also reads the messages that follow the
// requested one, because a member's own message can count as their marker.
func readers(v *entity.View, req *pb.ReadersRequest) (*pb.ReadersResponse, error) {
	me, err := conversation.RequireMember(v)
	if err != nil {
		return nil, err
	}
	message, sent, err := conversation.Message(v, req.Seq)
	if err != nil {
		return nil, err
	}
	switch pol := v.Policy(); {
	case conversation.HidesMembers(v):
		return nil, errNoReadReceiptsInChannels
	case conversation.HasPosts(v):
		return nil, errNoReadReceiptsInTribes
	case message.By != me.UserId:
		return nil, errReadReceiptsRequireAuthor
	case sent.Revoked:
		return nil, conversation.ErrRevoked.With(req.Seq)
	case marker(v, me.Number).GetDiscreet():
		return nil, errReadReceiptsHiddenInChat
	case marker(v, me.Number).GetOff():
		return nil, errReadReceiptsOff
	case int(conversation.Of(v).GetMembers()) > maxReadersGroup.Of(pol):
		return nil, errGroupTooLargeForReceipts.With(maxReadersGroup.Of(pol))
	case readersWindow.Of(pol) != policy.Unlimited && v.Now().Sub(v.EventTime(message)) > readersWindow.Of(pol):
		return nil, errReadReceiptsExpired.With(readersWindow.Of(pol).Hours())
	}
	resp := &pb.ReadersResponse{}
	if other := conversation.Peer(v, me); other != nil {
		readByPeer(v, me, other, message, resp)
		return resp, nil
	}
	readInGroup(v, me, message, resp)
	return resp, nil
}

// readInGroup lists a group message's readers. It omits members who blocked the author, as if their read
// receipts were off.
func readInGroup(v *entity.View, me *pb.Member, message *entity.Event, resp *pb.ReadersResponse) {
	var reached []*pb.Member
	read := authorsAfter(v, message)
	for key := range conversation.CurrentMembers.Scan(v, nil) {
		m, _ := conversation.Members.Get(v, pb.MemberKey(key))
		row := marker(v, m.Number)
		if m.Number == me.Number || isPrivate(row) || m.JoinedOrdinal >= message.Ordinal() { // Members who joined later were not recipients.
			continue
		}
		read[m.UserId] = read[m.UserId] && row.GetBehind() == 0 || row.GetOrdinal() >= message.Ordinal()
		if read[m.UserId] || row.GetDelivered() >= message.Seq {
			reached = append(reached, m)
		}
	}
	for _, m := range user.WithoutBlockers(v, reached) {
		if read[m.UserId] {
			resp.Read = append(resp.Read, m.UserId)
		} else {
			resp.Delivered = append(resp.Delivered, m.UserId)
		}
	}
}

// readByPeer adds the peer's receipt in a direct conversation. It must stay consistent with showPeer.
func readByPeer(v *entity.View, me, other *pb.Member, message *entity.Event, resp *pb.ReadersResponse) {
	if !isMarkerVisible(v, other, me) {
		return
	}
	switch read := conversation.VisibleReadPosition(v, other); {
	case read.Ordinal >= message.Ordinal():
		resp.Read = []string{other.UserId}
	case delivered(v, other, read) >= message.Seq:
		resp.Delivered = []string{other.UserId}
	}
}

// authorsAfter returns the users who sent a message shortly after the given one. Unless they are
// behind, they have read it, even if their markers have not moved.
func authorsAfter(v *entity.View, message *entity.Event) map[string]bool {
	wrote := map[string]bool{}
	v.MessagesAfter(message.Seq, func(e *entity.Event) bool {
		wrote[e.By] = true
		return e.Ordinal() < message.Ordinal()+conversation.OwnMessageLookahead
	})
	return wrote
}

// readThrough applies the rules of readers to all of the caller's messages up to req.Seq at once.
func readThrough(v *entity.View, req *pb.ReadThroughRequest) (*pb.ReadThroughResponse, error) {
	me, err := conversation.RequireMember(v)
	if err != nil {
		return nil, err
	}
	if info := conversation.Of(v); info.Type != pb.Conversation_GROUP || int(info.Members) > maxReadersGroup.Of(v) || isPrivate(marker(v, me.Number)) {
		return &pb.ReadThroughResponse{Unavailable: true}, nil
	}
	last := conversation.MessageAt(v, req.Seq)
	positions := latestByAuthor(v, last)
	var others []*pb.Member
	for key := range conversation.CurrentMembers.Scan(v, nil) {
		m, _ := conversation.Members.Get(v, pb.MemberKey(key))
		row := marker(v, m.Number)
		if row.GetBehind() != 0 || row.GetRead() > positions[m.UserId] {
			positions[m.UserId] = row.Read
		}
		if m.Number != me.Number && !isPrivate(row) && m.JoinedOrdinal < last.Ordinal && positions[m.UserId] > m.Since {
			others = append(others, m)
		}
	}
	resp := &pb.ReadThroughResponse{}
	for _, m := range user.WithoutBlockers(v, others) {
		resp.Seq = max(resp.Seq, min(positions[m.UserId], last.Seq))
	}
	return resp, nil
}

// latestByAuthor returns the seq of each user's latest message among those near the given one. A message further
// ahead has moved its author's marker past it.
func latestByAuthor(v *entity.View, near conversation.Position) map[string]uint64 {
	latest := map[string]uint64{}
	v.MessagesAfter(near.Seq-min(near.Seq, conversation.OwnMessageLookahead), func(e *entity.Event) bool {
		if sent, _ := e.Body.(*pb.MessageSent); sent.GetImported() == nil {
			latest[e.By] = e.Seq
		}
		return e.Ordinal() < near.Ordinal+conversation.OwnMessageLookahead
	})
	return latest
}
