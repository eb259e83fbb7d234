package directs

import (
	"google.golang.org/protobuf/proto"

	"kith/actors/conversation"
	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/policy"
	"kith/actors/user"
)

var maxRequestMessages = policy.NewInt("max_request_messages", 3, policy.Setting[int]{Unit: "messages", Min: 1, Max: 1000,
	About: "bounds the messages that somebody can send to a person who has not accepted their request. 3: enough to say who they are and what they want."})

var maxRequests = policy.NewInt("max_requests_per_day", 50, policy.Setting[int]{Unit: "people", Min: 1, Max: 1_000_000,
	Profiles: map[string]int{"bench": 1_000_000},
	About:    "bounds the strangers whom somebody can ask in a day, for a direct conversation or to follow them. 50: more than anybody meets."})

var requestsMade = entity.OneRow[pb.RequestQuota]()

// mayRequest and beforeDialogSideChanged run on the person who asks. An app brings together whom it likes.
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

// require returns the caller's row in a direct conversation, whatever their side is.
func require(tx *entity.Tx) (*pb.Member, error) {
	me, err := conversation.RequireReader(tx)
	if err == nil && conversation.Of(tx).GetType() != pb.Conversation_DIRECT {
		return nil, entity.Errorf(entity.Invalid, "this is not a direct conversation")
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

// acceptImplicitly lets a caller take part who was asked or has been silent. Otherwise it does nothing.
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

// acceptsRequest accepts a request before a command that the other person can notice.
func acceptsRequest[Req proto.Message](tx *entity.Tx, _ Req) error { return acceptImplicitly(tx) }

// requiresAccepted is acceptsRequest for a command of which people do not expect that it accepts a request.
func requiresAccepted[Req proto.Message](tx *entity.Tx, _ Req) error {
	if me, here := conversation.Member(tx, tx.Caller().User); here && conversation.HasPendingRequest(tx, me) {
		return errNotAccepted()
	}
	return acceptImplicitly(tx)
}

func errNotAccepted() error {
	return entity.Errorf(entity.Denied, "accept or decline this request first")
}

func decline(tx *entity.Tx, _ *pb.DeclineDirectRequest) (*pb.DeclineDirectResponse, error) {
	me, err := require(tx)
	if err != nil {
		return nil, err
	}
	switch conversation.SideOf(tx, me) {
	case pb.Side_SIDE_UNSPECIFIED:
		return nil, entity.Errorf(entity.Denied, "this conversation is not a request: block the other person if you do not want to hear from them")
	case pb.Side_ASKED:
		key := accessKey(tx, me.UserId)
		access := accessRows.Edit(tx, key)
		access.Declined = true
		accessRows.Put(tx, key, access)
	case pb.Side_CLOSED:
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
		return nil, errNotAccepted()
	case !conversation.Clearable(tx.Policy()) && conversation.Of(tx).Assistant == "": // An assistant has nothing to lose.
		return nil, entity.Errorf(entity.Denied, "a conversation cannot be cleared for both people here; you can delete messages for yourself")
	}
	return &pb.ClearDirectResponse{Seq: conversation.Clear(tx, me)}, nil
}

// onMessageSent runs for each message of every conversation, so it first looks only at the conversation's
// own row, which sending has read before.
func onMessageSent(tx *entity.Tx, _ *pb.MessageSent) error {
	info := conversation.Of(tx)
	if info.GetType() != pb.Conversation_DIRECT || info.Asked == 0 && info.Silent == 0 && info.Members == 2 {
		return nil
	}
	me, here := conversation.Member(tx, tx.Caller().User)
	if info.Asked != me.GetNumber() {
		conversation.AnnounceRequest(tx)
	}
	switch most := maxRequestMessages.Of(tx); {
	case !here: // The server itself sends it.
		return nil
	case info.Asked == me.Number:
		return acceptImplicitly(tx)
	case info.Erased > 0 && conversation.Peer(tx, me) == nil:
		return errDeleted()
	case info.Members < 2 && !silentRefusals.Of(tx):
		return errRefused()
	case info.Asked != 0 && tx.Head().Ordinal > info.AskedOrdinal+uint64(most):
		return entity.Errorf(entity.Denied, "you can send %d messages until this person accepts your request", most)
	case info.Silent == me.Number:
		return openOwnSide(tx, me)
	}
	return nil
}
