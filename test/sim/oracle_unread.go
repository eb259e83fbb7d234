package sim

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/host"
	"kith.example/actors/pb"
)

// The oracle recomputes unread counts from scratch and compares them with every reply. A message is unread
// if another user sent it after the user joined, and after the last message that the user read.

// unread counts the unread messages of a current member, and those that mention them. blocked has the users whom the
// member blocks now. optional counts their @all mentions that need not be dropped, because the group is or was small.
func (t *conversationModel) unread(user string, blocked map[string]bool) (unread, mentions, optional uint32) {
	for seq, s := range t.messages {
		if seq <= max(t.read[user], t.clears[user].through) || s.content == nil || s.sender == user || s.imported ||
			s.content.GetEncrypted().GetQuiet() || s.content.GetCustom().GetQuiet() || wasAnsweredOrDeclined(s.content) ||
			!t.inReadableRange(user, seq) || t.deleted[user][seq] || t.audienceKind(seq) > pb.Readers_MEMBERS {
			continue
		}
		unread++
		switch all := s.mentionsAsOneOfAll(user); {
		case s.mentionsPersonally(user), all && !blocked[s.by]:
			mentions++
		case all && !(s.inLargeGroup && t.large):
			optional++
		}
	}
	return unread, mentions, optional
}

func (s *messageModel) mentionsAsOneOfAll(user string) bool {
	return s.mayMentionAll && (s.inLargeGroup || slices.Contains(s.mentionable, user)) &&
		slices.ContainsFunc(s.content.GetText().GetEntities(), func(part *pb.TextEntity) bool { return part.Type == "mention_all" })
}

func (s *messageModel) mentionsPersonally(user string) bool {
	for _, part := range s.content.GetText().GetEntities() {
		if part.Type == "mention" && part.Value == user && user != s.by && slices.Contains(s.mentionable, user) {
			return true
		}
	}
	return s.content != nil && s.replyToAuthor == user && user != s.by && slices.Contains(s.mentionable, user)
}

// observeMentions returns a function that records which users a new or edited message can mention,
// excluding users who have blocked its author. It relies on the Step's ask replies, because they may be
// slightly older than the oracle's state.
func (o *oracle) observeMentions(e *entity.Event, env entity.Env) func() {
	var seq uint64
	switch body := e.Body.(type) {
	case *pb.MessageSent:
		if body.Forwarded == nil {
			seq = e.Seq
		}
	case *pb.MessageEdited:
		seq = body.Seq
	}
	if seq == 0 {
		return func() {}
	}
	heeding := slices.Clone(userIDs)
	for _, q := range env.Answers {
		if req, ok := q.Req.(*pb.PersonStatusRequest); ok {
			if said, _ := q.Outcome().Reply.(*pb.PersonStatusResponse); said == nil || said.Blocks {
				heeding = slices.DeleteFunc(heeding, func(user string) bool { return user == req.UserId })
			}
		}
	}
	return func() {
		t := o.conversation(e.Ref)
		s := t.messages[seq]
		s.mentionable = heeding
		s.inLargeGroup = t.large
		s.replyToAuthor = ""
		s.mayMentionAll = t.group && !t.channel && !t.posts.tribe
		if to := t.messages[s.replyTo]; to != nil && to.content != nil && t.group && !t.channel && !t.posts.tribe && !entity.IsAssistant(s.by) {
			s.replyToAuthor = to.by
		}
	}
}

// markRead advances a user's read position. It never moves it back.
func (t *conversationModel) markRead(user string, seq uint64) { t.read[user] = max(t.read[user], seq) }

// recordUserEvent applies an event of a user's own log.
func (o *oracle) recordUserEvent(ref entity.Ref, body proto.Message) {
	dialogs := o.dialogs[ref]
	if dialogs == nil {
		dialogs = map[uint64]int{}
		o.dialogs[ref] = dialogs
	}
	switch b := body.(type) {
	case *pb.DialogJoined:
		dialogs[b.ConversationId] = max(dialogs[b.ConversationId], -dialogs[b.ConversationId]) + 1
	case *pb.DialogLeft:
		dialogs[b.ConversationId] *= -1
	case *pb.KeysChanged: // An address that was deleted and published again may repeat its last upload.
		clear(o.keysOf(ref).claimed)
	case *pb.PersonBlocked:
		if o.blocked[ref] == nil {
			o.blocked[ref] = map[string]bool{}
		}
		o.blocked[ref][b.UserId] = true
	case *pb.FriendChanged:
		if o.friends[ref] == nil {
			o.friends[ref] = map[string]bool{}
		}
		o.friends[ref][b.UserId] = b.State == pb.FriendChanged_FRIEND
	case *pb.PersonUnblocked:
		delete(o.blocked[ref], b.UserId)
	}
}

// expire deletes messages.
func (t *conversationModel) expire(from, through uint64) {
	for seq := range t.messages {
		if seq >= from && seq <= through {
			delete(t.messages, seq)
			t.expired[seq] = true
		}
	}
}

// allExpired reports whether every event in (after, through] that the user may read has expired. Other
// events are ignored, because clearing a direct conversation keeps events that only the other user can
// read.
func (t *conversationModel) allExpired(user string, after, through uint64) bool {
	for seq := after + 1; seq <= through; seq++ {
		if !t.expired[seq] && t.mayRead(user, seq) {
			return false
		}
	}
	return true
}

// newest returns the last message that a user may read, or 0 if there is none. It is a revoked one only if all are.
func (t *conversationModel) newest(user string) uint64 {
	if t.hasPosts() && !t.isMember(user) {
		return 0 // A former follower must fetch each post like any non-member.
	}
	var last, lastRevoked uint64
	for seq, s := range t.messages {
		switch {
		case !t.mayRead(user, seq) || t.needsStub(seq) || s.content.GetCustom().GetQuiet():
		case s.content == nil:
			lastRevoked = max(lastRevoked, seq)
		default:
			last = max(last, seq)
		}
	}
	return cmp.Or(last, lastRevoked)
}

// checkDialogState validates a dialog state that was returned to a user. It returns a failure message or
// "".
func (o *oracle) checkDialogState(t *conversationModel, user string, s *pb.DialogState) string {
	var unread, mentions, optional uint32
	if t.isMember(user) {
		unread, mentions, optional = t.unread(user, o.blocked[entity.User(t.ref.Tenant, user)])
	}
	switch {
	case len(t.members[user]) == 0:
		return "it has the state of a conversation that the user has never joined"
	case (t.channel || t.posts.tribe) && s.Mentions > s.Unread:
		return fmt.Sprintf("it has more mentions (%d) than unread messages (%d)", s.Mentions, s.Unread)
	case s.Unread != unread || !t.channel && !t.posts.tribe && (s.Mentions < mentions || s.Mentions > mentions+optional):
		return fmt.Sprintf("it has %d unread messages and %d mentions, want %d and %d", s.Unread, s.Mentions, unread, mentions)
	case s.Last.GetSeq() != t.newest(user):
		return fmt.Sprintf("the last message is %d, want %d", s.Last.GetSeq(), t.newest(user))
	case t.checkPeer(user, s) != "":
		return t.checkPeer(user, s)
	case s.Last != nil:
		return o.checkReturnedEvent(t, user, s.Last)
	}
	return ""
}

// checkDialogList validates a list of dialogs. It returns a failure message or "".
func (o *oracle) checkDialogList(c *entity.Call, list *pb.ListDialogsResponse) string {
	req := c.Req.(*pb.ListDialogsRequest)
	unread := uint64(0)
	for i, item := range list.Dialogs {
		if item.State != nil {
			t := o.conversation(entity.Conversation(c.Caller.Tenant, item.ConversationId))
			if problem := o.checkDialogState(t, c.Caller.User, item.State); problem != "" {
				return fmt.Sprintf("%d: %s", item.ConversationId, problem)
			}
			unread += uint64(item.State.Unread)
		}
		if !req.Requests && item.Settings.GetHidden() != req.Hidden {
			return "it contains both hidden and other dialogs"
		}
		if !req.Requests && !req.Hidden && item.Settings.GetArchived() != req.Archived {
			return "it contains both archived and other dialogs"
		}
		if i > 0 && !req.PinnedFirst && item.At > list.Dialogs[i-1].At {
			return "an older dialog comes before a newer one"
		}
	}
	if problem := checkSides(req, list.Dialogs); problem != "" {
		return problem
	}
	if !req.Requests && !req.Archived && !req.Hidden && list.Totals.GetRequests() > 0 {
		return "" // The totals include message requests, which are in another list.
	}
	whole := req.Cursor == "" && list.Cursor == ""
	if got := list.Totals.GetUnread() + list.Totals.GetUnreadMuted(); whole && req.Totals && got != unread {
		return fmt.Sprintf("the total of unread messages is %d, want %d", got, unread)
	}
	return ""
}

// checkReaders validates the list of a message's readers. It returns a failure message or "".
func (o *oracle) checkReaders(c *entity.Call, resp *pb.ReadersResponse) string {
	t := o.conversation(c.To)
	seq := c.Req.(*pb.ReadersRequest).Seq
	if t.messages[seq].by != c.Caller.User {
		return "it names the readers of another user's message"
	}
	listed := map[string]bool{c.Caller.User: true}
	for _, user := range resp.Read {
		// A user who has closed their side of a direct conversation is still listed.
		if listed[user] || !t.isMember(user) && t.direct.people == nil || t.read[user] < seq || t.direct.waits == user || t.privacy.discreet[user] {
			return user + " is listed, but has not read the message, or is discreet"
		}
		listed[user] = true
	}
	for _, user := range userIDs {
		if t.direct.people == nil && o.blocked[entity.User(c.Caller.Tenant, user)][c.Caller.User] {
			continue // A group does not name a reader who has blocked the author.
		}
		if t.isMember(user) && !listed[user] && t.direct.waits != user && t.read[user] >= seq &&
			t.joinedAt[user] < seq && !o.resharing[tenantUser{c.Caller.Tenant, user}] && !t.privacy.discreet[user] {
			return user + " has read the message, but is not listed"
		}
	}
	return ""
}

// A tenantUser identifies a user across tenants.
type tenantUser struct {
	tenant entity.Tenant
	user   string
}

// observeSenders returns a function that records who sent a Step's messages, which the events of a channel do not say,
// and what the sender had seen.
func (o *oracle) observeSenders(j *host.Job, out *entity.Outcome) func() {
	var call entity.Call
	if j.Call() != nil {
		call = *j.Call()
	} else if j.IsTell() {
		call = j.Tell().Call
	}
	lastSeen := claimsRead(call.Req)
	var records []func()
	for _, e := range out.Events {
		if sent, ok := e.Body.(*pb.MessageSent); ok {
			imported := sent.Imported != nil
			records = append(records, func() { o.conversation(e.Ref).recordSender(cmp.Or(e.By, call.Caller.User), e.Seq, lastSeen, imported) })
		}
	}
	return func() {
		for _, record := range records {
			record()
		}
	}
}

// recordSender advances the sender's read position to lastSeen, and on to the message at seq if no other message
// lies between.
func (t *conversationModel) recordSender(user string, seq, lastSeen uint64, imported bool) {
	t.messages[seq].sender = user
	t.messages[seq].imported = imported
	t.markRead(user, min(lastSeen, seq))
	for earlier := range t.messages {
		if earlier > t.read[user] && earlier < seq {
			return
		}
	}
	t.markRead(user, seq)
}

// observeMemberNumbers returns a function that records the member numbers in a Step's rows.
func (o *oracle) observeMemberNumbers(ref entity.Ref, writes []entity.Write) func() {
	numbers := map[string]uint32{}
	for _, w := range writes {
		member := &pb.Member{}
		switch {
		case w.End != nil || w.Val == nil || len(w.Key) <= tableAt || w.Key[kindAt] != byte(pb.Kind_CONVERSATION):
		case isMember(w.Key) && proto.Unmarshal(w.Val, member) == nil:
			numbers[member.UserId] = member.Number
		}
	}
	return func() {
		if len(numbers) > 0 {
			maps.Copy(o.conversation(ref).numbers, numbers)
		}
	}
}
