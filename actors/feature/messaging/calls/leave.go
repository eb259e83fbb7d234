package calls

import (
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// leave accepts former members, whose devices may hang up after their removal.
func leave(tx *entity.Tx, req *pb.LeaveCallRequest) (*pb.LeaveCallResponse, error) {
	me, err := conversation.RequireReader(tx)
	if err != nil {
		return nil, err
	}
	c := editCall(tx)
	p := c.participant(me)
	ringing := p.GetState() == pb.CallParticipant_RINGING && conversation.SideOf(tx, me) != pb.Side_CLOSED
	switch {
	case c.Id != req.CallId:
	case ringing && req.Reason == pb.LeaveCallRequest_BUSY:
		c.setState(tx, p, pb.CallParticipant_BUSY)
		c.saveOrEnd(tx, pb.CallRecord_COMPLETED)
	case ringing:
		c.setState(tx, p, pb.CallParticipant_DECLINED)
		c.saveOrEnd(tx, pb.CallRecord_COMPLETED)
	case !isCallingDevice(tx, p):
	case req.Reason == pb.LeaveCallRequest_HANG_UP:
		c.remove(tx, p)
	case req.Reason == pb.LeaveCallRequest_FAILED:
		c.setState(tx, p, pb.CallParticipant_LEFT)
		c.saveOrEnd(tx, pb.CallRecord_FAILED)
	}
	return &pb.LeaveCallResponse{}, nil
}

// remove hangs up for p, who may be nil.
func (c call) remove(tx *entity.Tx, p *participant) {
	if isActive(p) {
		c.deactivate(tx, p)
		c.saveOrEnd(tx, pb.CallRecord_COMPLETED)
	}
}

func expire(tx *entity.Tx, _ *pb.ExpireCallRequest) (*pb.ExpireCallResponse, error) {
	c := editCall(tx)
	if c.Id == 0 {
		return &pb.ExpireCallResponse{}, nil
	}
	if c.AnsweredAt == 0 && isDue(tx, c.ringDeadline()) {
		c.end(tx, pb.CallRecord_MISSED)
		return &pb.ExpireCallResponse{}, nil
	}
	changed := false
	outcome := pb.CallRecord_COMPLETED
	for _, p := range c.Participants {
		if !isActive(p) || !isDue(tx, p.ExpiresAt) {
			continue
		}
		if p.State == pb.CallParticipant_JOINED {
			outcome = pb.CallRecord_FAILED
		}
		c.deactivate(tx, p)
		changed = true
	}
	if changed {
		c.saveOrEnd(tx, outcome)
	} else {
		c.setTimer(tx)
	}
	return &pb.ExpireCallResponse{}, nil
}

// isDue reports whether a deadline, in Unix milliseconds, has passed or was set by a clock that was far ahead.
func isDue(v entity.Viewer, deadline int64) bool {
	left := time.UnixMilli(deadline).Sub(v.Now())
	return left <= 0 || left > 2*stayTimeout
}

// onMemberExit runs before the member is removed, so the member also receives the change.
func onMemberExit[E interface {
	proto.Message
	GetUserId() string
}](tx *entity.Tx, exit E) error {
	m, _ := conversation.Member(tx, exit.GetUserId())
	c := editCall(tx)
	c.remove(tx, c.participant(m))
	return nil
}

func endCall[E proto.Message](tx *entity.Tx, _ E) error {
	switch c := editCall(tx); {
	case c.AnsweredAt != 0:
		c.end(tx, pb.CallRecord_COMPLETED)
	case c.Id != 0:
		c.end(tx, pb.CallRecord_CANCELED)
	}
	return nil
}

// beforeSetDirectBlocked hangs up for a blocker who has joined. A call that the blocker has not answered
// continues until it times out, so that the caller cannot detect the block.
func beforeSetDirectBlocked(tx *entity.Tx, req *pb.SetDirectBlockedRequest) error {
	m, _ := conversation.Member(tx, tx.Caller().User)
	c := editCall(tx)
	if p := c.participant(m); req.Blocked && p.GetState() == pb.CallParticipant_JOINED {
		c.remove(tx, p)
	}
	return nil
}

func beforeForgetPerson(tx *entity.Tx, req *pb.ForgetPersonRequest) error {
	m, _ := conversation.Members.Get(tx, pb.MemberKey{User: req.User})
	c := editCall(tx)
	c.remove(tx, c.participant(m))
	return nil
}
