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

const (
	// maxCandidates limits the messages that Peek returns. A recipient needs more than one only to skip
	// blocked authors.
	maxCandidates = 16
	// maxTextChars limits the text of a notification. It is more than a lock screen shows, and keeps the
	// payload under the providers' 4 KB limit.
	maxTextChars = 200
)

// peek reads through the caller's ReadScope, so it applies the same visibility rules as History.
func peek(v *entity.View, req *pb.PushPeekRequest) (*pb.PushPeekResponse, error) {
	if conversation.IsThread(v) {
		return peekAtThread(v, req)
	}
	me, err := conversation.RequireMember(v)
	if err != nil {
		return nil, err
	}
	return peekAs(v, me, conversation.ReadPosition(v, me).Seq, req), nil
}

// peekAs implements peek for the caller, who is the member me and has read up to the seq read.
func peekAs(v *entity.View, me *pb.Member, read uint64, req *pb.PushPeekRequest) *pb.PushPeekResponse {
	info := conversation.Of(v)
	scope := v.ReadScope(v.Caller())
	resp := &pb.PushPeekResponse{
		Type: info.Type, Name: info.Name, PageOf: info.PageOf, Discreet: conversation.Discreet(v, me), Read: read,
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
	if len(resp.Messages) > 0 {
		resp.Sender = cmp.Or(info.PageOf, resp.Messages[0].By)
		resp.SenderName = askName(v, resp.Sender)
	}
	return resp
}

// askName returns a user's publicName. It asks once for all members of a page of receivers.
func askName(v *entity.View, userID string) string {
	type nameKey string
	if userID == "" {
		return ""
	}
	return entity.Once(v, nameKey(userID), func() (name string) {
		req := &pb.PushReachableRequest{User: v.Person(userID).Number, Name: true}
		entity.IfAvailable(v, func() { name = entity.AskOptional[*pb.PushReachableResponse](v, req).GetName() })
		return name
	})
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
		found := sharedMessage(v, seq, scope)
		if found == nil || found.event.By == me.UserId {
			return
		}
		e, sent := found.event, found.sent
		if e.By == "" && conversation.IsOwnUnsigned(v, me, e.Ordinal()) {
			return
		}
		next := &pb.PushPeekResponse_Message{Seq: seq, By: e.By, Mentions: mentions, Edited: sent.Edited, Silent: sent.Silent}
		if who := found.originator; who != e.By {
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
			next.Text = found.text
			next.Phrase = found.phrase
			next.Title = oneLine(sent.Push.GetTitle(), maxNameChars)
			next.Data = sent.Push.GetData()
			next.TtlSeconds = ttlOf(v, me, e, sent.Content.GetLive())
			next.Decrypt = sent.Content.GetEncrypted() != nil && sent.AutoDeleteSeconds == 0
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
	if !large || notifiesAll(v) {
		seqs := messageSeqs(v, after, through)
		v.PrefetchVisible(scope, v.EventsAt(seqs...), maxScanned)
		for _, seq := range seqs {
			if len(all) < maxCandidates && !slices.Contains(mentioning, seq) {
				add(seq, false)
			}
		}
	}
	slices.SortFunc(all, func(a, b *pb.PushPeekResponse_Message) int { return cmp.Compare(b.Seq, a.Seq) })
	return all
}

// messageSeqs returns the seqs of up to maxScanned messages in (after, through], newest first. The result is shared.
func messageSeqs(v *entity.View, after, through uint64) []uint64 {
	type rangeKey struct {
		of             entity.Ref
		after, through uint64
	}
	return entity.Once(v, rangeKey{v.Self(), after, through}, func() (seqs []uint64) {
		v.MessagesBefore(min(through, v.Head().Seq)+1, func(e *entity.Event) bool {
			if e.Seq > after {
				seqs = append(seqs, e.Seq)
			}
			return e.Seq > after+1 && len(seqs) < maxScanned
		})
		return seqs
	})
}

// A pushable is a message that can be pushed, with its preview. It must not be modified.
type pushable struct {
	event        *entity.Event
	sent         *pb.MessageSent
	originator   string
	text, phrase string
}

// sharedMessage is like readMessage, but reads the message only once for all members who can read every later event.
// They see the same edits.
func sharedMessage(v *entity.View, seq uint64, scope entity.ReadScope) *pushable {
	type messageKey struct {
		of  entity.Ref
		seq uint64
	}
	if !scope.Allows(seq) {
		return nil
	}
	if last := scope.Intervals[len(scope.Intervals)-1]; seq < last.From || last.Through != 0 {
		return readMessage(v, seq, scope)
	}
	return entity.Once(v, messageKey{v.Self(), seq}, func() *pushable { return readMessage(v, seq, entity.FullScope) })
}

// readMessage returns the message at seq, or nil if it is outside the scope, deleted or quiet.
func readMessage(v *entity.View, seq uint64, scope entity.ReadScope) *pushable {
	e, sent, err := conversation.MessageWithin(v, seq, scope)
	if err != nil || sent.Content == nil || conversation.IsQuiet(sent) {
		return nil
	}
	m := &pushable{event: e, sent: sent, originator: conversation.Originator(v, e)}
	m.text = oneLine(sent.Push.GetBody(), maxTextChars)
	if m.text == "" {
		m.text, m.phrase = preview(sent.Content)
	}
	if sent.Generated.GetAgent() && m.text != "" { // The label has no words, because only the phrase is translated.
		m.text = oneLine("🤖 "+sent.Generated.Provider+": "+m.text, maxTextChars)
	}
	return m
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
		m.Title = ""
		m.Data = nil
		m.Decrypt = false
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
