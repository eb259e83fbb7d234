package assistants

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/internal/llm/moderation"
)

// A Reader reads messages for a model within a user's grants, and records them in a receipt. It serves one question, or
// one tool call of an agent. It is not safe for concurrent use.
type Reader struct {
	Reviewer *moderation.Reviewer
	As       Caller
	Strict   bool        // the user is a minor
	Grants   []*pb.Grant // the user's grants when the question or call was admitted
	Receipt  *pb.AnswerReceipt
	// Truncated is set when a read or search of a Range may have missed messages.
	Truncated bool

	now func() time.Time
}

// NewReader returns a Reader without grants, and with an empty receipt.
func (w *Worker) NewReader(tenant entity.Tenant, as Caller) Reader {
	return Reader{Reviewer: w.Reviewer(tenant), As: as, Receipt: &pb.AnswerReceipt{}, now: func() time.Time { return w.node.Now() }}
}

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
	Dates     []Occurrence `json:"event_dates,omitempty"`
	Zone      string       `json:"zone,omitempty"`

	Where *pb.AnswerSource `json:"-"` // nil if the line does not quote a message
	Time  int64            `json:"-"` // At in Unix milliseconds
}

// An Occurrence is one date of a meetup, in the meetup's time zone.
type Occurrence struct {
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
		Time:  p.At,
		Where: &pb.AnswerSource{ConversationId: in, Seq: p.Seq},
	}
	q.IsComment = p.Thread != 0
	if q.IsComment {
		q.Where = &pb.AnswerSource{ConversationId: p.Thread, Seq: p.Seq, ParentId: in, Post: p.Post}
	}
	for _, d := range p.Dates {
		zone := cmp.Or(entity.Zone(p.Zone), time.UTC)
		q.Dates = append(q.Dates, Occurrence{formatTimeIn(d.StartsAt, zone), formatTimeIn(d.EndsAt, zone), d.Cancelled})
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
func (r *Reader) GrantValid(g *pb.Grant) bool {
	return g.Once || r.now().UnixMilli() < g.Until
}

// Read returns the requested messages that the model is currently allowed to see. Apart from the chat
// history, it is the model's only source of other users' messages and names.
//
// req.Bytes and req.Max must be set. Comments are returned after posts. Posts and comments each get half
// of the limits, plus any share that the other leaves unused.
func (r *Reader) Read(req *pb.ReadPassagesRequest) (*pb.ReadPassagesResponse, error) {
	for _, g := range r.Grants {
		if r.GrantValid(g) {
			req.Grants = append(req.Grants, g.Id)
		}
	}
	read, err := Call[*pb.ReadPassagesResponse](r.As, req)
	if err == nil && read.Discussed {
		err = r.addComments(req, read)
	}
	if err != nil {
		return nil, err
	}
	// Omit forbidden messages rather than rejecting the question. Otherwise, one message could disable the
	// assistant for a whole chat.
	leaveOut(read, func(p *pb.Passage) bool { return r.forbids(p.Text) })
	read.Name = r.unlessForbidden(read.Name)
	for _, p := range read.Passages {
		p.From = r.unlessForbidden(p.From)
	}
	return read, nil
}

// forbids reports whether the tenant's local moderation rules block text.
func (r *Reader) forbids(text string) bool { return r.Reviewer.Forbids(text, r.Strict) }

// unlessForbidden returns name, or "" if the moderation rules block it.
func (r *Reader) unlessForbidden(name string) string {
	if r.forbids(name) {
		return ""
	}
	return name
}

func (r *Reader) addComments(req *pb.ReadPassagesRequest, posts *pb.ReadPassagesResponse) error {
	rest := proto.CloneOf(req)
	bytes := bytesOf(posts.Passages)
	rest.Comments = true
	rest.Bytes = max(1, req.Bytes/2, req.Bytes-bytes)
	rest.Max = max(1, req.Max/2, req.Max-uint32(len(posts.Passages)))
	comments, err := Call[*pb.ReadPassagesResponse](r.As, rest)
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
func (r *Reader) SourceNumber(q *Quote) {
	if q.Where != nil {
		q.Source = cmp.Or(r.sourceOf(q.Where.ConversationId, q.Where.Seq), len(r.Receipt.Sources)+1)
		q.CommentOn = r.sourceOf(q.Where.ParentId, q.Where.Post)
	}
}

// sourceOf returns a message's 1-based number in the receipt, or 0 if it has not been cited.
func (r *Reader) sourceOf(in, seq uint64) int {
	return 1 + slices.IndexFunc(r.Receipt.Sources, func(s *pb.AnswerSource) bool { return s.ConversationId == in && s.Seq == seq })
}

// Cite records in the receipt that q is sent to the model. Call SourceNumber on q immediately before.
func (r *Reader) Cite(q Quote) {
	if q.Source > len(r.Receipt.Sources) {
		r.Receipt.Sources = append(r.Receipt.Sources, q.Where)
	}
	r.RecordDataKind(pb.AnswerReceipt_MESSAGES)
	if q.From != "" || strings.Contains(q.Text, "@") {
		r.RecordDataKind(pb.AnswerReceipt_NAMES)
	}
}

// RecordDataKind records in the receipt that a category of data is sent to the model.
func (r *Reader) RecordDataKind(field pb.AnswerReceipt_Field) {
	if i, had := slices.BinarySearch(r.Receipt.Fields, field); !had {
		r.Receipt.Fields = slices.Insert(r.Receipt.Fields, i, field)
	}
}
