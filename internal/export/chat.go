package export

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/money"
	"kith.example/actors/pb"
	"kith.example/gateway/wire"
)

// A chat is a conversation's entry in the index.
type chat struct {
	ID       uint64 `json:"conversation_id"`
	Title    string `json:"title"`
	Messages int    `json:"messages"`
	At       int64  `json:"at,omitempty"`        // time of the last message, in Unix milliseconds
	OwnPosts int    `json:"own_posts,omitempty"` // tells an importer which conversations to read
}

// chat exports a conversation's messages and its rows about the user. It reads messages with the same
// query as clients do, so the same visibility rules apply.
func (w *writer) chat(ref entity.Ref) error {
	if err := w.loadTitle(ref.ID); err != nil {
		return err
	}
	c := chat{ID: ref.ID, Title: w.titles[ref.ID]}
	b := w.newPager(fmt.Sprintf("chats/%d/", ref.ID), c.Title)
	b.data.ConversationID = ref.ID
	if err := b.about(ref.ID); err != nil {
		return err
	}
	hasPosts, err := w.hasPosts(ref.ID)
	if err != nil {
		return err
	}
	for after, more := uint64(0), true; more; {
		page, protected, err := w.history(ref.ID, after)
		if err == nil {
			err = w.loadNames(authors(page.GetEvents())...)
		}
		if err != nil {
			return err
		}
		more = page.GetMoreAfter() && len(page.Events) > 0
		for _, e := range page.GetEvents() {
			after = e.Seq
			sent := &pb.MessageSent{}
			if e.Type != messageSent || !w.includesTime(e.At) || proto.Unmarshal(e.Body, sent) != nil {
				continue // Skip ranges that are hidden from the user or out of scope.
			}
			if protected {
				e = w.withhold(e, sent)
			}
			if err := b.message(e, sent); err != nil {
				return err
			}
			c.Messages = c.Messages + 1
			c.At = e.At
			if e.By == w.Who.User && !sent.Revoked && sent.Forwarded == nil && (hasPosts || sent.Content.GetPost() != nil) {
				c.OwnPosts++
			}
		}
	}
	if err := w.rows(b, ref); err != nil {
		return err
	}
	if b.page > 0 {
		w.chats = append(w.chats, c)
	}
	return b.close()
}

// hasPosts reports whether a conversation is a tribe or page of which the user is a member.
func (w *writer) hasPosts(id uint64) (yes bool, err error) {
	err = w.Source(func(v *entity.View) {
		kind := entity.AskOptional[*pb.StateResponse](v, &pb.StateRequest{ConversationId: id}).GetInfo().GetType()
		yes = kind == pb.Conversation_TRIBE || kind == pb.Conversation_PAGE
	})
	return yes, err
}

// describe returns the name of a group, tribe or room, if the user can see it. For admins and owners it
// also returns the description, rules, join question and announcement, since they may have written them.
func describe(v *entity.View, id uint64) (name string, texts []string, err error) {
	var room *pb.GetRoomResponse
	var tribe *pb.GetTribeResponse
	group, refused := entity.Ask[*pb.GetGroupResponse](v, &pb.GetGroupRequest{ConversationId: id}) // Fails for other conversation types.
	switch {
	case refused != nil && storageError(refused) == nil:
		room, refused = entity.Ask[*pb.GetRoomResponse](v, &pb.GetRoomRequest{ConversationId: id})
	case group.GetRole() >= pb.Role_ADMIN:
		tribe, refused = entity.Ask[*pb.GetTribeResponse](v, &pb.GetTribeRequest{ConversationId: id})
	}
	if group.GetRole() >= pb.Role_ADMIN || room.GetStatus() >= pb.RoomStatus_ADMIN {
		texts = []string{tribe.GetDescription(), tribe.GetRules(), tribe.GetQuestion(), group.GetAnnouncement(), room.GetRoom().GetAnnouncement()}
	}
	return cmp.Or(group.GetName(), room.GetRoom().GetName()), slices.DeleteFunc(texts, func(text string) bool { return text == "" }), storageError(refused)
}

// about writes the texts from describe at the top of a conversation's first page.
func (pg *pager) about(id uint64) error {
	var damaged error
	err := pg.w.Source(func(v *entity.View) { _, pg.data.About, damaged = describe(v, id) })
	if err = cmp.Or(err, damaged); err != nil || len(pg.data.About) == 0 {
		return err
	}
	err = pg.nextPageIfFull()
	for _, text := range pg.data.About {
		pg.html = pg.html.raw(`<p class="lead" dir="auto">`).text(text).raw("</p>")
	}
	return err
}

// history returns the page of messages after the given seq, or nil if the user cannot read the
// conversation.
func (w *writer) history(id, after uint64) (page *pb.HistoryResponse, protected bool, err error) {
	var unread, unanswered error
	err = w.Source(func(v *entity.View) {
		page, unread = entity.Ask[*pb.HistoryResponse](v, &pb.HistoryRequest{
			ConversationId: id, Where: &pb.HistoryRequest_After{After: after}, Limit: pageItems, MembershipOnly: true,
		})
		if events := page.GetEvents(); len(events) > 0 {
			var bound *pb.IsProtectedResponse
			bound, unanswered = entity.Ask[*pb.IsProtectedResponse](v, &pb.IsProtectedRequest{
				ConversationId: id,
				Seq:            max(events[0].Seq, events[len(events)-1].Seq),
			})
			protected = bound.GetYes()
		}
	})
	return page, protected, cmp.Or(err, storageError(unread), unanswered)
}

// storageError returns err if it reports damaged data, and nil otherwise.
func storageError(err error) error {
	if err != nil && entity.Public(err).Code == entity.Damaged {
		return err
	}
	return nil
}

// withhold strips quotes and other users' content from a message in a protected conversation, which
// forbids copying.
func (w *writer) withhold(e *pb.Event, sent *pb.MessageSent) *pb.Event {
	sent.Replied = nil
	sent.RepliedBy = ""
	if e.By != w.Who.User {
		sent.Content = nil
		sent.Push = nil
	}
	body, err := sent.MarshalVT()
	if err != nil {
		panic(err) // Unreachable: sent was just unmarshaled.
	}
	e = e.CloneVT()
	e.Body = body
	return e
}

var messageSent = proto.GetExtension((&pb.MessageSent{}).ProtoReflect().Descriptor().Options(), pb.E_Event).(*pb.EventType).Number

// authors returns the user IDs of the senders, including those of quoted and forwarded messages.
func authors(events []*pb.Event) (ids []string) {
	for _, e := range events {
		sent := &pb.MessageSent{}
		if e.Type == messageSent && proto.Unmarshal(e.Body, sent) == nil {
			ids = append(ids, e.By, sent.RepliedBy, sent.GetForwarded().GetBy())
		}
	}
	return ids
}

// message adds a message to the page.
func (pg *pager) message(e *pb.Event, sent *pb.MessageSent) error {
	if err := pg.nextPageIfFull(); err != nil {
		return err
	}
	text, err := wire.AppendJSON(nil, e)
	if err != nil {
		return fmt.Errorf("encode message %d: %w", e.Seq, err)
	}
	pg.data.Events = append(pg.data.Events, json.RawMessage(text))
	pg.data.bytes += len(text)
	w := pg.w
	m := pg.html
	moment := string(markup(nil).timestamp(e.At))
	if day := moment[:len("2006-01-02")]; day != pg.day {
		pg.day = day
		m = m.raw(`<p class="day">`).text(day).raw("</p>")
	}
	m = m.raw("<article")
	if e.By == w.Who.User {
		m = m.raw(` class="mine"`)
	}
	m = m.raw(` id="m`).number(e.Seq).raw(`"><header><b dir="auto">`).text(w.author(e.By, sent)).raw("</b><time>").text(moment[len(pg.day)+1:]).raw("</time>")
	if sent.EditedAt != 0 {
		m = m.raw("<time>").text(w.say("edited")).raw("</time>")
	}
	if sent.Imported != nil {
		m = m.raw("<time>").text(w.say("imported")).raw("</time>")
	}
	m = m.raw("</header>")
	if f := sent.Forwarded; f != nil {
		m = m.raw("<i>").text(w.say("Forwarded from")).raw(` <b dir="auto">`).text(w.name(f.By)).raw("</b></i>")
	}
	if sent.Replied != nil {
		m = m.raw(`<blockquote dir="auto"><b>`).text(w.author(sent.RepliedBy, sent.Replied)).raw("</b> ").text(cut(w.plainText(sent.Replied))).raw("</blockquote>")
	}
	pg.html = m.raw(`<p dir="auto">`).text(w.plainText(sent)).raw("</p>")
	err = pg.attachments(e.Seq, sent.Content)
	pg.html = pg.html.raw("</article>")
	return err
}

// author returns the name to show for the author of a message.
func (w *writer) author(userID string, sent *pb.MessageSent) string {
	if name := sent.GetImported().GetAuthorName(); name != "" {
		return name
	}
	return w.name(userID)
}

// maxQuote is the maximum length of a quote, in characters.
const maxQuote = 200

func cut(s string) string {
	n := 0
	for i := range s {
		n++
		if n > maxQuote {
			return s[:i] + "…"
		}
	}
	return s
}

// plainText returns the content of a message as text.
func (w *writer) plainText(sent *pb.MessageSent) string {
	if sent.Revoked {
		return w.say("This message was deleted.")
	}
	named := func(kind string, more ...string) string {
		text := "[" + w.say(kind) + "]"
		for _, s := range more {
			if s != "" {
				text += " " + s
			}
		}
		return text
	}
	switch t := sent.Content.GetType().(type) {
	case *pb.Content_Text:
		return t.Text.GetText()
	case *pb.Content_Image:
		return named("Photo", t.Image.GetCaption())
	case *pb.Content_Voice:
		return named("Voice message", t.Voice.GetCaption())
	case *pb.Content_Video:
		return named("Video", t.Video.GetCaption())
	case *pb.Content_Album:
		return named("Album", t.Album.GetCaption())
	case *pb.Content_Post:
		return named("Post", t.Post.GetText().GetText(), t.Post.GetLink().GetUrl())
	case *pb.Content_SharedPost:
		return named("Shared post")
	case *pb.Content_File:
		return named("File", t.File.GetName(), t.File.GetCaption())
	case *pb.Content_Sticker:
		return named("Sticker", t.Sticker.GetEmoji())
	case *pb.Content_Link:
		return named("Link", t.Link.GetTitle(), t.Link.GetUrl())
	case *pb.Content_Location:
		point := fmt.Sprintf("%.5f, %.5f", t.Location.GetLatitude(), t.Location.GetLongitude())
		if off := t.Location.GetAccuracyM(); off > 0 {
			point += fmt.Sprintf(" ± %d m", off)
		}
		return named("Location", t.Location.GetName(), point)
	case *pb.Content_Live:
		return named("Live location")
	case *pb.Content_Contact:
		return named("Contact", t.Contact.GetName(), t.Contact.GetPhone())
	case *pb.Content_Invoice:
		return named("Invoice", t.Invoice.GetTitle(), t.Invoice.GetDescription())
	case *pb.Content_PaymentReceipt:
		return named("Receipt", t.PaymentReceipt.GetTitle(), receiptAmount(t.PaymentReceipt), t.PaymentReceipt.GetOrderId())
	case *pb.Content_Call:
		if t.Call.GetVideo() {
			return named("Video call", w.callResult(t.Call))
		}
		return named("Voice call", w.callResult(t.Call))
	case *pb.Content_Encrypted:
		return w.say("This message is end-to-end encrypted, so only your devices have its text.")
	case *pb.Content_Custom:
		return named(t.Custom.GetType(), t.Custom.GetData())
	}
	return w.say("The text of this message is not available to you.")
}

// callResult returns a call's duration in minutes and seconds, or says why it did not begin.
func (w *writer) callResult(c *pb.CallRecord) string {
	switch c.GetOutcome() {
	case pb.CallRecord_COMPLETED, pb.CallRecord_FAILED:
		return fmt.Sprintf("%d:%02d", c.DurationSeconds/60, c.DurationSeconds%60)
	case pb.CallRecord_CANCELED:
		return w.say("Canceled")
	case pb.CallRecord_DECLINED:
		return w.say("Declined")
	}
	return w.say("Not answered")
}

// receiptAmount returns the amount of a receipt, which is negative for a refund, or "" if it has none.
func receiptAmount(r *pb.PaymentReceipt) string {
	switch {
	case r.GetCurrency() == "":
		return ""
	case r.Refunded:
		return "-" + money.Format(r.Amount, r.Currency)
	}
	return money.Format(r.Amount, r.Currency)
}
