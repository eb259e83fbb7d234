package calls

import (
	"fmt"
	"math"
	"time"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

var currentCall = entity.OneRow[pb.CurrentCall]()

// A call is a conversation's CurrentCall row. A stored call always has a joined participant and a timer.
type call struct{ *pb.CurrentCall }

type participant = pb.CurrentCall_Participant

// editCall returns a copy of the conversation's call. If there is none, its Id is 0.
func editCall(tx *entity.Tx) call { return call{currentCall.Edit(tx)} }

// get also answers the server itself, which compares LiveKit's rooms with their calls.
func get(v *entity.View, _ *pb.GetCallRequest) (*pb.GetCallResponse, error) {
	if _, err := conversation.RequireMember(v); err != nil && v.Caller() != (entity.Caller{Tenant: v.Self().Tenant}) {
		return nil, err
	}
	row, ok := currentCall.Get(v)
	if !ok {
		return &pb.GetCallResponse{}, nil
	}
	return &pb.GetCallResponse{Call: call{row}.state(v)}, nil
}

// state returns the call as members see it.
func (c call) state(v entity.Viewer) *pb.CallState {
	state := &pb.CallState{
		CallId: c.Id, Version: c.Version, Video: c.Video, CallerId: conversation.Name(v, c.Caller),
		StartedAt: c.StartedAt, AnsweredAt: c.AnsweredAt, RelayOnly: c.RelayOnly, RelayVersion: c.RelayVersion,
		Topology: c.Topology, MaxParticipants: c.MaxParticipants, VerificationRequired: c.VerificationRequired,
	}
	for _, p := range c.Participants {
		if id := conversation.Name(v, p.Member); id != "" { // Erased users have no name.
			state.Participants = append(state.Participants, &pb.CallParticipant{UserId: id, State: p.State, ParticipantId: p.Id})
		}
	}
	return state
}

// participant returns m's entry, or nil. m may be nil.
func (c call) participant(m *pb.Member) *participant {
	for _, p := range c.Participants {
		if p.Member == m.GetNumber() {
			return p
		}
	}
	return nil
}

func (c call) count(state pb.CallParticipant_State) (n int) {
	for _, p := range c.Participants {
		if p.State == state {
			n++
		}
	}
	return n
}

// ringDeadline returns when ringing ends, in Unix milliseconds.
func (c call) ringDeadline() int64 { return c.StartedAt + ringTimeout.Milliseconds() }

func isActive(p *participant) bool {
	return p.GetState() == pb.CallParticipant_RINGING || p.GetState() == pb.CallParticipant_JOINED
}

// isCallingDevice reports whether p, the entry of the user who sent this command, has joined on the same device.
func isCallingDevice(v entity.Viewer, p *participant) bool {
	return p.GetState() == pb.CallParticipant_JOINED && p.Device == v.Caller().Device
}

func person(v entity.Viewer, member uint32) entity.Caller {
	return v.Person(conversation.Name(v, member))
}

// setState resets p to the given state, and stops p's devices if they are ringing.
func (c call) setState(tx *entity.Tx, p *participant, state pb.CallParticipant_State) {
	if p.State == pb.CallParticipant_RINGING {
		stopped := &pb.CallRingingStopped{ConversationId: tx.Self().ID, CallId: c.Id, State: state}
		tx.Tell(person(tx, p.Member).Ref(), &pb.StopRingingRequest{Stopped: stopped})
	}
	p.State = state
	p.Id = 0
	p.Device = ""
	p.ExpiresAt = 0
}

// deactivate makes a ringing participant miss the call, and a joined one leave it.
func (c call) deactivate(tx *entity.Tx, p *participant) {
	switch p.State {
	case pb.CallParticipant_RINGING:
		c.setState(tx, p, pb.CallParticipant_MISSED)
	case pb.CallParticipant_JOINED:
		c.setState(tx, p, pb.CallParticipant_LEFT)
	}
}

// saveOrEnd saves the call after it has lost a participant, or ends it if no one is left to talk to. ifAnswered
// is the outcome of a call that had been answered.
func (c call) saveOrEnd(tx *entity.Tx, ifAnswered pb.CallRecord_Outcome) {
	switch joined := c.count(pb.CallParticipant_JOINED); {
	case joined > 1, joined == 1 && c.count(pb.CallParticipant_RINGING) > 0:
		c.save(tx)
	case c.AnsweredAt != 0:
		c.end(tx, ifAnswered)
	case joined == 0:
		c.end(tx, pb.CallRecord_CANCELED)
	case c.count(pb.CallParticipant_DECLINED) > 0:
		c.end(tx, pb.CallRecord_DECLINED)
	case c.count(pb.CallParticipant_BUSY) > 0:
		c.end(tx, pb.CallRecord_BUSY)
	default:
		c.end(tx, pb.CallRecord_MISSED)
	}
}

// save stores the call and sends it to the members.
func (c call) save(tx *entity.Tx) {
	c.Version++
	currentCall.Put(tx, c.CurrentCall)
	c.setTimer(tx)
	broadcast(tx, c.state(tx))
}

// setTimer schedules Expire for the call's earliest deadline.
func (c call) setTimer(tx *entity.Tx) {
	next := int64(math.MaxInt64)
	if c.AnsweredAt == 0 {
		next = c.ringDeadline()
	}
	for _, p := range c.Participants {
		if isActive(p) {
			next = min(next, p.ExpiresAt)
		}
	}
	tx.TellAtAnonymous(nil, time.UnixMilli(next), &pb.ExpireCallRequest{})
}

// broadcast sends a change without an author, who may be a moderator or a blocker.
func broadcast(tx *entity.Tx, state *pb.CallState) {
	var members []uint64
	for key := range conversation.CurrentMembers.Scan(tx, nil) {
		members = append(members, key.User)
	}
	tx.SignalAnonymous(members, &pb.CallChanged{Call: state})
}

// end deletes the call. The record follows in its own Step, so that a hook that rejects the message cannot keep
// the call open. It is an ordinary message from the caller, so retention, export, erasure, blocks and push need no
// rules for it.
func (c call) end(tx *entity.Tx, outcome pb.CallRecord_Outcome) {
	for _, p := range c.Participants {
		c.deactivate(tx, p)
	}
	currentCall.Delete(tx)
	tx.CancelTimer(nil, &pb.ExpireCallRequest{})
	c.Version++
	state := c.state(tx)
	state.Outcome = outcome
	broadcast(tx, state)

	record := &pb.CallRecord{CallId: c.Id, Video: c.Video, Outcome: outcome}
	if c.AnsweredAt != 0 {
		record.DurationSeconds = uint32(max(0, tx.Now().Sub(time.UnixMilli(c.AnsweredAt))) / time.Second)
	}
	if state.CallerId != "" {
		tx.ContinueAs(state.CallerId, &pb.PostCallRecordRequest{Record: record})
	}
}

// postRecord also accepts a caller who has since blocked the peer, because a missing record would reveal that.
func postRecord(tx *entity.Tx, req *pb.PostCallRecordRequest) (*pb.PostCallRecordResponse, error) {
	if _, err := conversation.RequireMemberOrBlocker(tx); err != nil {
		return nil, err
	}
	message := &pb.MessageSent{Content: &pb.Content{Type: &pb.Content_Call{Call: req.Record}}}
	conversation.Send(tx, message)
	return &pb.PostCallRecordResponse{}, nil
}

func check(v *entity.View, report func(sentence string)) {
	row, ok := currentCall.Get(v)
	if !ok {
		return
	}
	if joined := (call{row}).count(pb.CallParticipant_JOINED); joined == 0 || joined > int(row.MaxParticipants) {
		report(fmt.Sprintf("call %d has %d joined participants, want 1 to %d", row.Id, joined, row.MaxParticipants))
	}
	for _, p := range row.Participants {
		if _, current := conversation.Member(v, conversation.Name(v, p.Member)); p.State == pb.CallParticipant_JOINED && !current {
			report(fmt.Sprintf("participant %d of call %d is not a member", p.Id, row.Id))
		}
	}
}
