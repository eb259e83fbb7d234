package conversation

import (
	"slices"

	"kith/actors/entity"
	"kith/actors/pb"
)

// An assistant's answer can repeat all that its model was shown. So it leaves the server only while the authors of all that allow it.

// maxQuoted bounds the authors that an answer remembers, and those whom one EgressFilter asks. Beyond it, an answer stays here.
// 400 cost half of query_asks at most.
const maxQuoted = 400

// quotedAuthorsFunc returns the authors whose text the assistant answer at seq may quote.
type quotedAuthorsFunc func(v entity.Viewer, seq uint64) []*pb.QuotedAuthor

// DefineQuotedAuthors says how to find those whose words the answer at a seq may repeat.
func DefineQuotedAuthors(authors quotedAuthorsFunc) entity.Part {
	return entity.Define("assistants", authors)
}

type authorKey struct {
	in, copy uint64
	member   uint32
}

func keyOfAuthor(a *pb.QuotedAuthor) authorKey { return authorKey{a.ConversationId, a.Copy, a.Member} }

// DedupAuthors returns authors as an answer remembers them. It changes the slice.
func DedupAuthors(authors []*pb.QuotedAuthor) []*pb.QuotedAuthor {
	seen := map[authorKey]bool{}
	return slices.DeleteFunc(authors, func(a *pb.QuotedAuthor) bool {
		drop := seen[keyOfAuthor(a)] || len(seen) > maxQuoted
		seen[keyOfAuthor(a)] = true
		return drop
	})
}

// Authors returns those whose words are in a message that may leave.
func (o *EgressFilter) Authors(e *entity.Event, sent *pb.MessageSent) []*pb.QuotedAuthor {
	all := o.quotedBy(e.Seq, sent)
	if !entity.IsAssistant(e.By) {
		m, _ := Member(o.v, e.By) // Without a signature, the conversation stands for the author.
		all = append(all, &pb.QuotedAuthor{ConversationId: o.v.Self().ID, Member: m.GetNumber()})
	}
	if sent.Forwarded != nil {
		all = append(all, &pb.QuotedAuthor{ConversationId: o.v.Self().ID, Copy: e.Seq})
	}
	return all
}

func (o *EgressFilter) quotedBy(seq uint64, sent *pb.MessageSent) []*pb.QuotedAuthor {
	if authors, defined := entity.Defined[quotedAuthorsFunc](o.v, "assistants"); defined && sent.Generated != nil && !sent.Generated.Notice {
		return authors(o.v, seq)
	}
	return nil
}

// mayRepeat is the part of Check for answers. A copy does not know whom its original quotes, nor who has asked.
func (o *EgressFilter) mayRepeat(seq uint64, sent *pb.MessageSent) bool {
	if sent.Forwarded != nil {
		return sent.Generated == nil || sent.Generated.Notice
	}
	return !slices.ContainsFunc(o.quotedBy(seq, sent), func(a *pb.QuotedAuthor) bool { return !o.Allows(a) })
}

// Allows reports whether an author, and their conversation, let the caller send their words away.
func (o *EgressFilter) Allows(a *pb.QuotedAuthor) bool {
	yes, known := o.quoted[keyOfAuthor(a)]
	switch {
	case known || len(o.quoted) == maxQuoted:
		return yes
	case a.ConversationId != o.v.Self().ID:
		said, _ := entity.Ask[*pb.AuthorAllowsResponse](o.v, a) // Without an answer, they allow nothing.
		yes = said.GetYes()
	case o.protects(o.v.Head().Seq):
	case a.Copy == 0 && a.Member == 0:
		yes = Of(o.v).GetDissolvedAt() == 0
	case a.Copy == 0:
		yes = o.ask(Name(o.v, a.Member)).GetYes()
	case MessageExists(o.v, a.Copy):
		yes = o.ask(o.v.Event(a.Copy).Body.(*pb.MessageSent).Forwarded.GetBy()).GetYes()
	}
	o.quoted[keyOfAuthor(a)] = yes
	return yes
}
