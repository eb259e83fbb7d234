package botapi

import (
	"cmp"
	"unicode/utf16"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// A view renders one response of BotReads.Batch as Telegram's types. Its methods return nil for anything
// that the response omits.
type view struct {
	r        *request
	chats    map[uint64]*pb.BotChat // by conversation ID
	messages map[messageKey]*pb.BotMessage
	users    map[uint64]*User     // by number
	replyIDs map[messageKey]int64 // the message_id of each message in a thread
}

type messageKey struct{ conversation, seq uint64 }

// read fetches chats, messages and users in one call.
func (r *request) read(req *pb.BotReadBatchRequest) (*view, error) {
	batch, err := call[*pb.BotReadBatchResponse](r, req)
	if err != nil {
		return nil, err
	}
	v := r.newView(batch)
	return v, v.numberReplies()
}

// readChat fetches one chat and some of its messages.
func (r *request) readChat(conversation uint64, seqs ...uint64) (*view, error) {
	return r.read(&pb.BotReadBatchRequest{Chats: []*pb.BotReadChatRequest{{ConversationId: conversation, Seqs: seqs}}})
}

func (r *request) newView(batch *pb.BotReadBatchResponse) *view {
	v := &view{
		r: r, chats: map[uint64]*pb.BotChat{}, messages: map[messageKey]*pb.BotMessage{}, users: map[uint64]*User{}, replyIDs: map[messageKey]int64{},
	}
	for _, u := range batch.Users {
		v.users[u.Number] = renderUser(u)
	}
	v.users[r.bot.caller.Number] = r.bot.user()
	for _, c := range batch.Chats {
		v.chats[c.ConversationId] = c
		for _, m := range c.Messages {
			v.messages[messageKey{c.ConversationId, m.Seq}] = m
		}
	}
	return v
}

func renderUser(u *pb.BotUser) *User {
	return &User{
		ID: int64(u.Number), IsBot: entity.IsAutomated(u.UserId),
		FirstName: cmp.Or(u.FirstName, "User"), LastName: u.LastName, Username: u.Username,
	}
}

func (v *view) user(number uint64) *User { return v.users[number] }

// userByID is like user, for a native user ID.
func (v *view) userByID(id string) *User {
	if id == "" {
		return nil
	}
	return v.users[entity.UserNumber(v.r.bot.caller.Tenant, id)]
}

func (v *view) chat(conversation uint64) *Chat {
	c := v.chats[conversation]
	if c == nil {
		return nil
	}
	if c.Type != pb.Conversation_DIRECT {
		return &Chat{ID: -int64(cmp.Or(c.GroupId, conversation)), Type: chatType(c), Title: c.Title, Username: c.Username}
	}
	peer := v.user(c.Peer)
	if peer == nil {
		return nil
	}
	return &Chat{ID: peer.ID, Type: chatType(c), FirstName: peer.FirstName, LastName: peer.LastName, Username: peer.Username}
}

func chatType(c *pb.BotChat) string {
	switch c.Type {
	case pb.Conversation_DIRECT:
		return "private"
	case pb.Conversation_CHANNEL:
		return "channel"
	}
	return "supergroup"
}

// message renders a message. item selects an item of an album.
func (v *view) message(conversation, seq uint64, item uint32) *Message {
	return v.renderMessage(conversation, v.messages[messageKey{conversation, seq}], item)
}

func (v *view) renderMessage(conversation uint64, m *pb.BotMessage, item uint32) *Message {
	chat := v.chat(conversation)
	sent := m.GetSent()
	if chat == nil || sent.GetContent() == nil {
		return nil
	}
	out := &Message{
		MessageID: v.messageID(conversation, m.Seq), MessageThreadID: int64(v.chats[conversation].Root),
		Chat: chat, Date: m.At / 1000, EditDate: sent.EditedAt / 1000,
		ForwardOrigin: v.origin(sent.Forwarded), ViaBot: v.userByID(sent.ViaBot), ReplyMarkup: renderKeyboard(sent.Markup),
	}
	v.setSender(out, m.Author)
	if m.Replied != nil {
		out.ReplyToMessage = v.renderMessage(conversation, m.Replied, 0)
		out.Quote = renderQuote(m)
	}
	v.renderContent(out, conversation, m, item)
	return out
}

// anonymousSender is Telegram's placeholder for the author of a message that is sent in a group's name.
// Bots assume that every message outside a channel has an author.
var anonymousSender = &User{ID: 1087968824, IsBot: true, FirstName: "Group"}

func (v *view) setSender(out *Message, author uint64) {
	if out.Chat.Type == "channel" {
		out.SenderChat = out.Chat
		return
	}
	out.From = v.user(author)
	if out.From == nil {
		out.From = anonymousSender
		out.SenderChat = out.Chat
	}
}

// renderContent sets the fields of out that depend on the type of content. As in Telegram, a message with
// unsupported content has none of them.
func (v *view) renderContent(out *Message, conversation uint64, m *pb.BotMessage, item uint32) {
	switch content := m.Sent.Content.Type.(type) {
	case *pb.Content_Image, *pb.Content_Video, *pb.Content_Voice, *pb.Content_File, *pb.Content_Sticker, *pb.Content_Album:
		v.renderMedia(out, conversation, m, item)
	case *pb.Content_Location:
		out.Location = &Location{content.Location.GetLatitude(), content.Location.GetLongitude(), content.Location.GetAccuracyM()}
	case *pb.Content_Contact:
		out.Contact = renderContact(m)
	case *pb.Content_Text:
		if m.Poll != nil {
			out.Poll = v.r.renderPoll(conversation, m)
			return
		}
		out.Text = content.Text.GetText()
		out.Entities = v.entities(content.Text.GetText(), content.Text.GetEntities())
	case *pb.Content_Invoice:
		out.Invoice = renderInvoice(content.Invoice)
	case *pb.Content_Link:
		out.Text = content.Link.GetUrl()
		out.Entities = v.entities(content.Link.GetUrl(), nil)
	}
}

func (v *view) origin(f *pb.Forwarded) *MessageOrigin {
	if f == nil {
		return nil
	}
	if author := v.userByID(f.By); author != nil {
		return &MessageOrigin{Type: "user", Date: f.At / 1000, SenderUser: author}
	}
	return &MessageOrigin{Type: "hidden_user", Date: f.At / 1000, SenderUserName: "User"}
}

func renderQuote(m *pb.BotMessage) *TextQuote {
	offset := int(m.Sent.QuoteOffset)
	text := sliceUTF16(conversation.PlainText(m.Replied.Sent.GetContent()), offset, int(m.Sent.QuoteLength))
	if text == "" {
		return nil
	}
	return &TextQuote{Text: text, Position: offset, IsManual: true}
}

// sliceUTF16 returns a range of text in UTF-16 code units, or "" if the text is too short.
func sliceUTF16(text string, offset, length int) string {
	if length == 0 {
		return ""
	}
	units := utf16.Encode([]rune(text))
	if offset+length > len(units) {
		return ""
	}
	return string(utf16.Decode(units[offset : offset+length]))
}
