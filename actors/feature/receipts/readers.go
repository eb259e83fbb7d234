package receipts

import (
	"kith/actors/conversation"
	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/policy"
	"kith/actors/user"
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
		return nil, entity.Errorf(entity.Denied, "in a channel, nobody can see who has read a message")
	case conversation.HasPosts(v):
		return nil, entity.Errorf(entity.Denied, "in a tribe, nobody can see who has read a post")
	case message.By != me.UserId:
		return nil, entity.Errorf(entity.Denied, "only the author of a message can see who has read it")
	case sent.Revoked:
		return nil, conversation.ErrRevoked.With(req.Seq)
	case marker(v, me.Number).GetDiscreet():
		return nil, entity.Errorf(entity.Denied, "you are discreet in this conversation, so you cannot see who has read a message")
	case marker(v, me.Number).GetOff():
		return nil, entity.Errorf(entity.Denied, "turn on your read receipts to see who has read a message")
	case int(conversation.Of(v).GetMembers()) > maxReadersGroup.Of(pol):
		return nil, entity.Errorf(entity.TooLarge, "readers are shown only in groups with at most %d members", maxReadersGroup.Of(pol))
	case readersWindow.Of(pol) != policy.Unlimited && v.Now().Sub(v.EventTime(message)) > readersWindow.Of(pol):
		return nil, entity.Errorf(entity.Expired, "readers are shown only for %g hours after a message was sent", readersWindow.Of(pol).Hours())
	}
	resp := &pb.ReadersResponse{}
	if other := conversation.Peer(v, me); other != nil {
		readByPeer(v, me, other, message, resp)
		return resp, nil
	}
	readInGroup(v, me, message, resp)
	return resp, nil
}

// readInGroup treats whoever has blocked the author like somebody who has read receipts off.
func readInGroup(v *entity.View, me *pb.Member, message *entity.Event, resp *pb.ReadersResponse) {
	var reached []*pb.Member
	read := authorsAfter(v, message)
	for key := range conversation.CurrentMembers.Scan(v, nil) {
		m, _ := conversation.Members.Get(v, pb.MemberKey(key))
		row := marker(v, m.Number)
		if m.Number == me.Number || isPrivate(row) || m.JoinedOrdinal >= message.Ordinal() { // People who joined later were not sent the message.
			continue
		}
		read[m.UserId] = read[m.UserId] || row.GetOrdinal() >= message.Ordinal()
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

// readByPeer adds the other person in a direct conversation, in agreement with showPeer.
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

// authorsAfter returns the authors of the next messages after a message. They have read it,
// but their markers may not show this.
func authorsAfter(v *entity.View, message *entity.Event) map[string]bool {
	wrote := map[string]bool{}
	v.MessagesAfter(message.Seq, func(e *entity.Event) bool {
		wrote[e.By] = true
		return e.Ordinal() < message.Ordinal()+conversation.OwnMessageLookahead
	})
	return wrote
}
