package sim

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// planCall plans a call between two members. The answers of two devices race with the caller hanging up, or
// the call is left to time out.
func (d *driver) planCall() {
	d.conv = nil
	tenant := d.caller(false).Tenant
	users := d.shuffledUsers()
	caller := entity.UserCaller(tenant, users[0], devices[0])
	callee := entity.UserCaller(tenant, users[1], devices[0])
	open := d.ownCall(caller, &pb.OpenDirectRequest{UserId: callee.User})
	ref := open.To
	groups := slices.DeleteFunc(d.targetsFor("Groups."), func(t *conversationModel) bool {
		return t.ref.Tenant != tenant || t.channel || t.hasPosts() || !t.isMember(caller.User) || !t.isMember(callee.User)
	})
	if len(groups) > 0 {
		ref = groups[d.w.rng.IntN(len(groups))].ref
	} else {
		d.planned = append(d.planned, open, nil, d.ownCall(callee, &pb.OpenDirectRequest{UserId: caller.User}), nil)
	}
	plan := func(who entity.Caller, req proto.Message, callID *uint64) {
		d.planLate(who, req, func() { *callID = d.w.check.oracle.conversation(ref).call.GetCallId() })
	}
	d.planOwn(caller, &pb.JoinCallRequest{ConversationId: ref.ID, Video: d.oneIn(2)})
	d.pause()
	for _, device := range devices {
		answer := &pb.JoinCallRequest{ConversationId: ref.ID}
		plan(entity.UserCaller(tenant, callee.User, device), answer, &answer.CallId)
	}
	if !d.oneIn(3) {
		d.pause()
		signal := &pb.SignalCallRequest{ConversationId: ref.ID, To: 2}
		stay := &pb.StayInCallRequest{ConversationId: ref.ID}
		plan(caller, signal, &signal.CallId)
		plan(caller, stay, &stay.CallId)
	}
	if d.oneIn(2) {
		leave := &pb.LeaveCallRequest{ConversationId: ref.ID}
		plan(caller, leave, &leave.CallId)
	}
}

// observeCallSignals returns a function that checks that a conversation has one call at a time, that an ended
// call stays ended, and that only a joined member receives signaling.
func (o *oracle) observeCallSignals(ref entity.Ref, out *entity.Outcome) func() {
	return func() {
		for _, e := range out.Signals {
			switch body := e.Body.(type) {
			case *pb.CallChanged:
				t := o.conversation(ref)
				ongoing := t.call != nil && t.call.Outcome == pb.CallRecord_OUTCOME_UNSPECIFIED
				if same := body.Call.CallId == t.call.GetCallId(); same != ongoing || same && body.Call.Version <= t.call.Version {
					o.w.fail("%s: the call state %v cannot follow %v", ref, body.Call, t.call)
				}
				t.call = body.Call
			case *pb.CallSignaled:
				t := o.conversation(ref)
				if !slices.ContainsFunc(t.call.GetParticipants(), func(p *pb.CallParticipant) bool {
					return p.State == pb.CallParticipant_JOINED && p.ParticipantId == body.To && t.isMember(p.UserId) &&
						slices.Equal(e.Audience.Users, []uint64{entity.UserNumber(ref.Tenant, p.UserId)})
				}) {
					o.w.fail("%s: users %v receive a signal for participant %d of %v", ref, e.Audience.Users, body.To, t.call)
				}
			}
		}
	}
}

// wasAnsweredOrDeclined reports whether c is a call record that does not count as unread.
func wasAnsweredOrDeclined(c *pb.Content) bool {
	missed := []pb.CallRecord_Outcome{pb.CallRecord_MISSED, pb.CallRecord_CANCELED, pb.CallRecord_BUSY}
	return c.GetCall() != nil && !slices.Contains(missed, c.GetCall().Outcome)
}
