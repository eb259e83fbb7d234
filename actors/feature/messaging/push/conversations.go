package push

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

var recalled = entity.OneRow[pb.PushRetracted]()

const (
	// receiversPage is the number of members checked for a token per page. Together with maxMentioned, it
	// must fit in the minimum query_asks.
	receiversPage = 100
	// maxMentioned limits how many mentioned members of a large conversation get a notification or
	// retraction per batch. A batch covers a few seconds.
	maxMentioned = 100
	// maxScanned limits the recent messages scanned for a notification, and separately the recent
	// mentions.
	maxScanned = 500
	// maxCandidates limits the messages that Peek returns. A recipient needs more than one only to skip
	// blocked authors.
	maxCandidates = 16
	// maxTextChars limits the text of a notification. It is more than a lock screen shows, and keeps the
	// payload under the providers' 4 KB limit.
	maxTextChars = 200
	// retractionTTL is how long the push service has to retract a deleted message's mention notifications.
	retractionTTL = time.Hour
)

// receivers filters out members who have no token or have read everything, which saves an Enqueue command
// for each. The remaining checks run on the recipients' entities.
func receivers(v *entity.View, req *pb.PushReceiversRequest) (*pb.PushReceiversResponse, error) {
	users, cursor := recipientPage(v, req)
	asks := make([]*pb.PushReachableRequest, len(users))
	for i, number := range users {
		asks[i] = &pb.PushReachableRequest{User: number}
	}
	resp := &pb.PushReceiversResponse{Cursor: cursor}
	for _, a := range entity.AskAll[*pb.PushReachableResponse](v, asks) {
		id := a.Reply.GetUserId()
		if id == "" {
			continue
		}
		if m, here := conversation.Member(v, id); here && (req.News.GetDeleted() || conversation.ReadPosition(v, m).Seq < req.News.GetThrough()) {
			resp.UserIds = append(resp.UserIds, id)
		}
	}
	return resp, nil
}

// recipientPage returns a page of members' user numbers. In a large conversation, it includes only members
// who were mentioned or turned on SetNotifyAll.
func recipientPage(v *entity.View, req *pb.PushReceiversRequest) (users []uint64, cursor uint64) {
	add := func(number uint64) (more bool) {
		users = append(users, number)
		if len(users) == receiversPage {
			cursor = number
		}
		return cursor == 0
	}
	if !conversation.Of(v).GetLarge() || mentionsAll(v, req.News.GetAfter(), req.News.GetThrough()) {
		for key := range conversation.CurrentMembers.ScanAfter(v, nil, pb.CurrentMemberKey{User: req.Cursor}) {
			if !add(key.User) {
				break
			}
		}
		return users, cursor
	}
	for key := range notifyAll.ScanAfter(v, nil, pb.PushNotifyAllKey{User: req.Cursor}) {
		if !add(key.User) {
			break
		}
	}
	if req.Cursor == 0 {
		users = append(users, mentionedUsers(v, req.News)...)
	}
	return slices.Compact(slices.Sorted(slices.Values(users))), cursor
}

func mentionedUsers(v *entity.View, news *pb.PushLogRange) (users []uint64) {
	members := mentionedIn(v, news.GetAfter(), news.GetThrough())
	if row, _ := recalled.Get(v); news.GetDeleted() {
		members = withLatest(row.GetMembers(), members)
	}
	for _, member := range members {
		if row, ok := conversation.Numbers.Get(v, pb.MemberNumberKey{Member: member}); ok && row.UserNumber != 0 {
			users = append(users, row.UserNumber)
		}
	}
	return users
}

// mentionedIn returns the members to notify of mentions in the range (after, through] of a large
// conversation.
func mentionedIn(v entity.Viewer, after, through uint64) (members []uint32) {
	eachMention(v, after, through, func(_ uint64, notified []uint32, _ *pb.Mentions) { members = withLatest(notified, members) })
	return members
}

// mentionsAll reports whether a message in (after, through] mentions all members.
func mentionsAll(v entity.Viewer, after, through uint64) (found bool) {
	eachMention(v, after, through, func(_ uint64, _ []uint32, row *pb.Mentions) { found = found || row.All })
	return found
}

// eachMention yields the messages with mentions in (after, through], newest first. notified is the prefix
// of row.Members that is notified even in a large conversation.
func eachMention(v entity.Viewer, after, through uint64, yield func(seq uint64, notified []uint32, row *pb.Mentions)) {
	left := maxScanned
	for key, row := range conversation.Mentions.ScanBefore(v, pb.MentionsKey{Seq: through + 1}) {
		left--
		if left < 0 || key.Seq <= after {
			return
		}
		yield(key.Seq, row.Members[:min(len(row.Members), conversation.MaxMentionNotices.Of(v))], row)
	}
}

// withLatest merges two member lists without duplicates, and keeps the last maxMentioned entries.
func withLatest(earlier, later []uint32) []uint32 {
	all := slices.DeleteFunc(slices.Clone(earlier), func(m uint32) bool { return slices.Contains(later, m) })
	all = append(all, later...)
	return all[max(0, len(all)-maxMentioned):]
}

// beforeEdit saves a message's mentions for retraction, because the edit may remove them.
func beforeEdit(tx *entity.Tx, req *pb.EditRequest) error {
	return recordRetraction(tx, max(1, req.Seq), req.Seq)
}

func onMessageRevoked(tx *entity.Tx, gone *pb.MessageRevoked) error {
	return recordRetraction(tx, gone.Seq, gone.Seq)
}

func onMessagesExpired(tx *entity.Tx, gone *pb.MessagesExpired) error {
	return recordRetraction(tx, max(1, gone.From), gone.Through)
}

// recordRetraction saves the members mentioned in [from, through] of a large conversation before the
// mention rows are deleted, so that their notifications can be retracted.
func recordRetraction(tx *entity.Tx, from, through uint64) error {
	if !conversation.Of(tx).GetLarge() {
		return nil
	}
	var members []uint32
	all := false
	eachMention(tx, from-1, through, func(_ uint64, notified []uint32, row *pb.Mentions) {
		members = withLatest(notified, members)
		all = all || row.All
	})
	if all {
		scheduleReview(tx, 0)
	}
	if len(members) > 0 {
		old, _ := recalled.Get(tx)
		recalled.Put(tx, &pb.PushRetracted{Members: withLatest(old.GetMembers(), members), EndsAt: tx.Now().Add(retractionTTL).UnixMilli()})
	}
	return nil
}

// onBecameLarge retracts existing notifications. A large conversation pushes deletions only to mentioned
// members, so other notifications could outlive their messages.
func onBecameLarge(tx *entity.Tx, _ *pb.BecameLarge) error {
	if tx.Head().Message != 0 {
		tx.Continue(&pb.ReviewPushesRequest{})
	}
	return nil
}

// scheduleReview rechecks the notifications of the members after a user number. It replaces a review in
// progress, so that repeated edits do not multiply the work.
func scheduleReview(tx *entity.Tx, after uint64) {
	tx.TellAtAnonymous(nil, tx.Soon(), &pb.ReviewPushesRequest{After: after})
}

func reviewPage(tx *entity.Tx, req *pb.ReviewPushesRequest) (*pb.ReviewPushesResponse, error) {
	var asks []*pb.PushReachableRequest
	for key := range conversation.CurrentMembers.ScanAfter(tx, nil, pb.CurrentMemberKey{User: req.After}) {
		asks = append(asks, &pb.PushReachableRequest{User: key.User})
		if len(asks) == receiversPage {
			scheduleReview(tx, key.User)
			break
		}
	}
	for _, a := range entity.AskAll[*pb.PushReachableResponse](tx, asks) {
		if id := a.Reply.GetUserId(); id != "" {
			tx.Tell(entity.User(tx.Self().Tenant, id), &pb.ReviewPushRequest{ConversationId: tx.Self().ID})
		}
	}
	return &pb.ReviewPushesResponse{}, nil
}

func reachable(v *entity.View, _ *pb.PushReachableRequest) (*pb.PushReachableResponse, error) {
	if !tokens.Any(v, nil) {
		return &pb.PushReachableResponse{}, nil
	}
	account, _ := user.Accounts.Get(v)
	return &pb.PushReachableResponse{UserId: account.GetUserId()}, nil
}

// peek reads through the caller's ReadScope, so it applies the same visibility rules as History.
func peek(v *entity.View, req *pb.PushPeekRequest) (*pb.PushPeekResponse, error) {
	if conversation.IsThread(v) {
		return peekAtThread(v, req)
	}
	me, err := conversation.RequireMember(v)
	if err != nil {
		return nil, err
	}
	info := conversation.Of(v)
	scope := v.ReadScope(v.Caller())
	resp := &pb.PushPeekResponse{
		Type: info.Type, Name: info.Name, PageOf: info.PageOf, Discreet: conversation.Discreet(v, me), Read: conversation.ReadPosition(v, me).Seq,
	}
	v.PrefetchVisible(scope, v.EventsAt(req.Shown...), len(req.Shown))
	for _, seq := range req.Shown {
		if _, sent, err := conversation.MessageWithin(v, seq, scope); err != nil || sent.Revoked {
			resp.Gone = append(resp.Gone, seq)
		} else if sent.EditedAt != 0 { // A new link preview does not make a notification outdated.
			resp.Edited = append(resp.Edited, &pb.PushPeekResponse_Message{Seq: seq, Edited: sent.Edited})
		}
		if !getsRetraction(v, me, seq) {
			resp.Unheard = append(resp.Unheard, seq)
		}
	}
	if after := max(req.After, resp.Read); conversation.HasPendingRequest(v, me) {
		resp.Messages = requestCandidates(v, me, scope, after, req.Through)
	} else if after < req.Through {
		resp.Messages = candidates(v, me, scope, after, req.Through)
	}
	if info.Type == pb.Conversation_CHANNEL && slices.ContainsFunc(resp.Messages, func(m *pb.PushPeekResponse_Message) bool { return m.By == "" }) {
		resp.Owner = conversation.Owner(v)
	}
	return resp, nil
}

// peekAtThread supports reminders, the only notifications that refer to a thread directly.
func peekAtThread(v *entity.View, req *pb.PushPeekRequest) (*pb.PushPeekResponse, error) {
	if _, err := conversation.RequireReader(v); err != nil {
		return nil, err
	}
	resp := &pb.PushPeekResponse{Type: pb.Conversation_THREAD, ParentId: conversation.Of(v).ParentId}
	scope := v.ReadScope(v.Caller())
	v.PrefetchVisible(scope, v.EventsAt(req.Shown...), len(req.Shown))
	for _, seq := range req.Shown {
		if _, sent, err := conversation.MessageWithin(v, seq, scope); err != nil || sent.Revoked {
			resp.Gone = append(resp.Gone, seq)
		}
	}
	return resp, nil
}

// getsRetraction reports whether the member would get a retraction if the message at seq were deleted.
func getsRetraction(v *entity.View, me *pb.Member, seq uint64) bool {
	return !conversation.Of(v).Large || notifiesAll(v) || slices.Contains(mentionedIn(v, max(seq, 1)-1, seq), me.Number) ||
		mentionsAll(v, max(seq, 1)-1, seq)
}

func notifiesAll(v *entity.View) bool {
	return notifyAll.Has(v, pb.PushNotifyAllKey{User: v.Caller().Number})
}

// candidates returns the messages in (after, through] that could be pushed to a member, newest first.
func candidates(v *entity.View, me *pb.Member, scope entity.ReadScope, after, through uint64) (all []*pb.PushPeekResponse_Message) {
	large := conversation.Of(v).Large
	posts := conversation.HasPosts(v)
	add := func(seq uint64, mentions bool) {
		e, sent, err := conversation.MessageWithin(v, seq, scope)
		if err != nil || sent.Content == nil || e.By == me.UserId || conversation.IsQuiet(sent) {
			return
		}
		if e.By == "" && conversation.IsOwnUnsigned(v, me, e.Ordinal()) {
			return
		}
		next := &pb.PushPeekResponse_Message{Seq: seq, By: e.By, Mentions: mentions, Edited: sent.Edited, Silent: sent.Silent}
		if who := conversation.Originator(v, e); who != e.By {
			next.Asker = who
		} else if who == "" && !sent.System { // No author to block: ignore mentions, and attribute it to the user who added the reader.
			next.Asker = conversation.Name(v, me.AddedBy)
			next.Mentions = false
			if me.Added && next.Asker == "" && !notifiesAll(v) {
				return // That user was erased, along with any block on them.
			}
		}
		if !slices.ContainsFunc(all, func(m *pb.PushPeekResponse_Message) bool {
			return m.By == next.By && m.Asker == next.Asker && m.Mentions == next.Mentions && m.Silent == next.Silent
		}) {
			next.Text, next.Phrase = preview(sent.Content)
			next.TtlSeconds = ttlOf(v, me, e, sent.Content.GetLive())
			all = append(all, next)
		}
	}
	var mentioning []uint64
	eachMention(v, after, through, func(seq uint64, notified []uint32, row *pb.Mentions) {
		members := row.Members
		if large || posts {
			members = notified
		}
		if !row.All && !slices.Contains(members, me.Number) {
			return
		}
		mentioning = append(mentioning, seq)
		if !posts && len(all) < maxCandidates/2 { // Mentions in posts are pushed as activity notices.
			add(seq, true)
		}
	})
	if left := maxScanned; !large || notifiesAll(v) {
		v.PrefetchVisible(scope, func(yield func(*entity.Event) bool) {
			v.MessagesBefore(min(through, v.Head().Seq)+1, func(e *entity.Event) bool { return e.Seq > after && yield(e) })
		}, maxScanned)
		v.MessagesBefore(min(through, v.Head().Seq)+1, func(e *entity.Event) bool {
			left--
			if e.Seq > after && !slices.Contains(mentioning, e.Seq) {
				add(e.Seq, false)
			}
			return e.Seq > after+1 && left > 0 && len(all) < maxCandidates
		})
	}
	slices.SortFunc(all, func(a, b *pb.PushPeekResponse_Message) int { return cmp.Compare(b.Seq, a.Seq) })
	return all
}

// requestCandidates is like candidates for a message request. To limit spam, only its first message is pushed, and
// without the stranger's text.
func requestCandidates(v *entity.View, me *pb.Member, scope entity.ReadScope, after, through uint64) []*pb.PushPeekResponse_Message {
	first := conversation.FirstRequestMessage(v, me)
	if first <= after || first > through {
		return nil
	}
	all := candidates(v, me, scope, first-1, first)
	for _, m := range all {
		m.Text = ""
		m.Phrase = messageRequest
		m.TtlSeconds = 0
	}
	return all
}

// minTTL is the minimum TTL of a live location notification.
const minTTL = time.Minute

// ttlOf returns the notification's TTL: the seconds until the live location ends. It returns 0 (no limit)
// for other messages, or if the notification also covers earlier unread messages.
func ttlOf(v *entity.View, me *pb.Member, e *entity.Event, live *pb.LiveLocation) uint32 {
	alone := live != nil
	if alone {
		v.MessagesBefore(e.Seq, func(earlier *entity.Event) bool {
			alone = earlier.Seq <= conversation.ReadPosition(v, me).Seq
			return false
		})
	}
	if !alone {
		return 0
	}
	left := v.EventTime(e).Add(time.Duration(live.Seconds) * time.Second).Sub(v.Now())
	return uint32(max(left, minTTL) / time.Second)
}

// preview returns a message's truncated text. If the message has no text or is view-once, it returns a
// phrase that names the content type instead.
func preview(c *pb.Content) (text, phrase string) {
	text = oneLine(conversation.PersistentText(c), maxTextChars)
	if text != "" {
		return text, ""
	}
	switch c.Type.(type) {
	case *pb.Content_Image:
		return "", "Photo"
	case *pb.Content_Voice:
		return "", "Voice message"
	case *pb.Content_Video:
		return "", "Video"
	case *pb.Content_Album:
		return "", "Album"
	case *pb.Content_File:
		return "", "File"
	case *pb.Content_Sticker:
		return "", "Sticker"
	case *pb.Content_Link:
		return "", "Link"
	case *pb.Content_Location:
		return "", "Location"
	case *pb.Content_Live:
		return "", "Live location"
	case *pb.Content_Call: // Other call records are quiet.
		return "", "Missed call"
	case *pb.Content_Contact:
		return "", "Contact"
	case *pb.Content_Post, *pb.Content_SharedPost:
		return "", "Post"
	}
	return "", newMessage
}

// oneLine truncates text and replaces line breaks with spaces, so that a sender cannot fake a second
// message from another user.
func oneLine(text string, most int) string {
	var line strings.Builder
	line.Grow(min(len(text), most))
	for _, r := range text {
		most--
		if most < 0 {
			line.WriteRune('…')
			break
		}
		if user.IsLayoutControl(r) {
			r = ' '
		}
		line.WriteRune(r)
	}
	return strings.TrimSpace(line.String())
}
