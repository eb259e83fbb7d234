package sim

import (
	"cmp"
	"fmt"
	"slices"

	"kith.example/actors/entity"
	"kith.example/actors/host"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
)

// A side of a direct conversation changes without an event, so that the other user cannot notice. The
// oracle therefore tracks the calls and tells that change sides, and independently determines who may
// receive and read later messages.

// A directModel is the oracle's state of both sides of a direct conversation, which may not exist
// yet.
type directModel struct {
	people   []string              // empty until the conversation exists
	waits    string                // the user who has not accepted the request yet, or ""
	silent   string                // the user who has not participated yet, or ""
	blocks   map[string]blockState // the last block or unblock, by user id
	declined map[string]bool
	hidden   map[string]bool // users whose dialog was removed
	closed   bool            // a side has been closed at least once
	clearing *uint64         // during a clear, the last seq retained for a closed side
}

// A blockState is a user's latest block or unblock in a direct conversation.
type blockState struct {
	seq     uint64
	blocked bool
	side    pb.Side
}

func newDirectModel() directModel {
	return directModel{blocks: map[string]blockState{}, declined: map[string]bool{}, hidden: map[string]bool{}}
}

// other returns the other participant, or "" if this is not a direct conversation.
func (p *directModel) other(user string) string {
	if i := slices.Index(p.people, user); i >= 0 {
		return p.people[1-i]
	}
	return ""
}

// observeSides returns a function that records a Step's changes to the sides. It must run before the
// Step's events are recorded.
func (o *oracle) observeSides(ref entity.Ref, j *host.Job, env entity.Env, out *entity.Outcome) func() {
	c := successfulCall(ref, j, out)
	if c == nil {
		return func() {}
	}
	me := c.Caller.User
	switch req := c.Req.(type) {
	case *pb.OpenDirectRequest:
		return func() {
			for _, q := range env.Answers {
				o.recordDirectOpen(o.conversation(ref), me, req.UserId, q.Outcome().Reply.(*pb.CheckDirectAccessResponse))
			}
		}
	case *pb.SetDirectBlockedRequest:
		return func() { o.recordBlock(o.conversation(ref), me, req) }
	case *pb.AcceptDirectRequest, *pb.ReactRequest, *pb.PinRequest, *pb.UnpinRequest, *pb.PollVoteRequest,
		*pb.RevokeRequest, *pb.SetAutoDeleteRequest, *pb.SetProtectedRequest, *pb.JoinCallRequest:
		return func() { o.conversation(ref).recordParticipation(me) }
	case *pb.CloseForMinorRequest:
		if out.Reply.(*pb.CloseForMinorResponse).Closed {
			return func() {
				o.closeSide(o.conversation(ref), req.UserId)
				o.conversation(ref).direct.hidden[req.UserId] = true
			}
		}
	case *pb.DeclineDirectRequest:
		return func() { o.recordDecline(o.conversation(ref), me) }
	case *pb.ClearDirectRequest:
		if p := o.w.core.Policy(ref.Tenant); ref.ID != o.w.directWithAssistant(c.Caller) && (policy.KeyOf("revoke_direct_by_either").Value(p) != true ||
			policy.KeyOf("revoke_window_direct").Value(p) != policy.Unlimited) {
			o.w.fail("%s: %s has cleared it, but may not revoke all its messages", ref, me)
		}
		if out.Reply.(*pb.ClearDirectResponse).Seq != 0 {
			return func() { o.recordClear(o.conversation(ref)) }
		}
	}
	return func() {}
}

// successfulCall returns the call or tell that a conversation has just run successfully, or nil.
func successfulCall(ref entity.Ref, j *host.Job, out *entity.Outcome) *entity.Call {
	c := j.Call()
	if c == nil && j.IsTell() && !out.Duplicate {
		c = &j.Tell().Call
	}
	if c == nil || out.Err != nil || out.Repeat || ref.Kind != pb.Kind_CONVERSATION {
		return nil
	}
	return c
}

// recordDirectOpen applies Directs.Open. said is the result of the other user's access check, which a
// later block or unblock overrides.
func (o *oracle) recordDirectOpen(t *conversationModel, me, other string, said *pb.CheckDirectAccessResponse) {
	side := said.Side
	if endpoint := t.direct.blocks[other]; endpoint.seq > said.Seq {
		side = endpoint.side
	}
	if t.direct.blocks[me].blocked {
		o.w.fail("%s: %s has opened it with %s, whom they have blocked", t.ref, me, other)
	}
	if t.direct.people == nil {
		t.direct.people = []string{me, other}
		t.direct.silent = other
		t.join(me, 1)
		if side != pb.Side_CLOSED {
			t.join(other, 1)
		}
		if said.Asks {
			t.direct.waits = other
		}
		return
	}
	o.openSide(t, me, pb.Side_SIDE_UNSPECIFIED)
	t.recordParticipation(me)
	if !t.isMember(other) && !(said.ByGroup && t.direct.declined[other]) {
		o.openSide(t, other, side)
	}
}

// openSide opens a user's side, possibly as a pending request. It ignores a request that the user has
// already declined.
func (o *oracle) openSide(t *conversationModel, user string, side pb.Side) {
	if side == pb.Side_CLOSED || side == pb.Side_ASKED && t.direct.declined[user] {
		return
	}
	if !t.isMember(user) {
		t.members[user] = append(t.members[user], interval{from: o.logs[t.ref] + 1})
		t.joinedAt[user] = o.logs[t.ref]
		t.markRead(user, o.logs[t.ref])
	}
	t.direct.hidden[user] = false
	if side == pb.Side_ASKED {
		t.direct.waits = user
	} else {
		t.acceptRequest(user)
	}
}

// recordParticipation records an action that reveals the user to the other participant and implicitly
// accepts a request.
func (t *conversationModel) recordParticipation(user string) {
	t.acceptRequest(user)
	if t.isMember(user) && t.direct.silent == user {
		t.direct.silent = ""
	}
}

// acceptRequest accepts a pending request if the user's side is open.
func (t *conversationModel) acceptRequest(user string) {
	if t.isMember(user) && t.direct.other(user) != "" {
		t.direct.declined[user] = false
		if t.direct.waits == user {
			t.direct.waits = ""
		}
	}
}

// closeSide closes a user's side. Earlier messages remain readable.
func (o *oracle) closeSide(t *conversationModel, user string) {
	t.direct.closed = true
	all := t.members[user]
	last := &all[len(all)-1]
	last.through = o.logs[t.ref]
	switch {
	case last.from <= last.through:
	case len(all) == 1: // The user never received anything.
		delete(t.members, user)
	default:
		last.from, last.through = 2, 1 // Nothing was sent since the side opened, so the interval is empty.
	}
}

func (o *oracle) recordBlock(t *conversationModel, user string, req *pb.SetDirectBlockedRequest) {
	if t.direct.blocks[user].seq >= req.Seq {
		return
	}
	t.direct.blocks[user] = blockState{req.Seq, req.Blocked, req.Side}
	switch asked := t.direct.waits == user; {
	case t.direct.people == nil || t.isMember(user) != req.Blocked:
	case req.Blocked:
		o.closeSide(t, user)
		t.direct.hidden[user] = asked
	case asked || len(t.members[user]) == 0:
		o.openSide(t, user, req.Side)
	default:
		o.openSide(t, user, pb.Side_SIDE_UNSPECIFIED)
	}
}

func (o *oracle) recordDecline(t *conversationModel, user string) {
	o.recordClearHistory(t, user, &pb.ClearHistoryRequest{})
	if t.isMember(user) {
		if t.direct.waits != user {
			o.w.fail("%s: %s declined a conversation that is not a request", t.ref, user)
		}
		t.direct.declined[user] = true
		o.closeSide(t, user)
	} else {
		t.discardHistory(user)
	}
	t.direct.hidden[user] = true
}

// discardHistory removes a user's access to everything except the first event.
func (t *conversationModel) discardHistory(user string) {
	if !t.inReadableRange(user, 1) {
		delete(t.members, user)
		return
	}
	all := t.members[user]
	for i := range all {
		all[i] = interval{from: 2, through: 1}
	}
	all[0] = interval{from: 1, through: 1}
}

// recordClear clears the history for users with an open side. A user with a closed side keeps their
// history.
func (o *oracle) recordClear(t *conversationModel) {
	kept := uint64(0)
	for user, all := range t.members {
		if !t.isMember(user) {
			kept = o.lastReadable(t, user)
			continue
		}
		for i := range all {
			all[i] = interval{from: 2, through: 1}
		}
		all[len(all)-1] = interval{from: o.logs[t.ref] + 1}
		t.joinedAt[user] = o.logs[t.ref]
		t.markRead(user, o.logs[t.ref])
	}
	t.direct.clearing = &kept
}

// observeSignals returns a function that checks who receives the signals of a direct conversation.
func (o *oracle) observeSignals(ref entity.Ref, j *host.Job, out *entity.Outcome) func() {
	c := j.Call()
	if c == nil || len(out.Signals) == 0 || ref.Kind != pb.Kind_CONVERSATION {
		return func() {}
	}
	return func() {
		t := o.conversation(ref)
		me := c.Caller.User
		for _, e := range out.Signals {
			if problem := cmp.Or(t.checkDiscreet(me, e), t.checkMove(e)); problem != "" {
				o.w.fail("%s: %s", ref, problem)
			}
			other := t.direct.other(me)
			if other == "" || !slices.Contains(e.Audience.Users, entity.UserNumber(ref.Tenant, other)) {
				continue
			}
			if !t.isMember(other) || t.direct.waits == me {
				o.w.fail("%s: %s receives %s of %s: their side is open = %v, and %s has not accepted yet = %v",
					ref, other, e.Type.Name, me, t.isMember(other), me, t.direct.waits == me)
			}
		}
	}
}

// checkPeer returns a failure message if a dialog state leaks the other user's read position, or ""
// otherwise.
func (t *conversationModel) checkPeer(user string, s *pb.DialogState) string {
	if other := t.direct.other(user); other != "" && t.direct.waits == other && s.PeerRead+s.PeerDelivered > 0 {
		return fmt.Sprintf("leaks the read position of %s, who has not accepted the request", other)
	}
	if private := t.privacy.discreet; len(private) > 0 && (private[user] || private[t.direct.other(user)]) && s.PeerRead+s.PeerDelivered > 0 {
		return fmt.Sprintf("leaks the read position of %s despite the discreet setting", t.direct.other(user))
	}
	return ""
}

// sideOf returns the expected final side of a user's dialog, and whether the dialog should exist.
func (t *conversationModel) sideOf(user string) (side pb.Side, listed bool) {
	_, came := t.joinedAt[user] // True even if the user has no readable events.
	switch {
	case !came && len(t.members[user]) == 0 || t.direct.hidden[user]:
		return side, false
	case t.isMember(user) && t.direct.waits == user && user != "":
		return pb.Side_ASKED, true
	case t.isMember(user):
		return side, true
	default:
		return pb.Side_CLOSED, t.direct.people != nil
	}
}

// checkBlocks checks at quiescence that all sides are consistent with the users' block lists.
func (o *oracle) checkBlocks() string {
	for ref, t := range o.conversations {
		for _, user := range t.direct.people {
			other := t.direct.other(user)
			blocked := o.blocked[entity.User(ref.Tenant, user)][other]
			if blocked && t.isMember(user) {
				return fmt.Sprintf("%s: %s still receives what %s writes, whom they have blocked", ref, user, other)
			}
			if blocked != t.direct.blocks[user].blocked {
				return fmt.Sprintf("%s: the block state of %s was never updated", ref, user)
			}
		}
	}
	return ""
}

// dialogListRequests are the requests that together return all dialogs of a user.
func dialogListRequests() []*pb.ListDialogsRequest {
	return []*pb.ListDialogsRequest{{}, {Archived: true}, {Hidden: true}, {Requests: true}}
}

// checkSides returns a failure message if a dialog is in the wrong list, or "" otherwise.
func checkSides(req *pb.ListDialogsRequest, items []*pb.DialogItem) string {
	for _, item := range items {
		if req.Requests != (item.Side == pb.Side_ASKED) {
			return cmp.Or(item.Peer, "somebody") + " is in the wrong dialog list for their side"
		}
	}
	return ""
}
