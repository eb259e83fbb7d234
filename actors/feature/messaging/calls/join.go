package calls

import (
	"slices"
	"time"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

var lastCall = entity.OneRow[pb.LastCall]()

// lastCallTTL is how far the clock can be set back without the risk of repeating a call ID.
const lastCallTTL = time.Hour

func join(tx *entity.Tx, req *pb.JoinCallRequest) (*pb.JoinCallResponse, error) {
	me, err := requireCaller(tx)
	if err != nil {
		return nil, err
	}
	c := editCall(tx)
	switch {
	case req.CallId != 0 && req.CallId != c.Id:
		err = errCallEnded
	case c.Id == 0:
		c, err = start(tx, me, req)
	default:
		err = c.admit(tx, me)
	}
	if err != nil {
		return nil, err
	}
	p := c.participant(me)
	c.setState(tx, p, pb.CallParticipant_JOINED)
	c.LastParticipantId++
	p.Id = c.LastParticipantId
	p.Device = tx.Caller().Device
	p.ExpiresAt = tx.Now().Add(stayTimeout).UnixMilli()
	c.save(tx)
	return &pb.JoinCallResponse{Call: c.state(tx), ParticipantId: p.Id}, nil
}

// requireCaller returns the caller's member row if they may take part in calls in this conversation. The result
// does not depend on whether the peer has blocked them.
func requireCaller(tx *entity.Tx) (*pb.Member, error) {
	me, err := conversation.RequireSender(tx)
	if err != nil {
		return nil, err
	}
	info := conversation.Of(tx)
	peer := conversation.Peer(tx, me)
	supported := info.GetType() == pb.Conversation_GROUP && !info.Large || peer != nil && !entity.IsAutomated(peer.UserId)
	switch {
	case !Enabled.Of(tx):
		return nil, errCallsDisabled
	case !supported || entity.IsAutomated(me.UserId):
		return nil, errCallsUnsupported
	case info.Asked != 0:
		return nil, errCallRequestPending
	}
	return me, nil
}

// start returns a new call, and rings the called members.
func start(tx *entity.Tx, me *pb.Member, req *pb.JoinCallRequest) (call, error) {
	if len(req.Ring) > maxRinging {
		return call{}, entity.ErrTooManyItems.With("ring", maxRinging)
	}
	if !countUnanswered(tx) {
		return call{}, errTooManyUnansweredCalls
	}
	c := call{&pb.CurrentCall{
		Id: nextCallID(tx), Video: req.Video, Caller: me.Number, StartedAt: tx.Now().UnixMilli(), RelayOnly: true,
		Participants: []*participant{{Member: me.Number}},
	}}
	c.Topology, c.MaxParticipants = chooseTopology(tx, req.Video)
	c.VerificationRequired = conversation.Of(tx).Encrypted || c.Topology == pb.CallState_SFU || requireVerification.Of(tx) && user.Encryption.Of(tx)

	started := &pb.CallStarted{ConversationId: tx.Self().ID, CallId: c.Id, Video: c.Video, ExpiresAt: c.ringDeadline()}
	called := calledMembers(tx, me, req.Ring)
	acquainted := acquaintedInGroup(tx, me, called)
	for _, m := range called {
		c.Participants = append(c.Participants, &participant{Member: m.Number, State: pb.CallParticipant_RINGING, ExpiresAt: started.ExpiresAt})
		tx.Tell(tx.Person(m.UserId).Ref(), &pb.RingUserRequest{Call: started, Acquainted: slices.Contains(acquainted, m.UserId)})
	}
	return c, nil
}

// nextCallID derives the ID from the time, because a counter would repeat IDs after a restore.
func nextCallID(tx *entity.Tx) uint64 {
	last, _ := lastCall.Get(tx)
	id := max(last.GetId()+1, uint64(tx.Now().UnixMilli()))
	lastCall.Put(tx, &pb.LastCall{Id: id, Until: tx.Now().Add(lastCallTTL).UnixMilli()})
	return id
}

func chooseTopology(v entity.Viewer, video bool) (topology pb.CallState_Topology, maxParticipants uint32) {
	switch info := conversation.Of(v); {
	case info.Type == pb.Conversation_DIRECT:
		return pb.CallState_MESH, 2
	case info.Members > maxMeshVideo && SFUParticipants.Of(v) > 0 && user.Encryption.Of(v):
		return pb.CallState_SFU, uint32(SFUParticipants.Of(v))
	case video:
		return pb.CallState_MESH, maxMeshVideo
	}
	return pb.CallState_MESH, maxMeshVoice
}

// calledMembers returns the members to ring. In a group, it skips bots, assistants and read-only members.
func calledMembers(tx *entity.Tx, me *pb.Member, ids []string) (called []*pb.Member) {
	if peer := conversation.Peer(tx, me); peer != nil {
		return []*pb.Member{peer}
	}
	if len(ids) == 0 && conversation.Of(tx).Members <= maxRinging {
		ids, _ = conversation.MembersAfter(tx, 0, maxRinging)
	}
	for _, id := range slices.Compact(slices.Sorted(slices.Values(ids))) {
		m, current := conversation.Member(tx, id)
		if current && id != me.UserId && !entity.IsAutomated(id) && conversation.GrantedRights(conversation.Of(tx), m).Has(pb.Right_SEND) {
			called = append(called, m)
		}
	}
	return called
}

// acquaintedInGroup returns the IDs of the called members who know the caller from this group. Besides the usual
// acquaintances, it includes members whom the caller was allowed to add, so that a new group can be called.
func acquaintedInGroup(tx *entity.Tx, me *pb.Member, called []*pb.Member) (ids []string) {
	if info := conversation.Of(tx); info.Type != pb.Conversation_GROUP || int(info.Members) > conversation.MaxAcquainted.Of(tx) {
		return nil
	}
	for _, m := range called {
		if m.AddedBy == me.Number || conversation.ActiveMembers(tx, []string{m.UserId}) != nil {
			ids = append(ids, m.UserId)
		}
	}
	return conversation.AcquaintedMembers(tx, me, ids)
}

// admit makes room for me in a call that has started. The first user after the caller answers it.
func (c call) admit(tx *entity.Tx, me *pb.Member) error {
	switch p := c.participant(me); {
	case isCallingDevice(tx, p):
		return nil
	case p.GetState() == pb.CallParticipant_JOINED:
		return errAnsweredElsewhere
	case c.count(pb.CallParticipant_JOINED) >= int(c.MaxParticipants):
		return errCallFull.With(c.MaxParticipants)
	case p == nil:
		if len(c.Participants) >= int(c.MaxParticipants)+maxRinging { // Limit the row's size.
			c.Participants = slices.DeleteFunc(c.Participants, func(p *participant) bool { return !isActive(p) })
		}
		c.Participants = append(c.Participants, &participant{Member: me.Number})
	}
	if c.AnsweredAt == 0 {
		c.AnsweredAt = tx.Now().UnixMilli()
		c.RelayOnly = !bothAllowDirect(tx, me)
		unanswered.Delete(tx, pb.UnansweredCallsKey{User: person(tx, c.Caller).Number})
		forgiveUnanswered(tx, me, c)
	}
	return nil
}

// forgiveUnanswered resets the count of me's own unanswered calls in a direct conversation, because the peer has called
// back.
func forgiveUnanswered(tx *entity.Tx, me *pb.Member, c call) {
	key := pb.UnansweredCallsKey{User: tx.Caller().Number}
	if peer := conversation.Peer(tx, me); peer != nil && unanswered.Has(tx, key) {
		unanswered.Delete(tx, key)
		answered := &pb.CallRingingStopped{ConversationId: tx.Self().ID, CallId: c.Id, State: pb.CallParticipant_JOINED}
		tx.Tell(tx.Person(peer.UserId).Ref(), &pb.StopRingingRequest{Stopped: answered})
	}
}

// bothAllowDirect reports whether the users of a direct conversation may learn each other's IP address.
func bothAllowDirect(tx *entity.Tx, me *pb.Member) bool {
	peer := conversation.Peer(tx, me)
	if peer == nil {
		return false
	}
	asks := []*pb.MayConnectCallRequest{{UserId: me.UserId, PeerId: peer.UserId}, {UserId: peer.UserId, PeerId: me.UserId}}
	for _, answer := range entity.AskAll[*pb.MayConnectCallResponse](tx, asks) {
		if answer.Err != nil || !answer.Reply.Allowed {
			return false
		}
	}
	return true
}

// mayConnect runs on a user's entity.
func mayConnect(v *entity.View, req *pb.MayConnectCallRequest) (*pb.MayConnectCallResponse, error) {
	peer := v.Person(req.PeerId)
	other := user.Requester{Caller: peer, Acquainted: user.HasDirect(v, peer), IgnoreAutoAccepted: true}
	return &pb.MayConnectCallResponse{Allowed: user.May(v, other, pb.PrivacyAction_CALL_DIRECTLY).Allowed}, nil
}
