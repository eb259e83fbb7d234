// Package directs implements one-to-one conversations. Each pair of users has at most one, and each
// user has their own side of it (see conversation/direct_sides.go).
//
// directs.go opens conversations and applies blocks, requests.go handles message requests, personal_links.go
// manages invite links, minors.go rechecks conversations after an age correction, and import.go creates those
// of an import.
package directs

import (
	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/actors/user"
)

// Feature implements the Directs service.
var Feature = entity.Feature{Name: "directs", Parts: []entity.Part{
	entity.Command(open),
	entity.Command(importDirect),
	entity.Query(checkAccess),
	entity.After(onPersonBlocked),
	entity.After(onPersonUnblocked),
	entity.Command(setBlocked),
	entity.After(onMessageEdited),
	entity.After(onMessageRevoked),
	entity.After(onMessagesExpired),

	entity.Query(mayRequest),
	entity.Before(beforeDialogSideChanged),
	entity.Command(countRequest),
	entity.Command(accept),
	entity.Command(decline),
	entity.Command(clear),
	entity.After(onMessageSent),
	entity.Before(acceptsRequest[*pb.ReactRequest]),
	entity.Before(requiresAccepted[*pb.PinRequest]),
	entity.Before(acceptsRequest[*pb.UnpinRequest]),
	entity.Before(acceptsRequest[*pb.PollVoteRequest]),
	entity.Before(requiresAccepted[*pb.RevokeRequest]),
	entity.Before(acceptsRequest[*pb.SetAutoDeleteRequest]),
	entity.Before(acceptsRequest[*pb.SetProtectedRequest]),
	entity.Before(acceptsRequest[*pb.JoinCallRequest]),

	entity.Query(getLink),
	entity.Command(createLink),
	entity.Command(revokeLink),
	entity.Query(resolveLink),
	entity.Query(previewLink),
	entity.Query(checkLink),

	entity.After(onAgeChanged),
	entity.Command(review),
	entity.Before(beforeRecheck),
	entity.Command(closeForMinor),
}}

var silentRefusals = policy.NewBool("silent_refusals", true, policy.Setting[bool]{
	About: "hides from senders that a recipient does not accept their messages: sending succeeds, but nothing is delivered. If " +
		"false, senders get an error that does not reveal the cause."})

// accessRows records whether each user has blocked or declined the other.
var accessRows = entity.TableBy[pb.DirectAccessKey]()

func accessKey(v entity.Viewer, id string) pb.DirectAccessKey {
	return pb.DirectAccessKey{User: entity.UserNumber(v.Self().Tenant, id)}
}

func open(tx *entity.Tx, req *pb.OpenDirectRequest) (*pb.OpenDirectResponse, error) {
	me := tx.Caller().User
	other := req.UserId
	if me == other {
		return nil, errCannotMessageSelf
	}
	if err := entity.RequirePermission(tx, pb.Op_CREATE_CHATS); err != nil && !haveMet(tx, me, other) {
		return nil, err
	}
	if access, _ := accessRows.Get(tx, accessKey(tx, me)); access.GetBlocked() {
		return nil, errRecipientBlocked
	}
	check := &pb.CheckDirectAccessRequest{UserId: other, ConversationId: req.ConversationId}
	if !tx.Caller().Limited { // A link that was posted in public must not let a spammer reach a stranger.
		check.Link = req.Link
	}
	said, err := entity.Ask[*pb.CheckDirectAccessResponse](tx, check)
	if err != nil {
		return nil, err
	}
	resp, err := openWith(tx, other, said)
	if err == nil && said.ByLink {
		err = acceptByLink(tx, other, sideOf(tx, other, said))
	}
	return resp, err
}

// haveMet reports whether the conversation exists, and belongs to the present accounts of both users.
func haveMet(v entity.Viewer, me, other string) bool {
	mine, _ := conversation.Member(v, me)
	theirs, _ := conversation.Member(v, other)
	return mine != nil && theirs != nil
}

// openWith creates or reopens the conversation with other, whose privacy rules gave the answer said. The dialog is
// created on opening, although lists omit a request without messages, because the first message would otherwise
// need an ask.
func openWith(tx *entity.Tx, other string, said *pb.CheckDirectAccessResponse) (*pb.OpenDirectResponse, error) {
	me := tx.Caller().User
	exists := conversation.Info.Has(tx)
	meets := !haveMet(tx, me, other) // First contact, which includes the reuse of an erased user's ID.
	if exists && meets {
		conversation.Readmit(tx, me, other)
	}
	mine, _ := conversation.Member(tx, me)
	theirs, _ := conversation.Member(tx, other)
	if exists && (conversation.Of(tx).Type != pb.Conversation_DIRECT || mine == nil || theirs == nil) { // An ID collision, with probability 2^-52.
		return nil, errDirectIDCollision.With(other)
	}
	side := sideOf(tx, other, said)
	if side == pb.Side_CLOSED && !silentRefusals.Of(tx) {
		return nil, errCannotMessageUser
	}
	if meets && said.TooMany {
		return nil, errTooManyMessageRequests
	}
	resp := &pb.OpenDirectResponse{ConversationId: tx.Self().ID, Opened: !exists}
	switch {
	case !meets:
		return resp, reopen(tx, mine, theirs, side)
	case exists:
		return resp, restartAsStrangers(tx, mine, theirs, side, said.Asks)
	}
	info := &pb.Conversation{Type: pb.Conversation_DIRECT, CreatedAt: tx.Now().UnixMilli()}
	if entity.IsAssistant(other) {
		info.Assistant = other
	} else {
		info.Encrypted = user.EncryptsDirects(tx) && !entity.IsBot(other)
	}
	conversation.Info.Put(tx, info)
	return resp, conversation.InitDirect(tx, &pb.DirectOpened{UserIds: []string{me, other}}, me, other, side, said.Asks)
}

// restartAsStrangers treats an existing conversation as a first contact, because one user's ID previously
// belonged to an erased account.
func restartAsStrangers(tx *entity.Tx, mine, theirs *pb.Member, side pb.Side, asks bool) error {
	if err := openOwnSide(tx, mine); err != nil {
		return err
	}
	return conversation.ResetSide(tx, theirs, side, asks)
}

// sideOf returns the side that other should get. The CheckAccess response may be slightly stale, so a
// newer block or unblock in the access row overrides it.
func sideOf(tx *entity.Tx, other string, said *pb.CheckDirectAccessResponse) pb.Side {
	access, _ := accessRows.Get(tx, accessKey(tx, other))
	side := said.Side
	if access.GetSeq() > said.Seq {
		side = access.Side
	}
	if (side == pb.Side_ASKED || said.ByGroup || said.ByLink) && access.GetDeclined() {
		return pb.Side_CLOSED
	}
	return side
}

// reopen opens the caller's side, and reopens the peer's side if the peer's privacy rules now allow it. It
// never closes a side.
func reopen(tx *entity.Tx, mine, theirs *pb.Member, side pb.Side) error {
	if conversation.SideOf(tx, mine) != pb.Side_SIDE_UNSPECIFIED || conversation.Of(tx).Silent == mine.Number {
		if err := openOwnSide(tx, mine); err != nil {
			return err
		}
	}
	if conversation.SideOf(tx, theirs) == pb.Side_CLOSED && side != pb.Side_CLOSED {
		return setSide(tx, theirs, side)
	}
	return nil
}

// openOwnSide opens the caller's side and records that the caller has participated.
func openOwnSide(tx *entity.Tx, me *pb.Member) error {
	if info := conversation.Info.Edit(tx); info.Silent == me.Number {
		info.Silent = 0
		conversation.Info.Put(tx, info)
	}
	return setSide(tx, me, pb.Side_SIDE_UNSPECIFIED)
}

// setSide sets m's side to open or ASKED. Opening it clears an earlier decline.
func setSide(tx *entity.Tx, m *pb.Member, side pb.Side) error {
	key := accessKey(tx, m.UserId)
	if access := accessRows.Edit(tx, key); side == pb.Side_SIDE_UNSPECIFIED && access.Declined {
		access.Declined = false
		accessRows.Put(tx, key, access)
	}
	return conversation.SetSide(tx, m, side, false)
}

// checkAccess runs on the recipient. It checks for a shared conversation only if that could change the
// result.
func checkAccess(v *entity.View, req *pb.CheckDirectAccessRequest) (*pb.CheckDirectAccessResponse, error) {
	if user.IsErased(v) || req.UserId == user.ErasedID {
		return nil, errRecipientDeleted
	}
	if v.Policy().Assistant(req.UserId) != nil {
		return &pb.CheckDirectAccessResponse{}, nil
	}
	if entity.IsBot(req.UserId) {
		_, err := user.RequireBot(v)
		return &pb.CheckDirectAccessResponse{}, err
	}
	if entity.IsAssistant(req.UserId) || !user.CreateUsers.Of(v) && !user.Accounts.Has(v) { // There is no account to store the dialog in.
		return nil, user.ErrNotFound.With(req.UserId)
	}
	if req.Link != "" && !isWorkingLink(v, req.Link) {
		return nil, errPersonalLinkInvalid
	}
	who := user.Requester{Caller: v.Caller(), HasLink: req.Link != ""}
	side, asks := sideFor(v, who)
	if asks && user.SharesGroup(v, req.UserId, req.ConversationId) {
		who.Acquainted = true
		side, asks = sideFor(v, who)
	}
	resp := &pb.CheckDirectAccessResponse{Side: side, Asks: asks, Seq: v.Head().Seq, ByGroup: who.Acquainted}
	resp.ByLink = who.HasLink && linkOpensChat(v)
	if !asks {
		return resp, nil
	}
	may, err := entity.Ask[*pb.MayRequestResponse](v, &pb.MayRequestRequest{})
	resp.TooMany = !may.GetYes()
	return resp, err
}

// sideFor returns the user's side toward who, and whether a message request is required. asks ignores
// blocks and per-user exceptions, so that the requester cannot detect them.
func sideFor(v entity.Viewer, who user.Requester) (side pb.Side, asks bool) {
	switch user.DecideContact(v, who, pb.PrivacyAction_SEND_MESSAGE) {
	case user.ContactAllowed:
		return pb.Side_SIDE_UNSPECIFIED, false
	case user.ContactNeedsRequest:
		return pb.Side_ASKED, true
	default:
		return pb.Side_CLOSED, !user.MayIgnoringOverrides(v, who, pb.PrivacyAction_SEND_MESSAGE)
	}
}

func onPersonBlocked(tx *entity.Tx, who *pb.PersonBlocked) error {
	tellPair(tx, who.UserId, true)
	return nil
}

func onPersonUnblocked(tx *entity.Tx, who *pb.PersonUnblocked) error {
	tellPair(tx, who.UserId, false)
	return nil
}

func tellPair(tx *entity.Tx, id string, blocked bool) {
	t := tx.Self().Tenant
	other := user.Requester{Caller: tx.Person(id)}
	side, _ := sideFor(tx, other)
	user.AddPairDataLocation(tx, tx.Caller().User, id)
	tx.Tell(entity.Conversation(t, tx.DirectNumber(tx.Caller().User, id)), &pb.SetDirectBlockedRequest{
		UserId: id, Blocked: blocked, Seq: tx.Head().Seq, Side: side,
	})
}

// setBlocked applies the caller's block or unblock to the direct conversation, which may not exist yet.
func setBlocked(tx *entity.Tx, req *pb.SetDirectBlockedRequest) (*pb.SetDirectBlockedResponse, error) {
	key := accessKey(tx, tx.Caller().User)
	access := accessRows.Edit(tx, key)
	if access.Seq >= req.Seq {
		return &pb.SetDirectBlockedResponse{}, nil // Ignore a stale update.
	}
	access.Blocked = req.Blocked
	access.Seq = req.Seq
	access.Side = req.Side
	accessRows.Put(tx, key, access)
	me, here := conversation.Member(tx, tx.Caller().User)
	asked := conversation.HasPendingRequest(tx, me)
	switch {
	case me == nil || conversation.Of(tx).GetType() != pb.Conversation_DIRECT || here != req.Blocked:
		return &pb.SetDirectBlockedResponse{}, nil
	case req.Blocked:
		return &pb.SetDirectBlockedResponse{}, conversation.SetSide(tx, me, pb.Side_CLOSED, asked)
	case !asked && len(me.Readable) > 0: // The caller had accepted the conversation before the block.
		return &pb.SetDirectBlockedResponse{}, setSide(tx, me, pb.Side_SIDE_UNSPECIFIED)
	case req.Side == pb.Side_CLOSED || req.Side == pb.Side_ASKED && access.Declined:
		return &pb.SetDirectBlockedResponse{}, nil
	default:
		return &pb.SetDirectBlockedResponse{}, setSide(tx, me, req.Side)
	}
}

func onMessageEdited(tx *entity.Tx, changed *pb.MessageEdited) error {
	conversation.InvalidateClosedSides(tx, changed.Seq)
	return nil
}

func onMessageRevoked(tx *entity.Tx, gone *pb.MessageRevoked) error {
	conversation.InvalidateClosedSides(tx, gone.Seq)
	return nil
}

func onMessagesExpired(tx *entity.Tx, gone *pb.MessagesExpired) error {
	conversation.InvalidateClosedSides(tx, conversation.FirstDeleted(tx, gone))
	return nil
}
