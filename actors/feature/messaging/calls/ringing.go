package calls

import (
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

var (
	incoming   = entity.TableBy[pb.IncomingCallKey]()
	unanswered = entity.TableBy[pb.UnansweredCallsKey]()
)

const (
	// maxIncoming limits the calls that ring for a user at once.
	maxIncoming = 8

	// maxUnanswered limits a caller's unanswered calls per unansweredWindow. A conversation rejects further calls.
	// A user also counts them and stops ringing, so that creating groups does not bypass the limit.
	maxUnanswered    = 10
	unansweredWindow = time.Hour
)

// ring is a tell, so the conversation and the caller never learn whether the user's devices ring.
func ring(tx *entity.Tx, req *pb.RingUserRequest) (*pb.RingUserResponse, error) {
	if !isDue(tx, req.Call.GetExpiresAt()) && mayRing(tx, req) && len(ringingCalls(tx)) < maxIncoming && countUnanswered(tx) {
		incoming.Put(tx, pb.IncomingCallKey{Conversation: req.Call.ConversationId}, &pb.IncomingCall{Call: req.Call, Caller: tx.Caller().Number})
		tx.Emit(req.Call)
	}
	return &pb.RingUserResponse{}, nil
}

func mayRing(tx *entity.Tx, req *pb.RingUserRequest) bool {
	dialog, ok := user.Dialogs.Get(tx, pb.DialogKey{Conversation: req.Call.ConversationId})
	if !ok || dialog.Left || dialog.Side != pb.Side_SIDE_UNSPECIFIED || dialog.Settings.GetHidden() {
		return false
	}
	direct := dialog.Peer != ""
	if !direct && dialog.Settings.GetMutedUntil() > tx.Now().UnixMilli() {
		return false
	}
	// Unless anyone may message the user, only an acquaintance can have opened a chat without a request.
	acquainted := req.Acquainted || user.HasDirect(&tx.View, tx.Caller()) ||
		direct && user.AudienceOf(tx, pb.PrivacyAction_SEND_MESSAGE) != pb.Audience_EVERYBODY
	caller := user.Requester{Caller: tx.Caller(), Acquainted: acquainted, IgnoreAutoAccepted: user.IsMinor(tx)}
	return user.May(tx, caller, pb.PrivacyAction_CALL).Allowed
}

// countUnanswered counts a new call by the caller, and reports whether it is within the limit. An answer deletes
// the count.
func countUnanswered(tx *entity.Tx) bool {
	key := pb.UnansweredCallsKey{User: tx.Caller().Number}
	row := unanswered.Edit(tx, key)
	if left := time.UnixMilli(row.Until).Sub(tx.Now()); left <= 0 || left > unansweredWindow {
		row.Count = 0
		row.Until = tx.Now().Add(unansweredWindow).UnixMilli()
	}
	if row.Count >= maxUnanswered {
		return false
	}
	row.Count++
	unanswered.Put(tx, key, row)
	return true
}

func stopRinging(tx *entity.Tx, req *pb.StopRingingRequest) (*pb.StopRingingResponse, error) {
	if req.Stopped.GetState() == pb.CallParticipant_JOINED && tx.Caller().Ref() != tx.Self() { // Another user has answered this user's call.
		unanswered.Delete(tx, pb.UnansweredCallsKey{User: tx.Caller().Number})
	}
	key := pb.IncomingCallKey{Conversation: req.Stopped.GetConversationId()}
	if row, ok := incoming.Get(tx, key); ok && row.Call.CallId == req.Stopped.CallId {
		if req.Stopped.State == pb.CallParticipant_JOINED {
			unanswered.Delete(tx, pb.UnansweredCallsKey{User: row.Caller})
		}
		incoming.Delete(tx, key)
		tx.Emit(req.Stopped)
	}
	return &pb.StopRingingResponse{}, nil
}

func onPersonBlocked(tx *entity.Tx, blocked *pb.PersonBlocked) error {
	for key, row := range incoming.Scan(tx, nil) {
		if row.Caller == tx.Person(blocked.UserId).Number {
			incoming.Delete(tx, key)
			tx.Emit(&pb.CallRingingStopped{ConversationId: key.Conversation, CallId: row.Call.CallId, State: pb.CallParticipant_DECLINED})
		}
	}
	return nil
}

func listIncoming(v *entity.View, _ *pb.ListIncomingCallsRequest) (*pb.ListIncomingCallsResponse, error) {
	if err := user.RequireSelf(v); err != nil {
		return nil, err
	}
	return &pb.ListIncomingCallsResponse{Calls: ringingCalls(v), Enabled: Enabled.Of(v)}, nil
}

// ringingCalls omits expired calls whose StopRinging has not arrived yet.
func ringingCalls(v entity.Viewer) (calls []*pb.CallStarted) {
	for _, row := range incoming.Scan(v, nil) {
		if !isDue(v, row.Call.ExpiresAt) {
			calls = append(calls, row.Call)
		}
	}
	return calls
}
