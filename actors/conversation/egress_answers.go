package conversation

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// An assistant's answer can quote any message in the model's context, so it may be sent to an external
// service only while all of those messages' authors allow it, and the messages still exist.

// maxQuoted limits the authors that are stored per answer and checked per EgressFilter. An answer with
// more authors is never sent to an external service. Checking 400 authors uses at most half of query_asks.
const maxQuoted = 400

// maxQuotedMessages is the same limit for the messages of one conversation. It is twice the sources of one answer, and
// half of the lowest step_reads.
const maxQuotedMessages = 1000

// IsAnswer reports whether a message is an assistant's answer, or a copy of one. A message that a user's or the app's agent
// has sent is also labeled as generated, but follows the rules for its author's own messages.
func IsAnswer(sent *pb.MessageSent) bool {
	return sent.Generated != nil && !sent.Generated.Agent && !sent.Generated.External
}

// quotedAuthorsFunc returns the authors whose text the assistant answer at seq may quote.
type quotedAuthorsFunc func(v entity.Viewer, seq uint64) []*pb.QuotedAuthor

// DefineQuotedAuthors registers the function that returns the authors an answer may quote.
func DefineQuotedAuthors(authors quotedAuthorsFunc) entity.Part {
	return entity.Define("assistants", authors)
}

type authorKey struct {
	in, copy uint64
	member   uint32
	hasSeqs  bool
}

func keyOfAuthor(a *pb.QuotedAuthor) authorKey {
	return authorKey{a.ConversationId, a.Copy, a.Member, len(a.Seqs) > 0}
}

// DedupAuthors returns a copy of authors without duplicates, and with one list of messages per conversation. It keeps
// one author or message more than the limit, so that exceeding it remains detectable.
func DedupAuthors(authors []*pb.QuotedAuthor) (unique []*pb.QuotedAuthor) {
	seen := map[authorKey]*pb.QuotedAuthor{}
	for _, a := range authors {
		if first := seen[keyOfAuthor(a)]; first != nil {
			first.Seqs = append(first.Seqs, a.Seqs...)
		} else if len(unique) <= maxQuoted {
			unique = append(unique, proto.CloneOf(a))
			seen[keyOfAuthor(a)] = unique[len(unique)-1]
		}
	}
	for _, a := range unique {
		slices.Sort(a.Seqs)
		a.Seqs = slices.Compact(a.Seqs)
		a.Seqs = a.Seqs[:min(len(a.Seqs), maxQuotedMessages+1)]
	}
	return unique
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
	if authors, defined := entity.Defined[quotedAuthorsFunc](o.v, "assistants"); defined && IsAnswer(sent) && !sent.Generated.Notice {
		return authors(o.v, seq)
	}
	return nil
}

// mayRepeat reports whether all authors that an assistant's answer may quote allow egress. It rejects
// forwarded answers, which record neither the quoted authors nor the user who asked.
func (o *EgressFilter) mayRepeat(seq uint64, sent *pb.MessageSent) bool {
	if sent.Forwarded != nil {
		return !IsAnswer(sent) || sent.Generated.Notice
	}
	return !slices.ContainsFunc(o.quotedBy(seq, sent), func(a *pb.QuotedAuthor) bool { return !o.Allows(a) })
}

// Allows reports whether both the author and the source conversation allow the caller to send the author's
// text to an external service.
func (o *EgressFilter) Allows(a *pb.QuotedAuthor) bool {
	if len(a.Seqs) > 0 && a.ConversationId != o.v.Self().ID {
		return entity.AskOptional[*pb.AuthorAllowsResponse](o.v, a).GetYes()
	}
	if len(a.Seqs) > 0 {
		return !slices.ContainsFunc(a.Seqs, o.isGone)
	}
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
		yes = o.ask(o.v.Event(a.Copy).Body.(*pb.MessageSent).Forwarded.GetBy()).GetYes()
	}
	o.quoted[keyOfAuthor(a)] = yes
	return yes
}

// isGone reports whether a message has been deleted, or is beyond maxQuotedMessages.
func (o *EgressFilter) isGone(seq uint64) bool {
	exists, known := o.existing[seq]
	if !known && len(o.existing) < maxQuotedMessages {
		exists = MessageExists(o.v, seq)
		o.existing[seq] = exists
	}
	return !exists
}
