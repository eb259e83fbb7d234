package sim

import (
	"cmp"
	"fmt"
	"slices"

	"kith/actors/entity"
	"kith/actors/host"
	"kith/actors/pb"
	"kith/actors/policy"
)

// The sides of a direct conversation change without an event, because the other person must not
// notice it. So the oracle learns from the calls and tells that change them, and decides by itself
// who receives and reads what is sent afterwards.

// A pair is what the oracle knows about the two people of a direct conversation, which may not
// exist yet.
type pair struct {
	people   []string        // empty: there is no conversation yet
	waits    string          // the one who has not accepted the other yet, or ""
	silent   string          // the one who has not taken part yet, or ""
	doors    map[string]shut // the last block or unblock, by user id
	declined map[string]bool
	hidden   map[string]bool // whose dialog was removed
	closed   bool            // a side was closed at some time
	clearing *uint64         // the last event that somebody with a closed side keeps, while the messages are deleted
}

type shut struct {
	seq     uint64
	blocked bool
	side    pb.Side
}

func newPair() pair {
	return pair{doors: map[string]shut{}, declined: map[string]bool{}, hidden: map[string]bool{}}
}

// other returns the other person, or "" if this is no direct conversation.
func (p *pair) other(user string) string {
	if i := slices.Index(p.people, user); i >= 0 {
		return p.people[1-i]
	}
	return ""
}

// sided returns a function that learns from a Step how the sides have changed. It runs before
// those for the events.
func (o *oracle) sided(ref entity.Ref, j *host.Job, turn entity.Env, out *entity.Outcome) func() {
	c := talked(ref, j, out)
	if c == nil {
		return func() {}
	}
	me := c.Caller.User
	switch req := c.Req.(type) {
	case *pb.OpenDirectRequest:
		return func() {
			for _, q := range turn.Answers {
				o.opened(o.talk(ref), me, req.UserId, q.Outcome().Reply.(*pb.CheckDirectAccessResponse))
			}
		}
	case *pb.SetDirectBlockedRequest:
		return func() { o.shut(o.talk(ref), me, req) }
	case *pb.AcceptDirectRequest, *pb.ReactRequest, *pb.PinRequest, *pb.UnpinRequest, *pb.PollVoteRequest, *pb.RevokeRequest, *pb.SetAutoDeleteRequest, *pb.SetProtectedRequest:
		return func() { o.talk(ref).answers(me) }
	case *pb.CloseForMinorRequest:
		if out.Reply.(*pb.CloseForMinorResponse).Closed {
			return func() {
				o.close(o.talk(ref), req.UserId)
				o.talk(ref).pair.hidden[req.UserId] = true
			}
		}
	case *pb.DeclineDirectRequest:
		return func() { o.declined(o.talk(ref), me) }
	case *pb.ClearDirectRequest:
		if p := o.w.core.Policy(ref.Tenant); ref.ID != o.w.directWithAssistant(c.Caller) && (policy.KeyOf("revoke_direct_by_either").Value(p) != true ||
			policy.KeyOf("revoke_window_direct").Value(p) != policy.Unlimited) {
			o.w.fail("%s: %s has cleared it, but may not revoke all its messages", ref, me)
		}
		if out.Reply.(*pb.ClearDirectResponse).Seq != 0 {
			return func() { o.cleared(o.talk(ref)) }
		}
	}
	return func() {}
}

// talked returns the call or tell that a conversation has just run with success, or nil.
func talked(ref entity.Ref, j *host.Job, out *entity.Outcome) *entity.Call {
	c := j.Call()
	if c == nil && j.IsTell() && !out.Duplicate {
		c = &j.Tell().Call
	}
	if c == nil || out.Err != nil || out.Repeat || ref.Kind != pb.Kind_CONVERSATION {
		return nil
	}
	return c
}

// opened applies Directs.Open. said is the other person's answer, which a later block or unblock
// overrules.
func (o *oracle) opened(t *talk, me, other string, said *pb.CheckDirectAccessResponse) {
	side := said.Side
	if door := t.pair.doors[other]; door.seq > said.Seq {
		side = door.side
	}
	if t.pair.doors[me].blocked {
		o.w.fail("%s: %s has opened it with %s, whom they have blocked", t.ref, me, other)
	}
	if t.pair.people == nil {
		t.pair.people = []string{me, other}
		t.pair.silent = other
		t.join(me, 1)
		if side != pb.Side_CLOSED {
			t.join(other, 1)
		}
		if said.Asks {
			t.pair.waits = other
		}
		return
	}
	o.enter(t, me, pb.Side_SIDE_UNSPECIFIED)
	t.answers(me)
	if !t.present(other) && !(said.ByGroup && t.pair.declined[other]) {
		o.enter(t, other, side)
	}
}

// enter opens a side, or asks, if the person has not declined.
func (o *oracle) enter(t *talk, user string, side pb.Side) {
	if side == pb.Side_CLOSED || side == pb.Side_ASKED && t.pair.declined[user] {
		return
	}
	if !t.present(user) {
		t.members[user] = append(t.members[user], interval{from: o.logs[t.ref] + 1})
		t.came[user] = o.logs[t.ref]
		t.hasRead(user, o.logs[t.ref])
	}
	t.pair.hidden[user] = false
	if side == pb.Side_ASKED {
		t.pair.waits = user
	} else {
		t.opens(user)
	}
}

// answers applies what somebody does whom the other person may notice from then on.
func (t *talk) answers(user string) {
	if t.opens(user); t.present(user) && t.pair.silent == user {
		t.pair.silent = ""
	}
}

// opens ends a request to somebody who is there.
func (t *talk) opens(user string) {
	if t.present(user) && t.pair.other(user) != "" {
		t.pair.declined[user] = false
		if t.pair.waits == user {
			t.pair.waits = ""
		}
	}
}

// close closes a side. What was sent until now stays readable.
func (o *oracle) close(t *talk, user string) {
	t.pair.closed = true
	all := t.members[user]
	last := &all[len(all)-1]
	switch last.through = o.logs[t.ref]; {
	case last.from <= last.through:
	case len(all) == 1: // Nothing was ever sent to them.
		delete(t.members, user)
	default:
		last.from, last.through = 2, 1 // Nothing was sent since the side has opened.
	}
}

func (o *oracle) shut(t *talk, user string, req *pb.SetDirectBlockedRequest) {
	if t.pair.doors[user].seq >= req.Seq {
		return
	}
	t.pair.doors[user] = shut{req.Seq, req.Blocked, req.Side}
	switch asked := t.pair.waits == user; {
	case t.pair.people == nil || t.present(user) != req.Blocked:
	case req.Blocked:
		o.close(t, user)
		t.pair.hidden[user] = asked
	case asked || len(t.members[user]) == 0:
		o.enter(t, user, req.Side)
	default:
		o.enter(t, user, pb.Side_SIDE_UNSPECIFIED)
	}
}

func (o *oracle) declined(t *talk, user string) {
	if t.present(user) {
		if t.pair.waits != user {
			o.w.fail("%s: %s has declined a conversation that is no request", t.ref, user)
		}
		t.pair.declined[user] = true
		o.close(t, user)
	} else {
		t.discards(user)
	}
	t.pair.hidden[user] = true
}

// discards leaves somebody only the first event, if they could read that.
func (t *talk) discards(user string) {
	if !t.within(user, 1) {
		delete(t.members, user)
		return
	}
	all := t.members[user]
	for i := range all {
		all[i] = interval{from: 2, through: 1}
	}
	all[0] = interval{from: 1, through: 1}
}

// cleared removes everything so far from those who are there. Others keep what they could read.
func (o *oracle) cleared(t *talk) {
	kept := uint64(0)
	for user, all := range t.members {
		if !t.present(user) {
			kept = o.last(t, user)
			continue
		}
		for i := range all {
			all[i] = interval{from: 2, through: 1}
		}
		all[len(all)-1] = interval{from: o.logs[t.ref] + 1}
		t.came[user] = o.logs[t.ref]
		t.hasRead(user, o.logs[t.ref])
	}
	t.pair.clearing = &kept
}

// signalled returns a function that checks who receives the signals of a direct conversation.
func (o *oracle) signalled(ref entity.Ref, j *host.Job, out *entity.Outcome) func() {
	c := j.Call()
	if c == nil || len(out.Signals) == 0 || ref.Kind != pb.Kind_CONVERSATION {
		return func() {}
	}
	return func() {
		t, me := o.talk(ref), c.Caller.User
		for _, e := range out.Signals {
			if problem := cmp.Or(t.hushed(me, e), t.wrongMove(e)); problem != "" {
				o.w.fail("%s: %s", ref, problem)
			}
			other := t.pair.other(me)
			if other == "" || !slices.Contains(e.Audience.Users, entity.UserNumber(ref.Tenant, other)) {
				continue
			}
			if !t.present(other) || t.pair.waits == me {
				o.w.fail("%s: %s receives %s of %s: their side is open = %v, and %s has not accepted yet = %v",
					ref, other, e.Type.Name, me, t.present(other), me, t.pair.waits == me)
			}
		}
	}
}

// wrongPeer describes what a state shows of the other person although the user may not see it, or
// returns "".
func (t *talk) wrongPeer(user string, s *pb.DialogState) string {
	if other := t.pair.other(user); other != "" && t.pair.waits == other && s.PeerRead+s.PeerDelivered > 0 {
		return fmt.Sprintf("it shows how far %s has read, who has not accepted yet", other)
	}
	if private := t.privacy.discreet; len(private) > 0 && (private[user] || private[t.pair.other(user)]) && s.PeerRead+s.PeerDelivered > 0 {
		return fmt.Sprintf("it shows how far %s has read, and one of them is discreet", t.pair.other(user))
	}
	return ""
}

// sideOf returns the side that a user's dialog must have in the end, and whether there is one.
func (t *talk) sideOf(user string) (side pb.Side, listed bool) {
	_, came := t.came[user] // Also if nothing was sent while they were there, so that they can read nothing.
	switch {
	case !came && len(t.members[user]) == 0 || t.pair.hidden[user]:
		return side, false
	case t.present(user) && t.pair.waits == user && user != "":
		return pb.Side_ASKED, true
	case t.present(user):
		return side, true
	default:
		return pb.Side_CLOSED, t.pair.people != nil
	}
}

// emptyRequest reports whether somebody is asked by a person who has not written to them. No list has that dialog.
func (t *talk) emptyRequest(user string) bool {
	for seq := range t.said {
		if t.may(user, seq) {
			return false
		}
	}
	side, _ := t.sideOf(user)
	return side == pb.Side_ASKED
}

// blocks compares the sides with whom people have blocked, when nothing is pending any more.
func (o *oracle) blocks() string {
	for ref, t := range o.conversations {
		for _, user := range t.pair.people {
			other := t.pair.other(user)
			blocked := o.blocked[entity.User(ref.Tenant, user)][other]
			if blocked && t.present(user) {
				return fmt.Sprintf("%s: %s still receives what %s writes, whom they have blocked", ref, user, other)
			}
			if blocked != t.pair.doors[user].blocked {
				return fmt.Sprintf("%s: it was never told whom %s has blocked", ref, user)
			}
		}
	}
	return ""
}

// lists are the requests that together return all dialogs of a user.
func lists() []*pb.ListDialogsRequest {
	return []*pb.ListDialogsRequest{{}, {Archived: true}, {Hidden: true}, {Requests: true}}
}

// wrongSides describes a dialog in the wrong list, or returns "".
func wrongSides(req *pb.ListDialogsRequest, items []*pb.DialogItem) string {
	for _, item := range items {
		if req.Requests != (item.Side == pb.Side_ASKED) {
			return cmp.Or(item.Peer, "somebody") + " is among the requests, or not, although their side says otherwise"
		}
	}
	return ""
}
