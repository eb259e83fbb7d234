package directs

import (
	"google.golang.org/protobuf/proto"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/actors/user"
)

var maxRequests = policy.NewInt("max_requests_per_day", 50, policy.Setting[int]{Unit: "people", Min: 1, Max: 1_000_000,
	Profiles: map[string]int{"bench": 1_000_000},
	About:    "limits the number of message requests and follow requests that a user can send to strangers per day."})

var requestsMade = entity.OneRow[pb.RequestQuota]()

// mayRequest runs on the requester. Calls with a server key are exempt from the quota.
func mayRequest(v *entity.View, _ *pb.MayRequestRequest) (*pb.MayRequestResponse, error) {
	made, _ := requestsMade.Get(v)
	return &pb.MayRequestResponse{Yes: v.Caller().Key() != "" || !user.DailyQuota(maxRequests.Of(v)).Exhausted(v.Now(), made.GetCountsUntil())}, nil
}

func beforeDialogSideChanged(tx *entity.Tx, req *pb.DialogSideChangedRequest) error {
	if req.Asks {
		spend(tx)
	}
	return nil
}

func countRequest(tx *entity.Tx, _ *pb.CountRequestRequest) (*pb.CountRequestResponse, error) {
	if err := user.Claim(tx, tx.Caller().User); err != nil {
		return nil, err
	}
	spend(tx)
	return &pb.CountRequestResponse{}, nil
}

func spend(tx *entity.Tx) {
	if tx.Caller().Key() == "" {
		made := requestsMade.Edit(tx)
		made.CountsUntil = user.DailyQuota(maxRequests.Of(tx)).Use(tx.Now(), made.CountsUntil)
		requestsMade.Put(tx, made)
	}
}

// require returns the caller's member row in a direct conversation, even if their side is closed.
func require(tx *entity.Tx) (*pb.Member, error) {
	me, err := conversation.RequireReader(tx)
	if err == nil && conversation.Of(tx).GetType() != pb.Conversation_DIRECT {
		return nil, errNotDirectChat
	}
	return me, err
}

func accept(tx *entity.Tx, _ *pb.AcceptDirectRequest) (*pb.AcceptDirectResponse, error) {
	if _, err := require(tx); err != nil {
		return nil, err
	}
	if _, err := conversation.RequireMember(tx); err != nil {
		return nil, err
	}
	return &pb.AcceptDirectResponse{}, acceptImplicitly(tx)
}

// acceptImplicitly opens the caller's side if they have a pending request or have not participated yet.
func acceptImplicitly(tx *entity.Tx) error {
	info := conversation.Of(tx)
	if info.GetAsked() == 0 && info.GetSilent() == 0 {
		return nil
	}
	if me, here := conversation.Member(tx, tx.Caller().User); here && (me.Number == info.Asked || me.Number == info.Silent) {
		return openOwnSide(tx, me)
	}
	return nil
}

// acceptsRequest accepts a pending message request before a command whose effect the peer can see.
func acceptsRequest[Req proto.Message](tx *entity.Tx, _ Req) error { return acceptImplicitly(tx) }

// requiresAccepted rejects a command while a message request is pending. It guards commands that users
// would not expect to accept the request.
func requiresAccepted[Req proto.Message](tx *entity.Tx, _ Req) error {
	if me, here := conversation.Member(tx, tx.Caller().User); here && conversation.HasPendingRequest(tx, me) {
		return errMessageRequestPending
	}
	return acceptImplicitly(tx)
}

func decline(tx *entity.Tx, _ *pb.DeclineDirectRequest) (*pb.DeclineDirectResponse, error) {
	me, err := require(tx)
	if err != nil {
		return nil, err
	}
	side := conversation.SideOf(tx, me)
	if side == pb.Side_SIDE_UNSPECIFIED {
		return nil, errNotMessageRequest
	}
	conversation.ClearOwnHistory(tx, me, tx.Head().Seq, false)
	if side == pb.Side_ASKED {
		key := accessKey(tx, me.UserId)
		access := accessRows.Edit(tx, key)
		access.Declined = true
		accessRows.Put(tx, key, access)
	} else {
		conversation.DiscardHistory(tx, me)
	}
	return &pb.DeclineDirectResponse{}, conversation.SetSide(tx, me, pb.Side_CLOSED, true)
}

func clear(tx *entity.Tx, _ *pb.ClearDirectRequest) (*pb.ClearDirectResponse, error) {
	if _, err := require(tx); err != nil {
		return nil, err
	}
	me, err := conversation.RequireMember(tx)
	switch {
	case err != nil:
		return nil, err
	case conversation.HasPendingRequest(tx, me):
		return nil, errMessageRequestPending
	case !conversation.Clearable(tx.Policy()) && conversation.Of(tx).Assistant == "": // Chats with an assistant can always be cleared.
		return nil, errClearHistoryDisabled
	}
	return &pb.ClearDirectResponse{Seq: conversation.Clear(tx, me)}, nil
}

// onMessageSent enforces the rules for message requests. It runs for every message in every conversation,
// so its fast path uses only the conversation row, which is already loaded.
func onMessageSent(tx *entity.Tx, _ *pb.MessageSent) error {
	info := conversation.Of(tx)
	if info.GetType() != pb.Conversation_DIRECT || info.Asked == 0 && info.Silent == 0 && info.Members == 2 {
		return nil
	}
	me, here := conversation.Member(tx, tx.Caller().User)
	if info.Asked != me.GetNumber() {
		conversation.AnnounceRequest(tx)
	}
	switch most := conversation.MaxRequestMessages.Of(tx); {
	case !here: // The server is the sender.
		return nil
	case info.Asked == me.Number:
		return acceptImplicitly(tx)
	case info.Erased > 0 && conversation.Peer(tx, me) == nil:
		return errRecipientDeleted
	case info.Members < 2 && !silentRefusals.Of(tx):
		return errCannotMessageUser
	case info.Asked != 0 && tx.Head().Ordinal > info.AskedOrdinal+uint64(most):
		return errMessageRequestLimitReached.With(most)
	case info.Silent == me.Number:
		return openOwnSide(tx, me)
	}
	return nil
}
