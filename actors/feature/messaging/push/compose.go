package push

import (
	"cmp"
	"encoding/base64"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

// Phrases are translated in internal/legal/words.
const (
	newMessage     = "New message"
	messageRequest = "New message request"
	deletedMessage = "This message was deleted."
	reminder       = "Message reminder"
)

const (
	// maxNameChars limits a name in a notification, so that a fully escaped APNs payload fits in 4 KB.
	maxNameChars = 40
	// maxBodyBytesWithData limits the escaped body of a notification that also has up to 1 KB of data.
	maxBodyBytesWithData = 900
	// collapseKeyBytes encodes to 16 characters, within the 32 allowed in Web Push's Topic header.
	collapseKeyBytes = 12
	// mailboxTag is the tag of the notification for secret chats.
	mailboxTag = "m"
)

// conversationViews maps conversation ids to the user's view of them. The value is nil if the user
// is not a member.
type conversationViews map[uint64]*pb.PushPeekResponse

// loadViews fetches the state needed for notices, with one Peek query per conversation.
func loadViews(v entity.Viewer, notices []*pb.PushNotice) conversationViews {
	var asks []*pb.PushPeekRequest
	for _, n := range notices {
		if n.ConversationId == 0 {
			continue
		}
		at := slices.IndexFunc(asks, func(a *pb.PushPeekRequest) bool { return a.ConversationId == n.ConversationId })
		if at < 0 {
			at = len(asks)
			asks = append(asks, &pb.PushPeekRequest{ConversationId: n.ConversationId})
		}
		ask := asks[at]
		if n.Post == 0 && n.After < n.Through {
			if ask.Through == 0 || n.After < ask.After {
				ask.After = n.After
			}
			ask.Through = max(ask.Through, n.Through)
		}
		for _, seq := range mayShow(n) {
			if !slices.Contains(ask.Shown, seq) {
				ask.Shown = append(ask.Shown, seq)
			}
		}
	}
	seen := conversationViews{}
	for i, a := range entity.AskAll[*pb.PushPeekResponse](v, asks) {
		seen[asks[i].ConversationId] = a.Reply
	}
	return seen
}

// task is the action to take for a notice. The zero value means that nothing is sent.
type task struct {
	show    *pb.PushPeekResponse_Message
	retract bool
	phrase  string // replacement text for platforms that cannot remove a notification
}

// decide chooses whether to show or retract a notification, by comparing what the device last received
// with what the user can read now.
func decide(v entity.Viewer, d device, n *pb.PushNotice, seen *pb.PushPeekResponse) task {
	if isInvitation(n) {
		return decideInvitation(v, d, n)
	}
	if isPersonNotice(n) {
		return decidePerson(v, d, n)
	}
	if n.Alert != 0 {
		if n.After >= n.Through {
			return task{}
		}
		return task{show: &pb.PushPeekResponse_Message{Phrase: alertTextOf(n.Alert).phrase}}
	}
	if m := choose(v, n, seen); m != nil {
		return task{show: m}
	}
	switch {
	case n.Shown == 0 && !n.Tried:
	case isGone(n, seen) || noticeOf(v, n).GetWithdrawn():
		return task{retract: true, phrase: deletedMessage}
	case seen != nil && n.Shown != 0 && hasRead(v, n, seen):
		// Avoid retractions on Web Push: browsers cancel a subscription after too many invisible pushes.
		return task{retract: d.token.Provider != pb.PushAddress_WEB_PUSH || isOutdated(v, n, seen)}
	case isOutdated(v, n, seen) || exceedsPreview(n, previewOf(v, seen)):
		return task{retract: true, phrase: newMessage}
	case n.Post == 0 && n.After < n.Shown: // A handoff may have been lost, so the device may still show an earlier message.
		return task{retract: true, phrase: newMessage}
	}
	return task{}
}

// isGone reports whether the device may be showing a deleted message.
func isGone(n *pb.PushNotice, seen *pb.PushPeekResponse) bool {
	return slices.ContainsFunc(mayShow(n), func(seq uint64) bool { return slices.Contains(seen.GetGone(), seq) })
}

// isOutdated reports whether a notification must be removed even though its message still exists. That is
// the case if the message was edited, the user left or hid the conversation, or a later deletion would not
// reach the user.
func isOutdated(v entity.Viewer, n *pb.PushNotice, seen *pb.PushPeekResponse) bool {
	dialog, _ := user.Dialogs.Get(v, pb.DialogKey{Conversation: n.ConversationId})
	return seen == nil || dialog.GetSettings().GetHidden() || wasEdited(n, seen) || n.Post == 0 && slices.Contains(seen.Unheard, n.Shown)
}

// previewOf returns the user's preview level for a conversation.
func previewOf(v entity.Viewer, seen *pb.PushPeekResponse) pb.PushSettings_Preview {
	if seen.GetDiscreet() {
		return pb.PushSettings_NOTHING
	}
	s, _ := user.PushSettings.Get(v)
	return s.GetPreview()
}

func wasEdited(n *pb.PushNotice, seen *pb.PushPeekResponse) bool {
	return n.Post == 0 && slices.ContainsFunc(seen.GetEdited(), func(m *pb.PushPeekResponse_Message) bool { return m.Seq == n.Shown && m.Edited != n.Edited })
}

// mayShow returns the seqs of the messages that the device may be showing for n.
func mayShow(n *pb.PushNotice) (seqs []uint64) {
	if seq := postOf(n); seq != 0 {
		seqs = append(seqs, seq)
	} else if n.Post == 0 && n.Shown != 0 {
		seqs = append(seqs, n.Shown)
	}
	if n.Tried && n.Chosen != 0 {
		seqs = append(seqs, n.Chosen)
	}
	return seqs
}

// choose returns the newest message in n's range that the user's settings allow to be pushed now, or nil.
func choose(v entity.Viewer, n *pb.PushNotice, seen *pb.PushPeekResponse) *pb.PushPeekResponse_Message {
	row := noticeOf(v, n)
	if seen == nil && !survivesDeletion(row) || n.After >= n.Through || len(user.Requirements(v)) > 0 {
		return nil
	}
	if n.Reminder { // Reminders ignore mutes, because the user set them.
		if !isDue(v, n) || isGone(n, seen) || silenced(v, cmp.Or(seen.GetParentId(), n.ConversationId)) {
			return nil
		}
		return &pb.PushPeekResponse_Message{Phrase: reminder}
	}
	if n.Post != 0 {
		if phrase := activityPhrase(v, row, n.PendingSince); phrase != "" && (!isGone(n, seen) || survivesDeletion(row)) {
			return &pb.PushPeekResponse_Message{Phrase: phrase}
		}
		return nil
	}
	mentions, others := allows(v, n.ConversationId, seen.Type)
	blocked := func(id string) bool { return id != "" && user.HasBlocked(v, v.Person(id)) }
	var newest *pb.PushPeekResponse_Message
	for _, m := range seen.Messages {
		if m.Seq > n.After && m.Seq <= n.Through && (others || mentions && m.Mentions) && !blocked(cmp.Or(m.By, seen.Owner)) && !blocked(m.Asker) {
			if newest == nil {
				newest = m.CloneVT()
			}
			newest.Silent = newest.Silent && m.Silent // One notification covers all of these messages.
		}
	}
	return newest
}

// hasRead reports whether the user has read the message, seen the activity notice or dismissed the
// reminder that n refers to.
func hasRead(v entity.Viewer, n *pb.PushNotice, seen *pb.PushPeekResponse) bool {
	if n.Reminder {
		return !isDue(v, n)
	}
	if n.Post == 0 {
		return seen.GetRead() >= n.Shown
	}
	return !noticeOf(v, n).GetUnread()
}

func isDue(v entity.Viewer, n *pb.PushNotice) bool {
	row, _ := user.Reminders.Get(v, pb.ReminderKey{Conversation: n.ConversationId, Message: n.Post})
	return row.GetFiredAt() != 0
}

func compose(v *entity.View, req *pb.ComposePushRequest) (*pb.ComposePushResponse, error) {
	if err := user.RequireSelf(v); err != nil {
		return nil, err
	}
	d, ok := deviceOf(v, req.DeviceId)
	if ok && req.Mailbox {
		return composeForMailbox(v, d), nil
	}
	n := d.next(v)
	if !ok || n == nil {
		return &pb.ComposePushResponse{}, nil
	}
	n.Tried = n.Tried || n.HandedTo != 0 && n.HandedTo != req.Run // An earlier run may have had it in flight.
	return d.compose(v, n, loadViews(v, []*pb.PushNotice{n})[n.ConversationId]), nil
}

// compose returns the push for n, which it modifies.
func (d device) compose(v *entity.View, n *pb.PushNotice, seen *pb.PushPeekResponse) *pb.ComposePushResponse {
	s, _ := user.PushSettings.Get(v)
	resp := &pb.ComposePushResponse{Notice: n, TokenTurn: d.token.Turn, Target: d.target()}
	address := d.address(v)
	if address == nil {
		return resp
	}
	out, phrase, ttl := composeNotice(v, d, n, seen)
	if out == nil {
		return resp
	}
	resp.Phrase = phrase
	resp.TtlSeconds = uint32(ttl / time.Second)
	resp.Notification = out
	resp.Address = address
	resp.Language = s.GetLanguage()
	resp.CollapseKey = collapseKey(v, out.Tag)
	return resp
}

// composeNotice returns the notification for n, or nil if none is needed. See pb.ComposePushResponse for the
// other results.
func composeNotice(v *entity.View, d device, n *pb.PushNotice, seen *pb.PushPeekResponse) (out *pb.PushNotification, phrase string, ttl time.Duration) {
	if n.Alert == 0 && user.AwaitsSignIn(v, d.id) { // The restore may have undone the sign-out of a stolen device.
		return nil, "", 0
	}
	if user.ProviderSessionEnded(v) {
		return nil, "", 0
	}
	if n.Ring != nil {
		return composeRing(v, n, seen)
	}
	out = &pb.PushNotification{Tag: tag(n), ConversationId: n.ConversationId, Post: postOf(n)}
	switch todo := decide(v, d, n, seen); {
	case todo.show == nil && !todo.retract:
		return nil, "", 0
	case todo.show != nil:
		out.Type = "show"
		out.Seq = todo.show.Seq
		n.Edited = todo.show.Edited // n is a copy.
		n.Preview = previewOf(v, seen)
		if n.Alert != 0 { // Security alerts contain nothing private.
			n.Preview = pb.PushSettings_PREVIEW_UNSPECIFIED
		}
		out.Silent = todo.show.Silent || n.Post == 0 && out.Seq == n.Shown || until(v, n.SilentUntil) > 0
		out.Title, out.Body, phrase = notificationText(v, n.ConversationId, seen, todo.show, n.Preview)
		if n.Preview == pb.PushSettings_PREVIEW_UNSPECIFIED {
			addPushContent(out, todo.show)
			out.Decrypt = todo.show.Decrypt
		}
		ttl = time.Duration(todo.show.TtlSeconds) * time.Second
		if isPersonNotice(n) && n.Preview != pb.PushSettings_NOTHING {
			out.UserId = todo.show.By
		}
	default:
		out.Type = "retract"
		if n.Post == 0 {
			out.Seq = max(n.Shown, n.Through)
		}
		phrase = todo.phrase
	}
	if n.Reminder {
		out.Seq = n.Post
		out.Post = 0
	}
	return out, phrase, ttl
}

// addPushContent applies the title and data of a message's pb.PushContent to its notification.
func addPushContent(out *pb.PushNotification, m *pb.PushPeekResponse_Message) {
	out.Title = cmp.Or(m.Title, out.Title)
	out.Data = m.Data
	if len(out.Data) == 0 {
		return
	}
	size := 0
	for i, r := range out.Body {
		size += utf8.RuneLen(r)
		if strings.ContainsRune(`<>&"\`, r) {
			size += len(`\u003c`) - 1
		}
		if size > maxBodyBytesWithData {
			out.Body = out.Body[:i] + "…"
			return
		}
	}
}

// composeForMailbox returns the notification for a secret chat. It bypasses the queue, whose timestamps could
// link the recipient to the sender. Only this device can show the message, so other devices do not hold it back.
func composeForMailbox(v *entity.View, d device) *pb.ComposePushResponse {
	s, _ := user.PushSettings.Get(v)
	active, _ := foreground.Get(v)
	address := d.address(v)
	if address == nil || silenced(v, 0) || inForeground(v) && active.Device == d.id || len(user.Requirements(v)) > 0 ||
		user.AwaitsSignIn(v, d.id) || user.ProviderSessionEnded(v) {
		return &pb.ComposePushResponse{}
	}
	return &pb.ComposePushResponse{
		Notice: &pb.PushNotice{}, Notification: &pb.PushNotification{Type: "show", Tag: mailboxTag}, Phrase: newMessage,
		Target: d.target(), Address: address, Language: s.GetLanguage(), CollapseKey: collapseKey(v, mailboxTag),
	}
}

func collapseKey(v entity.Viewer, tag string) string {
	return base64.RawURLEncoding.EncodeToString(v.KeyedHash("push tag", v.Caller().User, tag)[:collapseKeyBytes])
}

func tag(n *pb.PushNotice) string {
	if isInvitation(n) {
		return "i"
	}
	if isPersonNotice(n) {
		return personTextOf(n.Person).tag
	}
	if n.Alert != 0 {
		return alertTextOf(n.Alert).tag
	}
	if n.Ring != nil {
		return fmt.Sprintf("call:%d", n.ConversationId)
	}
	if n.Reminder {
		return fmt.Sprintf("r:%d:%d", n.ConversationId, n.Post)
	}
	if which := n.Post >> entity.NumberBits; which != 0 {
		return fmt.Sprintf("c:%d:%d:%d", n.ConversationId, postOf(n), which)
	}
	if n.Post != 0 {
		return fmt.Sprintf("c:%d:%d", n.ConversationId, n.Post)
	}
	return fmt.Sprintf("c:%d", n.ConversationId)
}

// notificationText returns the text for m at the given preview level. The caller translates phrase and
// appends it to body.
func notificationText(
	v *entity.View,
	id uint64,
	seen *pb.PushPeekResponse,
	m *pb.PushPeekResponse_Message,
	preview pb.PushSettings_Preview,
) (title, body, phrase string) {
	if preview == pb.PushSettings_NOTHING {
		return "", "", newMessage
	}
	if seen == nil { // The tribe was dissolved, or the notice has no conversation.
		return nameOf(v, m.By, 0), "", m.Phrase
	}
	body, phrase = m.Text, m.Phrase
	if preview == pb.PushSettings_SENDER && m.Seq != 0 {
		body, phrase = "", newMessage
	}
	sender := senderName(v, id, seen, cmp.Or(seen.PageOf, m.By))
	switch {
	case seen.Type == pb.Conversation_DIRECT || seen.Type == pb.Conversation_PAGE:
		return sender, body, phrase
	case sender != "":
		body = sender + ": " + body
	}
	return oneLine(seen.Name, maxNameChars), body, phrase
}

// senderName is like nameOf, but needs no ask if seen has the user's name.
func senderName(v *entity.View, id uint64, seen *pb.PushPeekResponse, person string) string {
	if person != seen.Sender || seen.SenderName == "" {
		return nameOf(v, person, id)
	}
	saved := user.ContactName(v, v.Person(person))
	return oneLine(cmp.Or(fullName(saved.GetFirstName(), saved.GetLastName()), seen.SenderName), maxNameChars)
}

func fullName(first, last string) string { return strings.TrimSpace(first + " " + last) }

// nameOf returns a user's display name, preferring the name saved in the recipient's contacts.
func nameOf(v *entity.View, person string, via uint64) string {
	if person == "" {
		return ""
	}
	card := user.Cards(v, []user.CardQuery{{UserID: person, Via: via}})[0].Reply
	given := fullName(card.GetContactName().GetFirstName(), card.GetContactName().GetLastName())
	return oneLine(cmp.Or(given, fullName(card.GetFirstName(), card.GetLastName()), card.GetUsername(), person), maxNameChars)
}
