package assistants

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// A Quote is the JSON form of a message in a prompt. The model receives no other information about the
// message.
type Quote struct {
	Source    int          `json:"source,omitempty"`
	Dialog    int          `json:"dialog,omitempty"` // set only by the AI API's tools
	Chat      string       `json:"chat,omitempty"`
	From      string       `json:"from,omitempty"`
	Asker     bool         `json:"is_the_asker,omitempty"`
	At        string       `json:"at,omitempty"`
	Text      string       `json:"text,omitempty"`
	IsComment bool         `json:"is_comment,omitempty"`
	CommentOn int          `json:"comment_on,omitempty"` // source number of the parent post, if it is in the prompt
	Dates     []occurrence `json:"event_dates,omitempty"`
	Zone      string       `json:"zone,omitempty"`

	Where *pb.AnswerSource `json:"-"` // nil if the line does not quote a message
}

// occurrence is one date of a meetup, in the meetup's time zone.
type occurrence struct {
	Starts    string `json:"starts"`
	Ends      string `json:"ends"`
	CalledOff bool   `json:"cancelled,omitempty"`
}

// QuoteOf converts a passage to a Quote, given the ID and name of its conversation.
func QuoteOf(in uint64, name string, p *pb.Passage) Quote {
	q := Quote{
		Chat:  name,
		From:  p.From,
		Asker: p.Own,
		At:    FormatTime(p.At),
		Text:  p.Text,
		Zone:  p.Zone,
		Where: &pb.AnswerSource{ConversationId: in, Seq: p.Seq},
	}
	q.IsComment = p.Thread != 0
	if q.IsComment {
		q.Where = &pb.AnswerSource{ConversationId: p.Thread, Seq: p.Seq, ParentId: in, Post: p.Post}
	}
	for _, d := range p.Dates {
		zone := cmp.Or(entity.Zone(p.Zone), time.UTC)
		q.Dates = append(q.Dates, occurrence{formatTimeIn(d.StartsAt, zone), formatTimeIn(d.EndsAt, zone), d.Cancelled})
	}
	return q
}

// FormatTime formats a Unix time in milliseconds for a prompt, as in "Mon 2006-01-02 15:04 UTC".
func FormatTime(millis int64) string { return formatTimeIn(millis, time.UTC) }

func formatTimeIn(millis int64, zone *time.Location) string {
	return time.UnixMilli(millis).In(zone).Format("Mon 2006-01-02 15:04 MST")
}

// ReadsOf returns the requests that read the messages covered by g, one per conversation.
func ReadsOf(g *pb.Grant) (reads []*pb.ReadPassagesRequest) {
	if g.Scope == pb.Grant_CONVERSATION {
		return []*pb.ReadPassagesRequest{{ConversationId: g.ConversationId, Since: g.Since, Before: g.Before}}
	}
	for _, m := range g.Messages {
		i := slices.IndexFunc(reads, func(r *pb.ReadPassagesRequest) bool { return r.ConversationId == m.ConversationId })
		if i < 0 {
			i = len(reads)
			reads = append(reads, &pb.ReadPassagesRequest{ConversationId: m.ConversationId})
		}
		reads[i].Seqs = append(reads[i].Seqs, m.Seq)
	}
	return reads
}

// GrantValid reports whether g is still unexpired. A single-use grant remains valid for the question that
// consumed it.
func (pl *Pipeline) GrantValid(g *pb.Grant) bool {
	return g.Once || pl.w.node.Now().UnixMilli() < g.Until
}

// Read returns the requested messages that the model is currently allowed to see. Apart from the chat
// history, it is the model's only source of other users' messages and names.
//
// req.Bytes and req.Max must be set. Comments are returned after posts. Posts and comments each get half
// of the limits, plus any share that the other leaves unused.
func (pl *Pipeline) Read(req *pb.ReadPassagesRequest) (*pb.ReadPassagesResponse, error) {
	for _, g := range pl.Grants {
		if pl.GrantValid(g) {
			req.Grants = append(req.Grants, g.Id)
		}
	}
	read, err := Call[*pb.ReadPassagesResponse](pl.As, req)
	if err == nil && read.Discussed {
		err = pl.addComments(req, read)
	}
	if err != nil {
		return nil, err
	}
	// Omit forbidden messages rather than rejecting the question. Otherwise, one message could disable the
	// assistant for a whole chat.
	leaveOut(read, func(p *pb.Passage) bool { return pl.forbids(p.Text) })
	read.Name = pl.unlessForbidden(read.Name)
	for _, p := range read.Passages {
		p.From = pl.unlessForbidden(p.From)
	}
	return read, nil
}

// forbids reports whether the tenant's local moderation rules block text.
func (pl *Pipeline) forbids(text string) bool { return pl.Reviewer.Forbids(text, pl.Strict) }

// unlessForbidden returns name, or "" if the moderation rules block it.
func (pl *Pipeline) unlessForbidden(name string) string {
	if pl.forbids(name) {
		return ""
	}
	return name
}

func (pl *Pipeline) addComments(req *pb.ReadPassagesRequest, posts *pb.ReadPassagesResponse) error {
	rest := proto.CloneOf(req)
	bytes := bytesOf(posts.Passages)
	rest.Comments = true
	rest.Bytes = max(1, req.Bytes/2, req.Bytes-bytes)
	rest.Max = max(1, req.Max/2, req.Max-uint32(len(posts.Passages)))
	comments, err := Call[*pb.ReadPassagesResponse](pl.As, rest)
	if err != nil {
		return err
	}
	bytes += bytesOf(comments.Passages)
	for len(posts.Passages) > 0 && (bytes > req.Bytes || len(posts.Passages)+len(comments.Passages) > int(req.Max)) {
		bytes -= bytesOf(posts.Passages[:1])
		posts.Passages = posts.Passages[1:]
		posts.Partial = true
	}
	posts.Passages = append(posts.Passages, comments.Passages...)
	posts.Name = cmp.Or(posts.Name, comments.Name)
	posts.LeftOut = posts.LeftOut + comments.LeftOut
	posts.Partial = posts.Partial || comments.Partial
	return nil
}

func bytesOf(passages []*pb.Passage) (bytes uint32) {
	for _, p := range passages {
		bytes += uint32(len(p.Text))
	}
	return bytes
}

func leaveOut(read *pb.ReadPassagesResponse, which func(*pb.Passage) bool) {
	kept := slices.DeleteFunc(read.Passages, which)
	read.LeftOut += uint32(len(read.Passages) - len(kept))
	read.Passages = kept
}

// SourceNumber sets q.Source to the message's number in the receipt, or to the next unused number if it
// has not been cited yet. It also sets q.CommentOn.
func (pl *Pipeline) SourceNumber(q *Quote) {
	if q.Where != nil {
		q.Source = cmp.Or(pl.sourceOf(q.Where.ConversationId, q.Where.Seq), len(pl.Receipt.Sources)+1)
		q.CommentOn = pl.sourceOf(q.Where.ParentId, q.Where.Post)
	}
}

// sourceOf returns a message's 1-based number in the receipt, or 0 if it has not been cited.
func (pl *Pipeline) sourceOf(in, seq uint64) int {
	return 1 + slices.IndexFunc(pl.Receipt.Sources, func(s *pb.AnswerSource) bool { return s.ConversationId == in && s.Seq == seq })
}

// Cite records in the receipt that q is sent to the model. Call SourceNumber on q immediately before.
func (pl *Pipeline) Cite(q Quote) {
	if q.Source > len(pl.Receipt.Sources) {
		pl.Receipt.Sources = append(pl.Receipt.Sources, q.Where)
	}
	pl.RecordDataKind(pb.AnswerReceipt_MESSAGES)
	if q.From != "" || strings.Contains(q.Text, "@") {
		pl.RecordDataKind(pb.AnswerReceipt_NAMES)
	}
}
