package conversation

import (
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// Kind defines the kernel rules for conversations. Members can read the events from their time as members,
// except messages that they deleted for themselves. Authors are stored as member numbers. Events are sent
// to all current members or, in a large conversation, to subscribed clients.
var Kind = entity.KindRules{
	Channel:        "c:",
	ReadScope:      readScope,
	KnownHead:      knownHead,
	Root:           root,
	Author:         author,
	Name:           name,
	DescribeAuthor: describeImportedAuthor,
	Member:         memberOf,
	Audience:       audience,
	Redaction:      redaction,
	PushToMembers:  sendsToAllMembers,
	Expire:         func(tx *entity.Tx, from, through uint64) { Expire(tx, from, through) },
}

// author returns the member number to store as an event's author, or 0 for none. A channel records only
// admins, and only if signatures are on, because subscribers must stay anonymous.
func author(v entity.Viewer, c entity.Caller) uint32 {
	m := lookupMember(v, c)
	if !isCurrent(m) && Of(v).GetType() != pb.Conversation_DIRECT && !IsThread(v) || !signs(v, m) {
		return 0
	}
	return m.GetNumber() // Even for a closed side, which a missing author would reveal.
}

func signs(v entity.Viewer, m *pb.Member) bool {
	return !HidesMembers(v) || m.Role >= pb.Role_ADMIN && Of(v).Signatures
}

// audience returns the recipients of events. For a large conversation it reads no member rows, so the cost
// of an event is independent of the member count.
func audience(v entity.Viewer) *entity.Audience {
	switch info := Of(v); {
	case info.GetDissolvedAt() != 0 || info.GetType() == pb.Conversation_THREAD:
		return &entity.Audience{}
	case info.GetLarge():
		return entity.AllSubscribers
	default:
		return audienceCache.Of(v).audience
	}
}

// sendsToAllMembers reports whether the events are sent to all members, and not only to subscribers.
func sendsToAllMembers(v *entity.View) bool {
	info := Of(v)
	return info.GetDissolvedAt() == 0 && !info.GetLarge()
}

func name(v entity.Viewer, number uint32) string {
	if number >= FirstImportedAuthor {
		author, _ := ImportedAuthors.Get(v, pb.ImportedAuthorKey{Author: number})
		return author.GetUserId()
	}
	row, _ := Numbers.Get(v, pb.MemberNumberKey{Member: number})
	return row.GetUserId()
}

// memberOf implements KindRules.Member. knows is false for a member who has never had read access, such as
// when a user they blocked opened the conversation.
func memberOf(v *entity.View, who entity.Caller) (number uint32, knows bool) {
	m := lookupMember(v, who)
	return m.GetNumber(), len(m.GetReadable()) > 0
}

func readScope(v *entity.View, viewer entity.Caller) entity.ReadScope {
	if IsThread(v) {
		return threadScope(v, viewer)
	}
	m := lookupMember(v, viewer)
	if m == nil && Of(v).GetType() == pb.Conversation_ROOM {
		return roomScope(v, viewer)
	}
	if m == nil {
		return entity.ReadScope{}
	}
	if entity.IsBot(m.UserId) {
		return botScope(v, m)
	}
	scope := membershipScope(v, m)
	if HidesMinorsFrom(v, m) {
		scope.Hidden = withoutConcealed(v, m, scope.Hidden)
	}
	if own := scope.Hidden; HasPosts(v) {
		reader := &Reader{v: v, who: viewer, member: m}
		scope.Hidden = func(seq uint64) bool { return own(seq) || reader.hides(seq) }
		scope.HiddenAsks = true
	}
	return scope
}

// membershipScope returns m's readable ranges, excluding the messages that m deleted for themselves.
func membershipScope(v *entity.View, m *pb.Member) entity.ReadScope {
	h := hiddenSet{view: v, member: m.Number, through: m.HiddenThrough}
	return entity.ReadScope{Intervals: unclearedIntervals(m), Hidden: h.hides, Since: m.Since}
}

// maxCachedHidden limits how many of a member's hidden messages are preloaded. In the rare case that there
// are more, each event is looked up individually.
const maxCachedHidden = 256

// hiddenSet holds the messages that a member has deleted for themselves. It loads on first use.
type hiddenSet struct {
	view    *entity.View
	member  uint32
	through uint64 // the end of the cleared history
	loaded  bool
	seqs    map[uint64]bool // incomplete if more is set
	more    bool
}

func (h *hiddenSet) hides(seq uint64) bool {
	if seq <= h.through {
		return true
	}
	if !h.loaded {
		h.read()
	}
	if h.more {
		return Hidden.Has(h.view, pb.HiddenMessageKey{Member: h.member, Seq: seq})
	}
	return h.seqs[seq]
}

func (h *hiddenSet) read() {
	h.loaded = true
	for key := range Hidden.Scan(h.view, pb.HiddenMessageByMember(h.member)) {
		h.more = len(h.seqs) == maxCachedHidden
		if h.more {
			return
		}
		if h.seqs == nil {
			h.seqs = map[uint64]bool{}
		}
		h.seqs[key.Seq] = true
	}
}

// cachedAudience is the in-memory list of a loaded conversation's current members.
type cachedAudience struct {
	audience *entity.Audience
	from     uint64 // every current member may read all events from this seq onward
}

var audienceCache = entity.NewDerived(CurrentMembers, func(v entity.Viewer) cachedAudience {
	h := cachedAudience{audience: &entity.Audience{}}
	for key, p := range CurrentMembers.Scan(v, nil) {
		h.audience.Users = append(h.audience.Users, key.User)
		h.from = max(h.from, p.From)
	}
	return h
})

// Message returns the current version of the message at seq. Its content is empty if it was revoked, or
// was edited after the caller left. It returns ErrMessageNotFound both for missing messages and for
// messages hidden from the caller.
func Message(v entity.Viewer, seq uint64) (*entity.Event, *pb.MessageSent, error) {
	return MessageWithin(v, seq, v.ReadScope(v.Caller()))
}

// MessageWithin is like Message, but takes an explicit scope, such as one that includes messages the
// caller deleted for themselves.
func MessageWithin(v entity.Viewer, seq uint64, scope entity.ReadScope) (*entity.Event, *pb.MessageSent, error) {
	if scope.Allows(seq) {
		if e := v.Event(seq); e != nil {
			if sent, ok := e.Body.(*pb.MessageSent); ok {
				scope.Trim(e)
				return e, sent, nil
			}
		}
	}
	return nil, nil, ErrMessageNotFound.With(seq)
}

// ReplyTarget returns the message that a reply refers to, or an error if the caller cannot
// reply to it.
func ReplyTarget(v entity.Viewer, to *pb.Reply) (*entity.Event, *pb.MessageSent, error) {
	event, answered, err := Message(v, to.GetSeq())
	switch {
	case err != nil:
		return nil, nil, err
	case answered.Revoked:
		return nil, nil, ErrRevoked.With(to.Seq)
	case uint64(to.QuoteOffset)+uint64(to.QuoteLength) > uint64(UTF16Units(PlainText(answered.Content))):
		return nil, nil, errQuoteOutOfRange.With(to.Seq)
	}
	return event, answered, nil
}

// SetReply validates to and sets the reply fields of message.
func SetReply(tx *entity.Tx, message *pb.MessageSent, to *pb.Reply) error {
	if to.GetSeq() == 0 {
		return nil
	}
	answered, replied, err := ReplyTarget(tx, to)
	if err != nil {
		return err
	}
	message.ReplyTo = to.Seq
	message.QuoteOffset = to.QuoteOffset
	message.QuoteLength = to.QuoteLength
	if AllMayRead(tx, to.Seq) {
		message.Replied = replied
		message.RepliedBy = answered.By
	}
	return nil
}

// AllMayRead reports whether every current member can see the event at seq, in which case its body can be
// embedded in a broadcast event. It returns false if an exact check would be expensive; clients then fetch
// the message.
func AllMayRead(tx *entity.Tx, seq uint64) bool {
	if IsStubbed(tx, seq) {
		return false
	}
	info := Of(tx)
	from := info.GetLatestFrom()
	if !info.GetLarge() {
		from = audienceCache.Of(tx).from
	}
	return seq >= from && seq > info.GetHiddenThrough() && !HiddenCounts.Has(tx, pb.HiddenCountKey{Seq: seq})
}

// IsAuthor reports whether the caller is the author of a message. Every admin of a channel counts as the
// author of its unsigned posts.
func IsAuthor(v entity.Viewer, message *entity.Event) bool {
	if message.By == "" && HidesMembers(v) {
		return lookupMember(v, v.Caller()).GetRole() >= pb.Role_ADMIN
	}
	return message.By == v.Caller().User
}

// Hide deletes a message for one reader. hidden is false if the reader had already deleted it. gone
// reports whether all current and former members have now deleted it.
func Hide(tx *entity.Tx, reader *pb.Member, seq uint64) (hidden, gone bool) {
	key := pb.HiddenMessageKey{Member: reader.Number, Seq: seq}
	if Hidden.Has(tx, key) {
		return false, false
	}
	Hidden.Put(tx, key, &pb.HiddenMessage{})
	markHidden(tx, reader, seq)
	count := HiddenCounts.Edit(tx, pb.HiddenCountKey{Seq: seq})
	count.Members++
	HiddenCounts.Put(tx, pb.HiddenCountKey{Seq: seq}, count)
	return true, hiddenByAll(tx, seq, count.Members) || ClearedByAll(tx, seq)
}

// hiddenByAll reports whether all current and former members have deleted a message for themselves. It
// ignores erased users, bots and assistants, which never delete messages.
func hiddenByAll(tx *entity.Tx, seq uint64, by uint32) bool {
	info := Of(tx)
	left := info.NextNumber - 1 - by - uint32(len(info.Bots))
	for range Members.ScanAfter(tx, nil, pb.MemberKey{User: entity.FirstAssistant - 1}) {
		left--
	}
	if left == 0 || left > info.Erased {
		return left == 0
	}
	for number := uint32(1); number < info.NextNumber && left > 0; number++ {
		if Name(tx, number) == "" && !Hidden.Has(tx, pb.HiddenMessageKey{Member: number, Seq: seq}) {
			left--
		}
	}
	return left == 0
}

// MarkDeletedByAll records that a message was erased because every member deleted it for themselves.
func MarkDeletedByAll(tx *entity.Tx, seq uint64) {
	count := HiddenCounts.Edit(tx, pb.HiddenCountKey{Seq: seq})
	count.ErasedByAll = true
	HiddenCounts.Put(tx, pb.HiddenCountKey{Seq: seq}, count)
}

// WasDeletedByAll reports whether a message was erased because every member deleted it, as opposed to
// being revoked.
func WasDeletedByAll(v entity.Viewer, seq uint64) bool {
	count, _ := HiddenCounts.Get(v, pb.HiddenCountKey{Seq: seq})
	return count.GetErasedByAll()
}
