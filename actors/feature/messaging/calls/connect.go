package calls

import (
	"time"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

const (
	// maxSignalBytes limits a signal's body. An offer with audio and video has about 6 KB.
	maxSignalBytes = 32 << 10
	// A device sends about 8 signals to each peer when it connects, and few afterward.
	signalBurst    = 128
	signalInterval = 100 * time.Millisecond

	// minStayInterval limits how often a device's heartbeats cause a write.
	minStayInterval = 5 * time.Second
)

// requireJoined returns an editable copy of the call with the given ID, and the calling device's entry in it.
func requireJoined(tx *entity.Tx, callID uint64) (call, *participant, error) {
	me, err := conversation.RequireMember(tx)
	if err != nil {
		return call{}, nil, err
	}
	c := editCall(tx)
	if c.Id == 0 || c.Id != callID {
		return call{}, nil, errCallEnded
	}
	p := c.participant(me)
	if !isCallingDevice(tx, p) {
		return call{}, nil, errNotInCall
	}
	return c, p, nil
}

// signal succeeds even if the recipient has left, because the sender may not know yet.
func signal(tx *entity.Tx, req *pb.SignalCallRequest) (*pb.SignalCallResponse, error) {
	c, from, err := requireJoined(tx, req.CallId)
	if err != nil {
		return nil, err
	}
	if len(req.Body) > maxSignalBytes {
		return nil, entity.ErrFieldTooLarge.With("body", maxSignalBytes)
	}
	tx.Spend(entity.Quota{Key: tx.Caller().Number, Every: signalInterval, Burst: signalBurst})
	for _, to := range c.Participants {
		if to.State == pb.CallParticipant_JOINED && to.Id == req.To && to != from {
			tx.SignalTo([]uint64{person(tx, to.Member).Number}, &pb.CallSignaled{CallId: c.Id, From: from.Id, To: to.Id, N: req.N, Body: req.Body})
		}
	}
	return &pb.SignalCallResponse{}, nil
}

// stay leaves the timer unchanged: it fires at the old deadline, and then sets itself again.
func stay(tx *entity.Tx, req *pb.StayInCallRequest) (*pb.StayInCallResponse, error) {
	c, p, err := requireJoined(tx, req.CallId)
	if err != nil {
		return nil, err
	}
	if me, _ := conversation.Member(tx, tx.Caller().User); !conversation.Can(tx, me, pb.Right_SEND) {
		return nil, errNotInCall // The member was restricted after joining.
	}
	if deadline := tx.Now().Add(stayTimeout); deadline.Sub(time.UnixMilli(p.ExpiresAt)).Abs() >= minStayInterval {
		p.ExpiresAt = deadline.UnixMilli()
		currentCall.Put(tx, c.CurrentCall)
	}
	return &pb.StayInCallResponse{Call: c.state(tx)}, nil
}

func assignRelay(tx *entity.Tx, req *pb.AssignCallRelayRequest) (*pb.AssignCallRelayResponse, error) {
	c, p, err := requireJoined(tx, req.CallId)
	switch {
	case err != nil:
		return nil, err
	case req.Relay == "" || req.Relay == c.Relay || req.Previous != c.Relay:
	case c.Relay == "": // No device has credentials yet, so none must restart ICE.
		c.Relay = req.Relay
		currentCall.Put(tx, c.CurrentCall)
	default:
		c.Relay = req.Relay
		c.RelayVersion++
		c.save(tx)
	}
	return &pb.AssignCallRelayResponse{Relay: c.Relay, Call: c.state(tx), ParticipantId: p.Id}, nil
}
