package webhooks

import (
	"cmp"
	"iter"
	"slices"
	"time"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/actors/user"
)

// A conversation with new messages has one timer, which compares each member's read marker with the log. So sending a
// message reads one row, and writes only if it sets the timer. A member's row is written once per event.
//
// The event is in the user's own log, because the conversation's log would reveal read positions and mutes.
//
// In a group's thread, the followers take the place of the members, and their settings for the group apply.

var unreadDelay = policy.NewDuration("unread_webhook_delay", 0, policy.Setting[time.Duration]{Min: 0, Max: 7 * 24 * time.Hour,
	Profiles: map[string]time.Duration{"embedded": 15 * time.Minute},
	About:    "is how long a message stays unread before the webhook receives `messages.unread`. Zero turns the event off."})

var reported = entity.TableBy[pb.UnreadReportedKey]()

const (
	// scansPerDelay limits how often a busy conversation scans its members. It makes an event up to a quarter of the
	// delay late.
	scansPerDelay = 4
	// unreadPage limits the members whose messages one Step searches, so that it stays within step_reads.
	unreadPage = 8
	// maxUnreadScan limits the messages that are searched from each end of a member's unread messages, to skip
	// deleted ones and those of blocked users.
	maxUnreadScan = 32
)

// isWatched reports whether the conversation's unread messages are reported. A channel's subscribers are anonymous.
func isWatched(v entity.Viewer) bool {
	if unreadDelay.Of(v) == 0 {
		return false
	}
	info := conversation.Of(v)
	t := cmp.Or(info.GetParentType(), info.GetType())
	return !info.GetLarge() && (t == pb.Conversation_DIRECT || t == pb.Conversation_GROUP)
}

func watchForUnread(tx *entity.Tx, sent *pb.MessageSent) error {
	if isWatched(tx) && !conversation.IsQuiet(sent) {
		scanBy(tx, tx.Now().Add(unreadDelay.Of(tx)))
	}
	return nil
}

// scanBy makes the members be scanned at the given time or earlier.
func scanBy(tx *entity.Tx, at time.Time) {
	if due, ok := tx.TimerTime(nil, &pb.FindUnreadRequest{}); !ok || at.Before(due) {
		tx.TellAtAnonymous(nil, at, &pb.FindUnreadRequest{})
	}
}

func findUnread(tx *entity.Tx, req *pb.FindUnreadRequest) (*pb.FindUnreadResponse, error) {
	if !isWatched(tx) {
		return &pb.FindUnreadResponse{}, nil
	}
	var members []*pb.Member
	var asks []*pb.UnreadFilterRequest
	info := conversation.Of(tx)
	chat := listedChat(tx.Self().ID, info.Type, info.ParentId)
	for key, m := range candidatesAfter(tx, req.After) {
		if isRecipient(tx, m) && hasUnreported(&tx.View, m) {
			members = append(members, m)
			asks = append(asks, &pb.UnreadFilterRequest{User: key.User, ConversationId: chat, Type: info.Type})
		}
		if len(members) == unreadPage || tx.HalfSpent() {
			tx.Continue(&pb.FindUnreadRequest{After: key.User})
			break
		}
	}
	if conversation.IsThread(tx) { // Each read scope needs one of these answers, so they share a round.
		entity.Each(tx, members, func(m *pb.Member) *pb.PostAccessResponse { return conversation.ParentPostAccess(tx, m.UserId) })
	}
	for i, filter := range entity.AskAll[*pb.UnreadFilterResponse](tx, asks) {
		switch {
		case filter.Err != nil && filter.Err.Code == entity.Overloaded:
			return nil, filter.Err
		case filter.Reply.GetWanted():
			reportIfDue(tx, members[i], filter.Reply.Blocked)
		}
	}
	return &pb.FindUnreadResponse{}, nil
}

// listedChat returns the entry of the chat list whose settings apply to a conversation.
func listedChat(id uint64, t pb.Conversation_Type, parentID uint64) uint64 {
	if t == pb.Conversation_THREAD {
		return parentID
	}
	return id
}

// candidatesAfter yields a chat's current members, or a thread's participants, after the given user number.
func candidatesAfter(tx *entity.Tx, after uint64) iter.Seq2[pb.MemberKey, *pb.Member] {
	if conversation.IsThread(tx) {
		return conversation.Members.ScanAfter(tx, nil, pb.MemberKey{User: after})
	}
	return func(yield func(pb.MemberKey, *pb.Member) bool) {
		for key := range conversation.CurrentMembers.ScanAfter(tx, nil, pb.CurrentMemberKey{User: after}) {
			if m, _ := conversation.Members.Get(tx, pb.MemberKey(key)); !yield(pb.MemberKey(key), m) {
				return
			}
		}
	}
}

// isRecipient reports whether m is a person who is a member of the chat, or who is notified of the thread's replies.
func isRecipient(v entity.Viewer, m *pb.Member) bool {
	if conversation.IsThread(v) {
		isNotified, ok := entity.Defined[func(entity.Viewer, *pb.Member) bool](v, "thread followers")
		return ok && m != nil && isNotified(v, m)
	}
	return m.GetRole() != pb.Role_ROLE_UNSPECIFIED && !entity.IsAutomated(m.UserId)
}

// hasUnreported reports whether m has unread messages, and none of them has been reported.
func hasUnreported(v *entity.View, m *pb.Member) bool {
	read := conversation.ReadPosition(v, m)
	unread, _ := conversation.Unread(v, m, read)
	row, _ := reported.Get(v, pb.UnreadReportedKey{Member: m.Number})
	if unread == 0 || row.GetOrdinal() <= read.Ordinal {
		return unread > 0
	}
	newer, _ := conversation.Unread(v, m, conversation.Position{Ordinal: row.Ordinal})
	return newer == unread && unread < conversation.MaxUnread // The reported messages were deleted.
}

// reportIfDue reports m's unread messages, or schedules another scan if all are too recent.
func reportIfDue(tx *entity.Tx, m *pb.Member, blocked []uint64) {
	first, last := unreadRange(&tx.View, m, blocked)
	if last == nil {
		return
	}
	delay := unreadDelay.Of(tx)
	if wait := tx.EventTime(first).Add(delay).Sub(tx.Now()); wait > 0 {
		scanBy(tx, tx.Now().Add(max(wait, delay/scansPerDelay, time.Millisecond)))
		return
	}
	reported.Put(tx, pb.UnreadReportedKey{Member: m.Number}, &pb.UnreadReported{Ordinal: last.Ordinal()})
	tx.Tell(entity.User(tx.Self().Tenant, m.UserId), &pb.ReportUnreadRequest{ConversationId: tx.Self().ID})
}

// unreadRange returns the first and last of m's unread messages that are not from blocked users, or nil if it finds none.
func unreadRange(v *entity.View, m *pb.Member, blocked []uint64) (first, last *entity.Event) {
	read := conversation.ReadPosition(v, m).Seq
	scope := v.ReadScope(v.Person(m.UserId))
	left := 0
	visit := func(e *entity.Event) bool {
		left--
		sent, _ := e.Body.(*pb.MessageSent)
		switch {
		case e.Seq <= read:
			return false
		case sent.GetContent() == nil, conversation.IsQuiet(sent), e.By == m.UserId, !scope.Allows(e.Seq):
		case e.By == "" && conversation.IsOwnUnsigned(v, m, e.Ordinal()):
		case e.By != "" && slices.Contains(blocked, v.Person(e.By).Number):
		default:
			if first == nil || e.Seq < first.Seq {
				first = e
			}
			if last == nil || e.Seq > last.Seq {
				last = e
			}
			return false
		}
		return left > 0
	}
	left = maxUnreadScan
	v.MessagesAfter(read, visit)
	left = maxUnreadScan
	v.MessagesBefore(v.Head().Seq+1, visit)
	return first, last
}

func unreadFilter(v *entity.View, req *pb.UnreadFilterRequest) (*pb.UnreadFilterResponse, error) {
	if !isWanted(v, req.ConversationId, req.Type) {
		return &pb.UnreadFilterResponse{}, nil
	}
	return &pb.UnreadFilterResponse{Wanted: true, Blocked: blockedUsers(v)}, nil
}

// isWanted applies the user's mutes, but not the other push settings, because the backend sends no push.
func isWanted(v *entity.View, chat uint64, t pb.Conversation_Type) bool {
	dialog, ok := user.Dialogs.Get(v, pb.DialogKey{Conversation: chat})
	if !ok || dialog.Left || dialog.Settings.GetHidden() || dialog.Settings.GetMutedUntil() > v.Now().UnixMilli() {
		return false
	}
	settings, _ := user.PushSettings.Get(v)
	return !slices.Contains(settings.GetMutedTypes(), t)
}

func blockedUsers(v *entity.View) (numbers []uint64) {
	for key := range user.Blocked.Scan(v, nil) {
		numbers = append(numbers, key.User)
	}
	return numbers
}

func reportUnread(tx *entity.Tx, req *pb.ReportUnreadRequest) (*pb.ReportUnreadResponse, error) {
	thread := pb.DataLocationKey{Entity: pb.Entity{Tenant: uint32(tx.Self().Tenant), Kind: pb.Kind_CONVERSATION, Number: req.ConversationId}}
	if user.Dialogs.Has(tx, pb.DialogKey{Conversation: req.ConversationId}) || user.DataLocations.Has(tx, thread) {
		tx.EmitAnonymous(&pb.MessagesUnread{ConversationId: req.ConversationId})
	}
	return &pb.ReportUnreadResponse{}, nil
}

// withCurrentUnread returns the MessagesUnread event e for delivery, or no event if it no longer applies.
func withCurrentUnread(v *entity.View, e *entity.Event, userID string) *pb.ShowWebhookResponse {
	id := e.Body.(*pb.MessagesUnread).ConversationId
	now := entity.AskOptional[*pb.ShowUnreadResponse](v, &pb.ShowUnreadRequest{ConversationId: id, UserId: userID, Blocked: blockedUsers(v)})
	if now.GetUnread() == nil || !isWanted(v, listedChat(id, now.Setting.Type, now.Setting.ParentId), now.Setting.Type) {
		return &pb.ShowWebhookResponse{}
	}
	current := &entity.Event{Ref: e.Ref, Seq: e.Seq, At: e.At, Type: e.Type, Body: now.Unread}
	return &pb.ShowWebhookResponse{Type: eventTypeName(e.Type.Name), Event: current.Wire(), UserId: userID, ConversationId: id, Setting: now.Setting}
}

func showUnread(v *entity.View, req *pb.ShowUnreadRequest) (*pb.ShowUnreadResponse, error) {
	m, _ := conversation.Member(v, req.UserId)
	if !isRecipient(v, m) {
		return &pb.ShowUnreadResponse{}, nil
	}
	read := conversation.ReadPosition(v, m)
	row, _ := reported.Get(v, pb.UnreadReportedKey{Member: m.Number})
	first, last := unreadRange(v, m, req.Blocked)
	if last == nil || first.Ordinal() > row.GetOrdinal() { // Newer messages get their own event.
		return &pb.ShowUnreadResponse{}, nil
	}
	body := &pb.MessagesUnread{ConversationId: v.Self().ID}
	body.Unread, _ = conversation.Unread(v, m, read)
	// A thread does not know whether its chat is discreet, so it omits the text, as its push notifications do.
	if !conversation.IsThread(v) && !conversation.HasPendingRequest(v, m) && !conversation.Discreet(v, m) {
		body.Last = v.Visible(last, v.ReadScope(v.Person(m.UserId))).Wire()
	}
	return &pb.ShowUnreadResponse{Unread: body, Setting: deliveredSettingOf(v, 0)}, nil
}
