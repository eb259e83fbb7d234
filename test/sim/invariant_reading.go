package sim

import (
	"math"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/host"
	"kith.example/actors/pb"
)

// Two invariants hold for every feature, present and future:
//
//   - A user's read position passes another person's message only in that user's own call, and only as far as the
//     call says that they have read.
//   - Marking everything as read succeeds, and leaves no badge.

// readPositions holds the read position of each user who has an unread count in a conversation.
type readPositions map[string]uint64

// readPositions returns the positions that clients would get from the current rows. It returns nil if out cannot
// change them.
func (c *checker) readPositions(ref entity.Ref, out *entity.Outcome) readPositions {
	if c.oracleOff || ref.Kind != pb.Kind_CONVERSATION || len(out.Writes) == 0 {
		return nil
	}
	positions := readPositions{}
	for _, user := range userIDs {
		who := entity.UserCaller(ref.Tenant, user, "")
		chat, _ := c.queryCurrent(who, ref, "Receipts.State", &pb.StateRequest{ConversationId: ref.ID}).(*pb.StateResponse)
		if info := chat.GetInfo(); info != nil && info.Type != pb.Conversation_THREAD {
			positions[user] = chat.State.Read
			continue
		}
		thread, _ := c.queryCurrent(who, ref, "Threads.State", &pb.ThreadStateRequest{}).(*pb.ThreadResponse)
		if thread.GetThread().GetFollowing() != pb.ThreadItem_FOLLOWING_UNSPECIFIED {
			positions[user] = thread.Thread.Read
		}
	}
	return positions
}

// queryCurrent returns the reply to a query on the rows that include every Step so far, or nil if it fails.
func (c *checker) queryCurrent(who entity.Caller, to entity.Ref, method string, req proto.Message) proto.Message {
	call := &entity.Call{Method: c.w.reg.ByName(method), To: to, Caller: who, Req: req}
	return c.w.reg.Query(c.current, call, c.queryEnv(to)).Reply
}

// observeReading returns a function that checks the read positions that a Step has moved. It must run after the
// oracle has applied the Step's events.
func (c *checker) observeReading(ref entity.Ref, j *host.Job, out *entity.Outcome, before readPositions) func() {
	after := c.readPositions(ref, out)
	step := jobName(j)
	reader := ""
	claimed := uint64(0)
	if call := j.Call(); call != nil {
		reader = call.Caller.User
		claimed = claimsRead(call.Req)
	}
	return func() {
		for _, user := range userIDs {
			from, counted := before[user]
			if user == reader {
				from = max(from, claimed)
			}
			if !counted || after[user] <= from {
				continue
			}
			t := c.oracle.conversation(ref)
			for seq := from + 1; seq <= after[user]; seq++ {
				lost := t.direct.people != nil && !t.mayRead(user, seq) // Only the peer still has it.
				if m := t.messages[seq]; m != nil && m.sender != user && !m.imported && !lost {
					c.w.fail("%s on %s marked message %d of %q as read for %s, who has not seen it", step, ref, seq, m.sender, user)
					return
				}
			}
		}
	}
}

// claimsRead returns the seq up to which a request says that its caller has read.
func claimsRead(req proto.Message) uint64 {
	switch req := req.(type) {
	case *pb.MarkReadRequest:
		return req.Seq
	case *pb.MarkThreadReadRequest:
		return req.Through
	case interface{ GetLastSeenSeq() uint64 }:
		return req.GetLastSeenSeq()
	default:
		return 0
	}
}

// A badge is something unread that a client shows, with the call that the user makes to clear it.
type badge struct {
	method string
	req    proto.Message
}

// leaveBadges fills a group and runs a thread scenario in it, because the notices of earlier ones have usually expired.
func (d *driver) leaveBadges() {
	d.planned = nil
	d.w.settle()
	owner, id, ok := d.chooseOwned()
	if !ok {
		return
	}
	d.plan(owner, "Groups.Change", &pb.ChangeGroupRequest{ConversationId: id, JoinRule: pb.JoinRule_OPEN})
	d.pause()
	for _, user := range userIDs {
		d.plan(user, "Groups.Join", &pb.JoinRequest{ConversationId: id})
	}
	d.pause()
	d.plan(owner, "Messages.Send", &pb.SendRequest{ConversationId: id, Content: pb.TextContent("root")})
	d.runPlanned()
	if !d.conv.hasPosts() {
		d.planThreadIn(d.conv)
		d.runPlanned()
	}
}

func (d *driver) runPlanned() {
	for _, call := range d.planned {
		if call == nil {
			d.w.settle()
		} else {
			d.w.check.submit(call)
		}
	}
	d.planned = nil
	d.w.settle()
}

// clearBadges marks everything as read for every user, and checks that no badge is left.
func (d *driver) clearBadges() {
	w := d.w
	for _, name := range []string{"east", "west"} {
		tenant, _ := w.core.Tenant(name)
		for _, user := range userIDs {
			who := entity.UserCaller(tenant, user, devices[0])
			for _, b := range d.badges(who) {
				d.clearBadge(who, b)
			}
			w.settle()
			for _, b := range d.badges(who) {
				w.fail("%s has marked everything as read, but still has a badge for %s %v", user, b.method, b.req)
			}
		}
	}
}

func (d *driver) clearBadge(who entity.Caller, b badge) {
	w := d.w
	call, refused := w.reg.NewCall(w.reg.ByName(b.method), who, b.req)
	switch {
	case refused != nil:
	case w.cluster != nil: // Its clients keep their results, so only the remaining badge shows a failure.
		w.check.submit(call)
	default:
		w.check.submitThen(call, func(res entity.Result) { refused = res.Err })
	}
	w.settle()
	if refused != nil {
		w.fail("%s cannot clear a badge: %s %v failed with %s", who.User, b.method, b.req, refused.Reason)
	}
}

// badges returns all of a user's badges.
func (d *driver) badges(who entity.Caller) (all []badge) {
	c := d.w.check
	for _, req := range dialogListRequests() {
		list, _ := c.queryCurrent(who, who.Ref(), "Dialogs.List", req).(*pb.ListDialogsResponse)
		for _, item := range list.GetDialogs() {
			all = append(all, d.chatBadges(who, item)...)
		}
	}
	notices, _ := c.queryCurrent(who, who.Ref(), "Notices.List", &pb.ActivityRequest{}).(*pb.ActivityResponse)
	for _, n := range notices.GetNotices() {
		switch {
		case n.Unread && n.InChat:
			all = append(all, threadBadge(n.ConversationId, n.Seq))
		case n.Unread:
			all = append(all, badge{"Notices.MarkSeen", &pb.MarkActivitySeenRequest{ConversationId: n.ConversationId, Seq: n.Seq}})
		}
	}
	people, _ := c.queryCurrent(who, who.Ref(), "Notices.ListPeople", &pb.ListPersonNoticesRequest{}).(*pb.ListPersonNoticesResponse)
	for _, n := range people.GetNotices() {
		if n.Unread {
			all = append(all, badge{"Notices.MarkPeopleSeen", &pb.MarkPersonNoticesSeenRequest{Through: n.Seq}})
		}
	}
	return all
}

// chatBadges returns the badges of a chat and its threads.
func (d *driver) chatBadges(who entity.Caller, item *pb.DialogItem) (all []badge) {
	id := item.ConversationId
	if item.State.GetUnread()+item.State.GetMentions() > 0 {
		all = append(all, badge{"Receipts.MarkRead", &pb.MarkReadRequest{ConversationId: id, Seq: item.State.Head}})
	}
	if item.Side == pb.Side_ASKED {
		all = append(all, badge{"Directs.Decline", &pb.DeclineDirectRequest{ConversationId: id}})
	}
	chat := entity.Conversation(who.Tenant, id)
	list, _ := d.w.check.queryCurrent(who, chat, "Threads.List", &pb.ListThreadsRequest{ConversationId: id}).(*pb.ListThreadsResponse)
	for _, thread := range list.GetThreads() {
		if thread.Unread > 0 {
			all = append(all, threadBadge(id, thread.Seq))
		}
	}
	return all
}

func threadBadge(chat, root uint64) badge {
	return badge{"Threads.MarkRead", &pb.MarkThreadReadRequest{ConversationId: chat, Seq: root, Through: math.MaxUint64}}
}
