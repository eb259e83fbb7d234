package demo

import (
	"context"
	"crypto/rand"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// visitorMessage is a visitor's message that a resident has received.
type visitorMessage struct {
	by           *resident
	conversation uint64
	event        *pb.Event
}

// inboxSize is the capacity of Town.inbox. Messages that do not fit are dropped.
const inboxSize = 256

// listen queues messages from visitors in t.inbox. It runs on the connection's goroutine.
func (t *Town) listen(p *resident, channel string, e *pb.Event) {
	if e.Type != sentType || !t.isVisitor(e.By) || p.Visitor {
		return
	}
	id, err := strconv.ParseUint(strings.TrimPrefix(channel, "c:"), 10, 64)
	if err != nil {
		return
	}
	select {
	case t.inbox <- visitorMessage{p, id, e}:
	default:
	}
}

// isVisitor reports whether user is a real person rather than a simulated resident or a bot. Any other
// user missing from the script is a visitor.
func (t *Town) isVisitor(user string) bool {
	p := t.people[user]
	return user != "" && !entity.IsBot(user) && (p == nil || p.Visitor)
}

// replyJob is a reply that a resident is about to send.
type replyJob struct {
	by    *resident
	seq   uint64
	about []*topic
	text  string // the reply to send
}

// handleMessage picks a resident to reply to a visitor's message, and a few others to read it. Every
// member receives the message, so duplicates are ignored. A newer message from a visitor cancels the
// pending reply.
func (t *Town) handleMessage(h visitorMessage) {
	c := t.chatOf(h.conversation)
	sent := messageOf(h.event)
	if h.event.Seq <= c.heard || sent == nil || sent.Content.GetCall() != nil {
		return
	}
	c.heard = h.event.Seq
	t.active = time.Now()
	t.seen = time.Now()
	if sent.Content.GetEncrypted() != nil {
		t.after(0, func(ctx context.Context) error { return t.syncDevice(ctx, h.by) })
		return
	}
	if isPoll(sent) {
		t.poll(c, h)
		return
	}
	who := t.addressed(c, h, sent)
	c.visitor = h.event.By
	c.visited = time.Now()
	if who == nil {
		return
	}
	e := &replyJob{by: who, seq: h.event.Seq, about: t.topicsOf(sent.Content)}
	if c.reply != nil && len(e.about) == 1 {
		e.about = c.reply.about
	}
	c.reply = e
	t.after(t.randomDuration(time.Second, 3*time.Second), func(ctx context.Context) error { return t.read(ctx, c, e) })
	for _, other := range t.bystanders(c, who) {
		t.after(t.randomDuration(2*time.Second, 9*time.Second), func(ctx context.Context) error { return t.readAndReact(ctx, c, other, e) })
	}
}

// chatOf returns the chat with the given ID. It adds an unscripted chat if the ID is unknown.
func (t *Town) chatOf(id uint64) *chat {
	for _, c := range t.chats {
		if c.id == id {
			return c
		}
	}
	c := &chat{id: id}
	t.chats = append(t.chats, c)
	return c
}

func (t *Town) topicsOf(content *pb.Content) []*topic {
	var about string
	switch content.GetType().(type) {
	case *pb.Content_Image, *pb.Content_Video, *pb.Content_Album:
		about = aboutPhoto
	case *pb.Content_Voice:
		about = aboutVoice
	case *pb.Content_File:
		about = aboutFile
	default:
		return t.Script.topicsOf(content.GetText().GetText())
	}
	return []*topic{t.Script.topic(about), t.Script.topic(aboutAnything)}
}

// addressed returns the resident who should reply to a message. It prefers a resident whom the message
// mentions, names or replies to, then one with answers on the topic, then a random one. It returns nil
// when visitors are talking to each other.
func (t *Town) addressed(c *chat, h visitorMessage, sent *pb.MessageSent) *resident {
	if c.Chat == nil || c.Kind == "direct" {
		return h.by
	}
	text := sent.Content.GetText()
	for _, e := range text.GetEntities() {
		if p := t.people[e.Value]; e.Type == "mention" && p != nil {
			return p.unlessVisitor()
		}
	}
	members := t.residentMembers(c)
	for _, p := range members {
		if strings.Contains(normalize(text.GetText()), normalize(p.FirstName)) {
			return p
		}
	}
	if p := t.people[sent.RepliedBy]; p != nil {
		return p.unlessVisitor()
	}
	if c.visitor != h.event.By && t.since(c.visited) < leaveAlone {
		return nil
	}
	for _, about := range t.topicsOf(sent.Content) {
		for _, p := range members {
			if p.answers[about.name] != nil {
				return p
			}
		}
	}
	return members[0]
}

func (p *resident) unlessVisitor() *resident {
	if p.Visitor {
		return nil
	}
	return p
}

// residentMembers returns the members of a conversation who are not visitors, in random order.
func (t *Town) residentMembers(c *chat) []*resident {
	var members []*resident
	for _, id := range c.With {
		if !t.people[id].Visitor {
			members = append(members, t.people[id])
		}
	}
	t.rng.Shuffle(len(members), func(i, j int) { members[i], members[j] = members[j], members[i] })
	return members
}

// maxBystanders limits how many residents read a group message without replying.
const maxBystanders = 3

// bystanders returns connected residents who read a message but do not answer it.
func (t *Town) bystanders(c *chat, but *resident) []*resident {
	if c.Chat == nil || c.Kind == "direct" {
		return nil
	}
	others := slices.DeleteFunc(t.residentMembers(c), func(p *resident) bool {
		connected, _ := p.state()
		return p == but || !connected
	})
	return others[:min(len(others), maxBystanders)]
}

// readAndReact marks a message as read by p, and adds a reaction half of the time.
func (t *Town) readAndReact(ctx context.Context, c *chat, p *resident, e *replyJob) error {
	read := &pb.MarkReadRequest{ConversationId: c.id, Seq: e.seq}
	if err := t.call(ctx, p.ID, "Receipts.MarkRead", read, &pb.MarkReadResponse{}); err != nil || t.rng.IntN(2) == 0 {
		return err
	}
	react := &pb.ReactRequest{ConversationId: c.id, Seq: e.seq, Emoji: []string{e.about[0].emoji}}
	return t.call(ctx, p.ID, "Reactions.React", react, &pb.ReactResponse{})
}

// isPoll reports whether a message is a poll: see polls.proto.
func isPoll(sent *pb.MessageSent) bool {
	return slices.ContainsFunc(sent.Content.GetText().GetEntities(), func(e *pb.TextEntity) bool { return e.Type == "poll" })
}

// poll schedules a vote in a visitor's poll for each resident in the conversation.
func (t *Town) poll(c *chat, h visitorMessage) {
	voters := []*resident{h.by}
	if c.Chat != nil {
		voters = t.residentMembers(c)
	}
	for _, p := range voters {
		t.after(t.randomDuration(2*time.Second, 30*time.Second), func(ctx context.Context) error { return t.vote(ctx, c, p, h.event.Seq) })
	}
}

// vote votes for a random option.
func (t *Town) vote(ctx context.Context, c *chat, p *resident, seq uint64) error {
	found := &pb.ListPollsResponse{}
	req := &pb.ListPollsRequest{ConversationId: c.id, Seqs: []uint64{seq}}
	if err := t.call(ctx, p.ID, "Polls.List", req, found); err != nil || len(found.Polls) == 0 || found.Polls[0].Result.GetClosed() {
		return err
	}
	option := uint32(1 + t.rng.IntN(len(found.Polls[0].Options)))
	vote := &pb.PollVoteRequest{ConversationId: c.id, Seq: seq, Options: []uint32{option}}
	return t.call(ctx, p.ID, "Polls.Vote", vote, &pb.PollVoteResponse{})
}

// read marks the message as read by the replying resident, starts the typing indicator and schedules the
// reply.
func (t *Town) read(ctx context.Context, c *chat, e *replyJob) error {
	if c.reply != e {
		return nil // The visitor has sent another message.
	}
	if err := t.readAndReact(ctx, c, e.by, e); err != nil {
		return err
	}
	e.text = t.pick(t.Script.answersOf(e.by.Person, e.about))
	t.after(typingTime(e.text), func(ctx context.Context) error { return t.answer(ctx, c, e) })
	return t.call(ctx, e.by.ID, "Typing.Type", &pb.TypeRequest{ConversationId: c.id}, &pb.TypeResponse{})
}

// pick returns one of the least used lines at random.
func (t *Town) pick(lines []string) string {
	least := slices.MinFunc(lines, func(a, b string) int { return t.said[a] - t.said[b] })
	fresh := slices.DeleteFunc(slices.Clone(lines), func(l string) bool { return t.said[l] > t.said[least] })
	line := fresh[t.rng.IntN(len(fresh))]
	t.said[line]++
	return line
}

// answer sends the pending reply. In a group it quotes the visitor's message, because other messages may
// have arrived since.
func (t *Town) answer(ctx context.Context, c *chat, e *replyJob) error {
	if c.reply != e {
		return nil
	}
	c.reply = nil
	req := &pb.SendRequest{ConversationId: c.id, RequestId: rand.Text(), Content: pb.TextContent(e.text), LastSeenSeq: math.MaxUint64}
	if c.Chat != nil && c.Kind != "direct" {
		req.Reply = &pb.Reply{Seq: e.seq}
	}
	return t.call(ctx, e.by.ID, "Messages.Send", req, &pb.SendResponse{})
}
