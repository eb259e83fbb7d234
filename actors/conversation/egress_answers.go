package conversation

import (
	"slices"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// An assistant's answer can quote any message in the model's context, so it may be sent to an external
// service only while all of those messages' authors allow it, and the messages that it cites still exist.

// maxQuoted limits the authors and cited messages that are stored per answer and checked per EgressFilter. An
// answer with more is never sent to an external service. Checking 400 authors uses at most half of query_asks.
const maxQuoted = 400

// quotedAuthorsFunc returns the authors whose text the assistant answer at seq may quote.
type quotedAuthorsFunc func(v entity.Viewer, seq uint64, answer *pb.MessageSent) []*pb.QuotedAuthor

// DefineQuotedAuthors registers the function that returns the authors an answer may quote.
func DefineQuotedAuthors(authors quotedAuthorsFunc) entity.Part {
	return entity.Define("assistants", authors)
}

type authorKey struct {
	in, copy uint64
	member   uint32
}

func keyOfAuthor(a *pb.QuotedAuthor) authorKey { return authorKey{a.ConversationId, a.Copy, a.Member} }

// DedupAuthors removes duplicates in place. It keeps at most maxQuoted+1 authors, so that exceeding the
// limit remains detectable.
func DedupAuthors(authors []*pb.QuotedAuthor) []*pb.QuotedAuthor {
	seen := map[authorKey]bool{}
	return slices.DeleteFunc(authors, func(a *pb.QuotedAuthor) bool {
		drop := seen[keyOfAuthor(a)] || len(seen) > maxQuoted
		seen[keyOfAuthor(a)] = true
		return drop
	})
}

// Authors returns every author whose text may appear in a message that passed Check.
func (o *EgressFilter) Authors(e *entity.Event, sent *pb.MessageSent) []*pb.QuotedAuthor {
	all := o.quotedBy(e.Seq, sent)
	if !entity.IsAssistant(e.By) {
		m, _ := Member(o.v, e.By) // An unsigned post is attributed to the conversation.
		all = append(all, &pb.QuotedAuthor{ConversationId: o.v.Self().ID, Member: m.GetNumber()})
	}
	if sent.Forwarded != nil {
		all = append(all, &pb.QuotedAuthor{ConversationId: o.v.Self().ID, Copy: e.Seq})
	}
	return all
}

func (o *EgressFilter) quotedBy(seq uint64, sent *pb.MessageSent) []*pb.QuotedAuthor {
	if authors, defined := entity.Defined[quotedAuthorsFunc](o.v, "assistants"); defined && sent.Generated != nil && !sent.Generated.Notice {
		return authors(o.v, seq, sent)
	}
	return nil
}

// mayRepeat reports whether all authors that an assistant's answer may quote allow egress. It rejects
// forwarded answers, which record neither the quoted authors nor the user who asked.
func (o *EgressFilter) mayRepeat(seq uint64, sent *pb.MessageSent) bool {
	if sent.Forwarded != nil {
		return sent.Generated == nil || sent.Generated.Notice
	}
	return !slices.ContainsFunc(o.quotedBy(seq, sent), func(a *pb.QuotedAuthor) bool { return !o.Allows(a) })
}

// Allows reports whether both the author and the source conversation allow the caller to send the author's
// text to an external service.
func (o *EgressFilter) Allows(a *pb.QuotedAuthor) bool {
	yes, known := o.quoted[keyOfAuthor(a)]
	switch {
	case known || len(o.quoted) >= maxQuoted:
		return yes
	case a.ConversationId != o.v.Self().ID:
		yes = entity.AskOptional[*pb.AuthorAllowsResponse](o.v, a).GetYes() // Fail closed.
	case o.protects(o.v.Head().Seq):
	case a.Copy == 0 && a.Member == 0:
		yes = Of(o.v).GetDissolvedAt() == 0
	case a.Copy == 0:
		yes = o.ask(Name(o.v, a.Member)).GetYes()
	case MessageExists(o.v, a.Copy):
		forwarded := o.v.Event(a.Copy).Body.(*pb.MessageSent).Forwarded
		yes = forwarded == nil || o.ask(forwarded.By).GetYes()
	}
	o.quoted[keyOfAuthor(a)] = yes
	return yes
}
