package assistants

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"kith/actors/entity"
	"kith/actors/pb"
)

// A Quote is a message as a line of what a model is shown. Its fields are all that a model learns of one.
type Quote struct {
	Source    int          `json:"source,omitempty"`
	Dialog    int          `json:"dialog,omitempty"` // only for the tools of the AI API
	Chat      string       `json:"chat,omitempty"`
	From      string       `json:"from,omitempty"`
	Asker     bool         `json:"is_the_asker,omitempty"`
	At        string       `json:"at,omitempty"`
	Text      string       `json:"text,omitempty"`
	IsComment bool         `json:"is_comment,omitempty"`
	CommentOn int          `json:"comment_on,omitempty"` // the source of its post, if the model has that
	Dates     []occurrence `json:"event_dates,omitempty"`
	Zone      string       `json:"zone,omitempty"`

	Where *pb.AnswerSource `json:"-"` // nil: the line quotes nothing
}

// occurrence is one date of a meetup, in the meetup's time zone.
type occurrence struct {
	Starts    string `json:"starts"`
	Ends      string `json:"ends"`
	CalledOff bool   `json:"cancelled,omitempty"`
}

// QuoteOf returns the line for a passage that was read in a conversation with a name.
func QuoteOf(in uint64, name string, p *pb.Passage) Quote {
	q := Quote{Chat: name, From: p.From, Asker: p.Own, At: FormatTime(p.At), Text: p.Text, Zone: p.Zone, Where: &pb.AnswerSource{ConversationId: in, Seq: p.Seq}}
	if q.IsComment = p.Thread != 0; q.IsComment {
		q.Where = &pb.AnswerSource{ConversationId: p.Thread, Seq: p.Seq, ParentId: in, Post: p.Post}
	}
	for _, d := range p.Dates {
		zone := cmp.Or(entity.Zone(p.Zone), time.UTC)
		q.Dates = append(q.Dates, occurrence{formatTimeIn(d.StartsAt, zone), formatTimeIn(d.EndsAt, zone), d.Cancelled})
	}
	return q
}

// FormatTime spells a time in Unix milliseconds for a model.
func FormatTime(millis int64) string { return formatTimeIn(millis, time.UTC) }

func formatTimeIn(millis int64, zone *time.Location) string {
	return time.UnixMilli(millis).In(zone).Format("Mon 2006-01-02 15:04 MST")
}

// ReadsOf returns the requests for the messages of a grant, one for each conversation.
func ReadsOf(g *pb.Grant) (reads []*pb.ReadPassagesRequest) {
	if g.Scope == pb.Grant_CONVERSATION {
		return []*pb.ReadPassagesRequest{{ConversationId: g.ConversationId, Since: g.Since, Before: g.Before}}
	}
	for _, m := range g.Messages {
		i := slices.IndexFunc(reads, func(r *pb.ReadPassagesRequest) bool { return r.ConversationId == m.ConversationId })
		if i < 0 {
			i, reads = len(reads), append(reads, &pb.ReadPassagesRequest{ConversationId: m.ConversationId})
		}
		reads[i].Seqs = append(reads[i].Seqs, m.Seq)
	}
	return reads
}

// GrantValid reports whether a grant of the question has not run out since. One for a single question is used up by it.
func (pl *Pipeline) GrantValid(g *pb.Grant) bool {
	return g.Once || pl.w.node.Now().UnixMilli() < g.Until
}

// Read returns messages as the model may see them now. No text or name of others gets to it in another way but the history. The
// request must have its Bytes and Most. Posts are followed by their comments: each of the two gets half of the room, and
// what the other does not need.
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
	// To refuse the question instead would let one message silence the assistant for a chat.
	leaveOut(read, func(p *pb.Passage) bool { return pl.forbids(p.Text) })
	read.Name = pl.unlessForbidden(read.Name)
	for _, p := range read.Passages {
		p.From = pl.unlessForbidden(p.From)
	}
	return read, nil
}

// forbids reports whether the rules would block a text as a question.
func (pl *Pipeline) forbids(text string) bool { return pl.Reviewer.Forbids(text, pl.Strict) }

// unlessForbidden returns a name, or nothing if the rules forbid it.
func (pl *Pipeline) unlessForbidden(name string) string {
	if pl.forbids(name) {
		return ""
	}
	return name
}

func (pl *Pipeline) addComments(req *pb.ReadPassagesRequest, posts *pb.ReadPassagesResponse) error {
	rest, bytes := req.CloneVT(), bytesOf(posts.Passages)
	rest.Comments, rest.Bytes, rest.Max = true, max(1, req.Bytes/2, req.Bytes-bytes), max(1, req.Max/2, req.Max-uint32(len(posts.Passages)))
	comments, err := Call[*pb.ReadPassagesResponse](pl.As, rest)
	if err != nil {
		return err
	}
	bytes += bytesOf(comments.Passages)
	for len(posts.Passages) > 0 && (bytes > req.Bytes || len(posts.Passages)+len(comments.Passages) > int(req.Max)) {
		bytes -= bytesOf(posts.Passages[:1])
		posts.Passages, posts.Partial = posts.Passages[1:], true
	}
	posts.Passages, posts.Name = append(posts.Passages, comments.Passages...), cmp.Or(posts.Name, comments.Name)
	posts.LeftOut, posts.Partial = posts.LeftOut+comments.LeftOut, posts.Partial || comments.Partial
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
	read.Passages, read.LeftOut = kept, read.LeftOut+uint32(len(read.Passages)-len(kept))
}

// SourceNumber gives a quote the number that it has in the receipt, or that Cite would give it.
func (pl *Pipeline) SourceNumber(q *Quote) {
	if q.Where != nil {
		q.Source, q.CommentOn = cmp.Or(pl.sourceOf(q.Where.ConversationId, q.Where.Seq), len(pl.Receipt.Sources)+1), pl.sourceOf(q.Where.ParentId, q.Where.Post)
	}
}

// sourceOf returns the number of a message in the receipt, or 0.
func (pl *Pipeline) sourceOf(in, seq uint64) int {
	return 1 + slices.IndexFunc(pl.Receipt.Sources, func(s *pb.AnswerSource) bool { return s.ConversationId == in && s.Seq == seq })
}

// Cite notes in the receipt that the model is shown a quote, which has just got its number.
func (pl *Pipeline) Cite(q Quote) {
	if q.Source > len(pl.Receipt.Sources) {
		pl.Receipt.Sources = append(pl.Receipt.Sources, q.Where)
	}
	if pl.RecordDataKind(pb.AnswerReceipt_MESSAGES); q.From != "" || strings.Contains(q.Text, "@") {
		pl.RecordDataKind(pb.AnswerReceipt_NAMES)
	}
}
