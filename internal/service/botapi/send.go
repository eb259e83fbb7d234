package botapi

import (
	"cmp"
	"strings"
	"time"

	"kith.example/actors/conversation"
	"kith.example/actors/pb"
)

var errReplyNotFound = badRequest("message to be replied not found")

// sendParams are the parameters that all methods that send a message share.
type sendParams struct {
	ChatID              chatID           `json:"chat_id"`
	MessageThreadID     int64            `json:"message_thread_id"`
	DisableNotification bool             `json:"disable_notification"`
	ReplyParameters     *replyParameters `json:"reply_parameters"`
	ReplyMarkup         *replyMarkup     `json:"reply_markup"`

	// The predecessors of ReplyParameters.
	ReplyToMessageID         int64 `json:"reply_to_message_id"`
	AllowSendingWithoutReply bool  `json:"allow_sending_without_reply"`

	// These are rejected, because ignoring them would expose the message to other readers than intended.
	ProtectContent       bool   `json:"protect_content"`
	BusinessConnectionID string `json:"business_connection_id"`
}

type replyParameters struct {
	MessageID                int64  `json:"message_id"`
	ChatID                   chatID `json:"chat_id"`
	AllowSendingWithoutReply bool   `json:"allow_sending_without_reply"`
	Quote                    string `json:"quote"`
	QuoteParseMode           string `json:"quote_parse_mode"`
	QuotePosition            int    `json:"quote_position"`
}

// An outgoing message has passed the rate limits, and lacks only its content.
type outgoing struct {
	r             *request
	chat          chatRef
	reply         *pb.Reply // may be nil
	replyOptional bool
	markup        *pb.ReplyMarkup // may be nil
	silent        bool
}

// prepareSend validates the shared parameters, and charges one message to the rate limits. Call it before
// costly work, such as storing a file.
func (r *request) prepareSend(p *sendParams) (o *outgoing, err error) {
	switch {
	case p.ProtectContent:
		return nil, unsupported("protect_content")
	case p.BusinessConnectionID != "":
		return nil, unsupported("business_connection_id")
	}
	o = &outgoing{r: r, silent: p.DisableNotification}
	if o.markup, err = p.ReplyMarkup.native(); err != nil {
		return nil, err
	}
	if o.chat, err = r.resolveChat(p.ChatID); err != nil {
		return nil, err
	}
	reply := cmp.Or(p.ReplyParameters, &replyParameters{MessageID: p.ReplyToMessageID, AllowSendingWithoutReply: p.AllowSendingWithoutReply})
	if err := o.setReply(reply); err != nil {
		return nil, err
	}
	if err := r.takeMessage(o.chat); err != nil {
		return nil, err
	}
	return o, o.setThread(p.MessageThreadID)
}

// setThread directs the message to a thread, unless id is 0. A reply to the thread's root needs no quote.
func (o *outgoing) setThread(id int64) (err error) {
	if id == 0 || o.chat.root == uint64(id) {
		return nil
	}
	repliesToRoot := o.chat.group == 0 && o.reply.GetSeq() == uint64(id)
	if o.reply != nil && !repliesToRoot && !o.replyOptional {
		return errReplyNotFound
	}
	o.reply = nil
	o.chat, err = o.r.openThread(chatRef{conversation: cmp.Or(o.chat.group, o.chat.conversation), peer: o.chat.peer}, id)
	return err
}

func (o *outgoing) setReply(p *replyParameters) error {
	if p.MessageID <= 0 || isMemberMessage(p.MessageID) {
		return nil
	}
	if p.ChatID != "" && p.ChatID != "0" {
		chat, err := o.r.resolveChat(p.ChatID)
		if err != nil {
			return err
		}
		if chat.conversation != o.chat.conversation {
			return unsupported("a reply to a message in another chat")
		}
	}
	chat, seq, err := o.r.locateMessage(o.chat, p.MessageID)
	if err != nil {
		return err
	}
	o.chat = chat // A reply goes to the thread of the message that it answers.
	o.reply = &pb.Reply{Seq: seq}
	o.replyOptional = p.AllowSendingWithoutReply
	if p.Quote == "" {
		return nil
	}
	return o.setQuote(p)
}

// setQuote finds the quote in the replied-to message: at quote_position, or else its first occurrence.
func (o *outgoing) setQuote(p *replyParameters) error {
	quote, _, err := parseText(p.Quote, p.QuoteParseMode, nil)
	if err != nil {
		return err
	}
	replied, err := o.r.readMessage(o.chat, o.reply.Seq)
	if replied == nil {
		return err // Sending reports a missing message.
	}
	text := conversation.PlainText(replied.Sent.GetContent())
	offset := max(0, p.QuotePosition)
	length := conversation.UTF16Units(quote)
	if sliceUTF16(text, offset, length) != quote {
		before, _, found := strings.Cut(text, quote)
		if !found {
			return badRequest("QUOTE_TEXT_INVALID")
		}
		offset = conversation.UTF16Units(before)
	}
	o.reply.QuoteOffset, o.reply.QuoteLength = uint32(offset), uint32(length)
	return nil
}

// send sends content with Messages.Send, and returns the new message.
func (o *outgoing) send(content *pb.Content) (*Message, error) {
	return o.sendAttachment(attachment{content: content})
}

// sendAttachment is like send for content that may contain another user's file.
func (o *outgoing) sendAttachment(a attachment) (*Message, error) {
	return o.sendWith(func(reply *pb.Reply) (uint64, error) {
		sent, err := call[*pb.SendResponse](o.r, &pb.SendRequest{
			ConversationId: o.chat.conversation, Content: a.content, FileSource: a.source, Reply: reply, Silent: o.silent, Markup: o.markup,
		})
		return sent.GetSeq(), err
	})
}

// sendWith is like send for content that has its own native method. It calls submit again without the
// reply if the replied-to message is gone and the bot allows that.
func (o *outgoing) sendWith(submit func(reply *pb.Reply) (seq uint64, err error)) (*Message, error) {
	seq, err := submit(o.reply)
	if o.reply != nil && isMessageMissing(err) {
		if !o.replyOptional {
			return nil, errReplyNotFound
		}
		seq, err = submit(nil)
	}
	if err != nil {
		return nil, o.r.chatError(o.chat, err)
	}
	return o.r.writtenMessage(o.chat, seq), nil
}

// writtenMessage returns a message that the bot has just sent or edited. If the message cannot be read, it
// returns one without content, because an error would make the bot send a duplicate.
func (r *request) writtenMessage(chat chatRef, seq uint64) *Message {
	if v, err := r.readChat(chat.conversation, seq); err == nil {
		if m := v.message(chat.conversation, seq, 0); m != nil {
			return m
		}
	}
	m := &Message{MessageID: int64(seq), From: r.bot.user(), Date: time.Now().Unix(), Chat: &Chat{ID: -int64(chat.conversation), Type: "supergroup"}}
	if chat.peer != nil {
		m.Chat = &Chat{ID: int64(chat.peer.Number), Type: "private"}
	}
	if chat.group != 0 {
		m.Chat.ID = -int64(chat.group)
		m.MessageThreadID = int64(chat.root)
		m.MessageID, _ = r.replyID(chat.group, chat.root, seq) // Zero is Telegram's ID for a message that cannot be used yet.
	}
	return m
}

// readMessage returns a native message, or nil if it is deleted or hidden from the bot.
func (r *request) readMessage(chat chatRef, seq uint64) (*pb.BotMessage, error) {
	found, err := call[*pb.BotChat](r, &pb.BotReadChatRequest{ConversationId: chat.conversation, Seqs: []uint64{seq}})
	if len(found.GetMessages()) == 0 {
		return nil, err
	}
	return found.Messages[0], nil
}
