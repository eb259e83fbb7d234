package conversation

import (
	"cmp"
	"iter"
	"slices"
	"strings"
	"unicode/utf16"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// maxMentionsAsked limits the mentioned users that one EgressFilter looks up. Further mentions are
// anonymized.
const maxMentionsAsked = 100

// EgressFilter decides which messages the caller may send to an external model, translator or
// transcriber. It is the only place for that decision.
//
// It caches each author's permission. Check again with a new filter after every wait, so that a
// message that was deleted or restricted meanwhile is not sent.
//
// Its results depend on the order of calls, so do not share it between the branches of entity.Each. To check
// several messages, call Prefetch and then use an ordinary loop.
type EgressFilter struct {
	v      *entity.View
	among  uint64                  // the conversation whose members may be acquainted with the caller
	parent *pb.IsProtectedResponse // protection status of the thread's post; nil outside threads
	people map[string]*pb.AllowsShowingResponse
	named  map[string]string  // cached first names of mentioned users; empty if anonymized
	quoted map[authorKey]bool // cached results of Allows
	asked  int

	existing map[uint64]bool // cached results of isGone, inverted
}

// NewEgressFilter returns the EgressFilter for the caller.
func NewEgressFilter(v *entity.View) *EgressFilter {
	o := &EgressFilter{v: v, among: v.Self().ID, people: map[string]*pb.AllowsShowingResponse{}, named: map[string]string{}, quoted: map[authorKey]bool{}}
	o.existing = map[uint64]bool{}
	if !IsThread(v) {
		return o
	}
	o.among = Of(v).ParentId
	above := entity.AskOptional[*pb.IsProtectedResponse](v, &pb.IsProtectedRequest{ConversationId: Of(v).ParentId, Seq: Of(v).Post})
	o.parent = cmp.Or(above, &pb.IsProtectedResponse{Yes: true}) // Fail closed.
	return o
}

// Check returns an error if a message must not leave the server. The caller must be able to read
// the message.
//
// Its author must allow egress, and so must the original author of a forwarded message. An erased
// author allows nothing. A message may be unsigned, but a forwarded copy must name its author:
// copies omit the names of minors and of users who block or hide.
func (o *EgressFilter) Check(e *entity.Event, sent *pb.MessageSent) error {
	if err := o.CheckRetention(e.Seq, sent); err != nil {
		return err
	}
	entity.PrefetchTogether(o.v, func() { o.prefetchMessage(e, sent) })
	if e.HasAuthor() && !o.ask(e.By).GetYes() || sent.Forwarded != nil && !o.ask(sent.Forwarded.By).GetYes() {
		return errAuthorDisallowsAI
	}
	if !o.mayRepeat(e.Seq, sent) {
		return errAnswerQuotesRestrictedContent
	}
	return nil
}

// CheckRetention is the part of Check that no permission overrides: it rejects encrypted,
// ephemeral and protected messages.
func (o *EgressFilter) CheckRetention(seq uint64, sent *pb.MessageSent) error {
	switch {
	case Of(o.v).GetEncrypted():
		return ErrEncryptedChatUnsupported
	case o.protects(seq):
		return errProtectedChatDisallowsAI
	case o.parent.GetEphemeral() || IsEphemeral(sent):
		return errDisappearingMessageDisallowsAI
	}
	return nil
}

func (o *EgressFilter) protects(seq uint64) bool {
	return o.parent.GetYes() || o.parent == nil && RequireUnprotected(o.v, seq) != nil
}

// IsEphemeral reports whether a message has an auto-delete timer, was forwarded from a message that had
// one, or is a view-once image.
func IsEphemeral(sent *pb.MessageSent) bool {
	return sent.AutoDeleteSeconds != 0 || sent.Forwarded.GetEphemeral() || sent.Content.GetImage().GetOnce()
}

// RedactedText returns the text of c for an external service, with each mention replaced by the user's
// first name or by "somebody".
func (o *EgressFilter) RedactedText(c *pb.Content) string {
	all := slices.DeleteFunc(slices.Clone(TextOf(c).GetEntities()), func(e *pb.TextEntity) bool { return e.Type != mention })
	if len(all) == 0 {
		return PlainText(c)
	}
	slices.SortStableFunc(all, func(a, b *pb.TextEntity) int { return cmp.Compare(a.Offset, b.Offset) })
	o.prefetchMentions(c)
	var b strings.Builder
	units := utf16.Encode([]rune(PlainText(c)))
	done := uint32(0)
	for _, m := range all {
		if m.Offset >= done {
			b.WriteString(string(utf16.Decode(units[done:m.Offset])))
			b.WriteString("@" + cmp.Or(o.mentioned(m.Value), "somebody"))
		}
		done = max(done, m.Offset+m.Length)
	}
	return b.String() + string(utf16.Decode(units[done:]))
}

// Author returns the first name of the author of a message that passed Check, or "".
func (o *EgressFilter) Author(e *entity.Event) string {
	return o.ask(e.By).GetFirstName()
}

// QueryCount returns the number of user lookups that the filter has made.
func (o *EgressFilter) QueryCount() int { return o.asked }

// mentioned returns a mentioned user's first name, or "" if they do not allow sharing it. It looks up only
// users who are acquainted with the caller here or were already checked as authors. Otherwise, mentioning
// an arbitrary ID would reveal whether that user is a minor or has blocked the caller.
func (o *EgressFilter) mentioned(user string) string {
	if _, known := o.people[user]; known || user == o.v.Caller().User || entity.IsAssistant(user) {
		return o.ask(user).GetFirstName()
	}
	name, seen := o.named[user]
	if !seen && len(o.named) < maxMentionsAsked {
		if entity.ValidUserID(user) && o.isAcquainted(user) {
			name = o.allows(user, true).GetFirstName()
		}
		o.named[user] = name
	}
	return name
}

// ask returns user's egress permission for the caller, and caches it. A rejected query counts as a denial.
// Most users allow everyone, so acquaintance is checked only after a denial.
func (o *EgressFilter) ask(user string) *pb.AllowsShowingResponse {
	said, known := o.people[user]
	if known || !entity.ValidUserID(user) {
		return said
	}
	o.prefetchUser(user)
	said = o.allows(user, false)
	if !said.GetYes() && o.isAcquainted(user) {
		said = o.allows(user, true)
	}
	o.people[user] = said
	return said
}

func (o *EgressFilter) allows(user string, acquainted bool) *pb.AllowsShowingResponse {
	o.asked++
	return allowsShowing(o.v, user, acquainted)
}

func allowsShowing(v entity.Viewer, user string, acquainted bool) *pb.AllowsShowingResponse {
	return entity.AskOptional[*pb.AllowsShowingResponse](v, &pb.AllowsShowingRequest{UserId: user, Acquainted: acquainted})
}

func (o *EgressFilter) isAcquainted(user string) bool {
	o.asked++
	return AcquaintedIn(o.v, o.among, user)
}

// Prefetch prefetches the asks that Check, Author and RedactedText make for the first limit messages.
func (o *EgressFilter) Prefetch(messages iter.Seq[*entity.Event], limit int) {
	entity.Prefetch(o.v, messages, limit, func(e *entity.Event) {
		if sent, ok := e.Body.(*pb.MessageSent); ok {
			o.prefetchMessage(e, sent)
		}
	})
}

func (o *EgressFilter) prefetchMessage(e *entity.Event, sent *pb.MessageSent) {
	entity.Together(o.v,
		func() { o.prefetchUser(e.By) },
		func() { o.prefetchUser(sent.Forwarded.GetBy()) },
		func() { o.prefetchMentions(sent.Content) },
		func() {
			entity.Each(o.v, o.quotedBy(e.Seq, sent), func(a *pb.QuotedAuthor) bool {
				needsNoAsk := len(a.Seqs) > 0 && a.ConversationId == o.v.Self().ID
				return needsNoAsk || NewEgressFilter(o.v).Allows(a)
			})
		},
	)
}

func (o *EgressFilter) prefetchMentions(c *pb.Content) {
	all := TextOf(c).GetEntities()
	entity.Prefetch(o.v, slices.Values(all), len(all), func(e *pb.TextEntity) {
		if e.Type == mention {
			o.prefetchUser(e.Value)
		}
	})
}

// prefetchUser prefetches the user's permission both for a stranger and for an acquaintance, instead of
// waiting to learn which one the caller is.
func (o *EgressFilter) prefetchUser(user string) {
	if !entity.ValidUserID(user) {
		return
	}
	entity.PrefetchTogether(o.v,
		func() { allowsShowing(o.v, user, false) },
		func() { allowsShowing(o.v, user, true) },
		func() { AcquaintedIn(o.v, o.among, user) },
	)
}

// AcquaintedIn reports whether the caller and user are acquainted through a conversation. Shared
// membership alone is not always enough.
func AcquaintedIn(v entity.Viewer, conversationID uint64, user string) bool {
	shared := entity.AskOptional[*pb.AcquaintedResponse](v, &pb.AcquaintedRequest{ConversationId: conversationID, UserIds: []string{user}})
	return len(shared.GetUserIds()) > 0
}
