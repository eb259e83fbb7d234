package demo

import (
	"context"
	"crypto/rand"
	"math"
	"regexp"
	"slices"
	"strings"
	"unicode/utf16"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/pb"
)

// action is an API call to make as the user named in by.
type action struct {
	by, method string
	req, resp  proto.Message
}

// sendLine sends a conversation's next line and returns its follow-up calls, such as reactions. A line
// that fails is skipped, so that an error cannot stall the script.
func (t *Town) sendLine(ctx context.Context, c *chat) ([]action, error) {
	i := c.next
	l := &c.Lines[i]
	c.next++
	var err error
	switch {
	case len(l.Images) > 0:
		c.seqs[i], err = t.makeAlbum(ctx, c, l)
	case l.Meetup != nil:
		c.seqs[i], err = t.announce(ctx, c, l)
	case len(l.Options) > 0:
		poll := &pb.CreatePollRequest{ConversationId: c.id, RequestId: rand.Text(), Question: l.Text, Multiple: l.severalVotes(), Readers: l.readers()}
		poll.LastSeenSeq = math.MaxUint64
		for _, o := range l.Options {
			poll.Options = append(poll.Options, o.Text)
		}
		made := &pb.CreatePollResponse{}
		err = t.call(ctx, l.By, "Polls.Create", poll, made)
		c.seqs[i] = made.Seq
	default:
		req := &pb.SendRequest{ConversationId: c.id, RequestId: rand.Text(), Content: t.contentOf(ctx, l), Readers: l.readers()}
		req.LastSeenSeq = math.MaxUint64 // Each author has read the script so far.
		if seq := c.lastOf(l.Reply, i); seq != 0 {
			req.Reply = &pb.Reply{Seq: seq}
		}
		sent := &pb.SendResponse{}
		err = t.call(ctx, l.By, "Messages.Send", req, sent)
		c.seqs[i] = sent.Seq
	}
	if err != nil {
		return nil, err
	}
	c.heard = max(c.heard, c.seqs[i]) // Keeps residents from replying to a visitor's scripted lines.
	return c.actionsOf(l, c.seqs[i]), nil
}

// actionsOf returns a line's follow-up calls: edit, pin, votes, views, reactions and revoke.
func (c *chat) actionsOf(l *Line, seq uint64) []action {
	var actions []action
	if l.Edit != "" {
		req := &pb.EditRequest{ConversationId: c.id, Seq: seq, Content: pb.TextContent(l.Edit)}
		actions = append(actions, action{l.By, "Messages.Edit", req, &pb.EditResponse{}})
	}
	if l.Pin {
		actions = append(actions, action{c.With[0], "Pins.Pin", &pb.PinRequest{ConversationId: c.id, Seq: seq}, &pb.PinResponse{}})
	}
	for voter, options := range l.votes() {
		req := &pb.PollVoteRequest{ConversationId: c.id, Seq: seq, Options: options}
		actions = append(actions, action{voter, "Polls.Vote", req, &pb.PollVoteResponse{}})
	}
	for _, r := range l.Reactions {
		for _, user := range r.By {
			if c.Kind == "channel" { // A view also counts for earlier posts, so the oldest have the most.
				actions = append(actions, action{user, "Channels.View", &pb.ViewRequest{ConversationId: c.id, Seq: seq}, &pb.ViewResponse{}})
			}
			req := &pb.ReactRequest{ConversationId: c.id, Seq: seq, Emoji: []string{r.Emoji}}
			actions = append(actions, action{user, "Reactions.React", req, &pb.ReactResponse{}})
		}
	}
	if l.Revoke {
		actions = append(actions, action{l.By, "Messages.Revoke", &pb.RevokeRequest{ConversationId: c.id, Seq: seq}, &pb.RevokeResponse{}})
	}
	return actions
}

// votes returns the 1-based poll options that each user votes for.
func (l *Line) votes() map[string][]uint32 {
	votes := map[string][]uint32{}
	for i, o := range l.Options {
		for _, user := range o.Voters {
			votes[user] = append(votes[user], uint32(i+1))
		}
	}
	return votes
}

func (l *Line) severalVotes() bool {
	for _, options := range l.votes() {
		if len(options) > 1 {
			return true
		}
	}
	return false
}

// lastOf returns the seq of user's last message before the given line, or 0 if there is none.
func (c *chat) lastOf(user string, line int) uint64 {
	for i := line - 1; i >= 0 && user != ""; i-- {
		if c.Lines[i].By == user {
			return c.seqs[i]
		}
	}
	return 0
}

// photoWidth and photoHeight are the size of every image in the script, in pixels.
const photoWidth, photoHeight = 960, 640

// contentOf builds the message content for a line, uploading its photo if necessary.
func (t *Town) contentOf(ctx context.Context, l *Line) *pb.Content {
	if l.Sticker != "" {
		return &pb.Content{Type: &pb.Content_Sticker{Sticker: &pb.Sticker{Media: &pb.Media{Ref: l.Sticker}}}}
	}
	if scenes[l.Photo] != nil {
		media, err := t.upload(ctx, t.people[l.By], l.Photo)
		t.report(ctx, err)
		if err != nil { // Uploads may be disabled.
			return pb.TextContent(l.Text)
		}
		return &pb.Content{Type: &pb.Content_Image{Image: &pb.Image{Media: media, Caption: l.Text}}}
	}
	if l.Photo != "" {
		image := &pb.Image{Media: &pb.Media{Ref: l.Photo, Mime: "image/svg+xml"}, Width: photoWidth, Height: photoHeight, Caption: l.Text}
		return &pb.Content{Type: &pb.Content_Image{Image: image}}
	}
	content := pb.TextContent(l.Text)
	text := content.GetText()
	if p := l.Preview; p != nil {
		media, err := t.upload(ctx, t.people[l.By], p.Scene)
		t.report(ctx, err) // The preview works without its image.
		text.Preview = &pb.Link{Url: webLink.FindString(l.Text), Title: p.Title, Description: p.Description, Media: media}
	}
	for _, id := range l.Mentions {
		name := "@" + t.people[id].FirstName
		before, _, _ := strings.Cut(l.Text, name)
		text.Entities = append(text.Entities, &pb.TextEntity{Type: "mention", Value: id, Offset: utf16Len(before), Length: utf16Len(name)})
	}
	for _, f := range l.Formats {
		before, _, _ := strings.Cut(l.Text, f.Text)
		text.Entities = append(text.Entities, &pb.TextEntity{Type: f.Type, Offset: utf16Len(before), Length: utf16Len(f.Text)})
	}
	for _, at := range hashtag.FindAllStringIndex(l.Text, -1) {
		text.Entities = append(text.Entities, &pb.TextEntity{Type: "hashtag", Offset: utf16Len(l.Text[:at[0]]), Length: utf16Len(l.Text[at[0]:at[1]])})
	}
	return content
}

var (
	hashtag = regexp.MustCompile(`#\pL+`)
	webLink = regexp.MustCompile(`https://\S+`)
)

// utf16Len returns the length of text in UTF-16 code units, the unit of text entity offsets.
func utf16Len(text string) uint32 { return uint32(len(utf16.Encode([]rune(text)))) }

// lineOf returns the index of the script line that produced e, or -1.
func (c *chat) lineOf(e *pb.Event) int {
	sent := messageOf(e)
	if sent == nil {
		return -1
	}
	text := sent.Content.GetText().GetText() + sent.Content.GetImage().GetCaption() + sent.Content.GetSticker().GetEmoji()
	text, _, _ = strings.Cut(text, "\n") // Drop the options that follow a poll's question.
	return slices.IndexFunc(c.Lines, func(l Line) bool {
		by := e.By == l.By || e.By == "" // Channel posts have no author.
		return by && (text == l.Text || text != "" && text == l.Edit || sent.Revoked && l.Revoke)
	})
}

// messageOf returns the message that an event contains, or nil.
func messageOf(e *pb.Event) *pb.MessageSent {
	sent := &pb.MessageSent{}
	if e.Type != sentType || sent.UnmarshalVT(e.Body) != nil {
		return nil
	}
	return sent
}

// sentType is the event type number of MessageSent.
var sentType = proto.GetExtension((&pb.MessageSent{}).ProtoReflect().Descriptor().Options(), pb.E_Event).(*pb.EventType).Number
