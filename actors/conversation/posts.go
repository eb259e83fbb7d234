package conversation

import (
	"cmp"
	"slices"

	"kith/actors/entity"
	"kith/actors/mutant"
	"kith/actors/pb"
)

// A post is a message of a tribe or of a page. It is in the log like any other, so files, polls, edits, exports and
// erasure work for it, too. But a membership does not say who may read it. A Reader decides that at each reading: it
// is a part of the conversation's ReadScope, which every read path uses.

// Like is the reaction that counts as a like: the red heart as keyboards send it.
const Like = "\u2764\ufe0f"

// MaxChosenReaders bounds the people who can be chosen as the readers of a post. Their numbers are in one row.
const MaxChosenReaders = 100

const (
	// maxBlockChecksPerPage bounds the people whom a page of a list asks about blocks. Each takes two of the query_asks.
	maxBlockChecksPerPage = 60
	// scanWindowSeqs is the least number of events through which a page goes back, if posts are chosen by their content.
	scanWindowSeqs = 4096
)

// The tables of posts. The features posts, reactions, comments and meetups write them.
var (
	PostSettings   = entity.TableBy[pb.PostSettingsKey]()
	Reactions      = entity.TableBy[pb.ReactionKey]()
	ReactionCounts = entity.TableBy[pb.ReactionCountsKey]()
	Commented      = entity.TableBy[pb.CommentedPostKey]()
	Meetups        = entity.TableBy[pb.MeetupKey]()
	OpenMeetups    = entity.TableBy[pb.OpenMeetupKey]()
)

// HasPosts reports whether the messages of a conversation are posts.
func HasPosts(v entity.Viewer) bool {
	is := Of(v).GetType()
	return is == pb.Conversation_TRIBE || is == pb.Conversation_PAGE
}

// HasPerReaderVisibility reports whether no message here is certain to be for all members: in a tribe and in comments,
// a block hides two people from each other.
func HasPerReaderVisibility(v entity.Viewer) bool {
	is := Of(v).GetType()
	return is == pb.Conversation_TRIBE || is == pb.Conversation_THREAD
}

// IsRestrictedPost reports whether the message at seq is a post that its author has not meant for all members.
func IsRestrictedPost(v entity.Viewer, seq uint64) bool {
	if !HasPosts(v) {
		return false
	}
	row, _ := PostSettings.Get(v, pb.PostSettingsKey{Seq: seq})
	return row.GetKind() > pb.Readers_MEMBERS
}

// IsStubbed reports whether the message at seq is delivered only as a stub, so that each reader has
// to fetch it.
func IsStubbed(v entity.Viewer, seq uint64) bool {
	return HasPerReaderVisibility(v) || IsRestrictedPost(v, seq)
}

// ScanWindowStart returns the first seq of a page of posts that are chosen by their content, or 0 if the page reaches the beginning.
// Such a page must not end after some number of hidden posts: a second account could write all but one of them, and the cursor
// would tell what that one has. Read it in v.Unlimited: it has twice scanWindowSeqs events at most.
func ScanWindowStart(v entity.Viewer, before uint64) uint64 {
	if from := (max(1, (before-1)/scanWindowSeqs) - 1) * scanWindowSeqs; from > Of(v).GetBegins() {
		return from
	}
	return 0
}

// DeliveredScope is the caller's ReadScope without the messages that are delivered as stubs. It asks nobody, so a list of dialogs costs the same
// with tribes in it, and no device is given a post that it would have to delete after a block.
func DeliveredScope(v *entity.View, m *pb.Member) entity.ReadScope {
	scope := membershipScope(v, m)
	if own := scope.Hidden; HasPosts(v) {
		scope.Hidden = func(seq uint64) bool {
			return own(seq) || (IsStubbed(v, seq) || !isCurrent(m)) && isMessage(v.Event(seq))
		}
	}
	return scope
}

func isMessage(e *entity.Event) bool { return e != nil && e.Type.Class == pb.Class_HISTORY }

// Publish is Send for a message that may be a post with its own readers. readers may be nil.
func Publish(tx *entity.Tx, message *pb.MessageSent, readers *pb.Readers) (uint64, error) {
	if readers == nil {
		return Send(tx, message), nil
	}
	row := &pb.PostSettings{}
	if err := SetReaders(tx, row, readers); err != nil {
		return 0, err
	}
	seq := tx.Head().Seq + 1
	putSettings(tx, seq, row) // First, because the event depends on it.
	Send(tx, message)
	recountPost(tx, seq)
	return seq, nil
}

// SetReaders checks the readers that the caller has chosen for a post, and writes them into its settings.
func SetReaders(v entity.Viewer, row *pb.PostSettings, readers *pb.Readers) error {
	info, kind := Of(v), cmp.Or(readers.Kind, pb.Readers_MEMBERS)
	switch {
	case !HasPosts(v):
		return entity.Errorf(entity.Invalid, "only the posts of tribes and pages have readers of their own")
	case pb.Readers_Kind_name[int32(kind)] == "":
		return entity.Errorf(entity.Invalid, "there are no readers of the kind %d", kind)
	case kind == pb.Readers_PUBLIC && !OpenToStrangers(info):
		return entity.Errorf(entity.Denied, "only a public tribe can have public posts")
	case kind > pb.Readers_MEMBERS && v.Caller().IsTenant():
		return entity.Errorf(entity.Invalid, "the app can only post for all members, or for everybody")
	case (kind == pb.Readers_CHOSEN) != (len(readers.UserIds) > 0):
		return entity.Errorf(entity.Invalid, "user_ids lists the readers for the kind CHOSEN, and is empty for all others")
	case kind == pb.Readers_CHOSEN && !isCurrent(lookupMember(v, v.Caller())): // The refusal below would tell them who is a member.
		return entity.Errorf(entity.Denied, "you are not a member any more, so you cannot choose readers")
	case len(readers.UserIds) > MaxChosenReaders:
		return entity.Errorf(entity.TooLarge, "at most %d people can be chosen as readers", MaxChosenReaders)
	case kind == pb.Readers_MEMBERS, kind == pb.Readers_FOLLOWERS && info.Type == pb.Conversation_PAGE:
		kind = pb.Readers_KIND_UNSPECIFIED // Most posts then need no row.
	}
	if kind != row.Kind {
		row.OnWeb = kind == pb.Readers_PUBLIC && HasPublicPage(v)
	}
	row.Kind, row.Chosen = kind, nil
	for i, id := range readers.UserIds {
		m, here := Member(v, id)
		if !here {
			return entity.Errorf(entity.Invalid, "only members or followers can be chosen, and number %d of user_ids is none", i+1)
		}
		row.Chosen = append(row.Chosen, m.Number)
	}
	slices.Sort(row.Chosen)
	row.Chosen = slices.Compact(row.Chosen)
	return nil
}

// OpenToStrangers reports whether people who are not members can read the public posts of a conversation.
func OpenToStrangers(info *pb.Conversation) bool {
	return info.GetType() == pb.Conversation_PAGE || info.GetVisibility() == pb.Conversation_PUBLIC && !info.Frozen
}

// RecordResponse notes that the caller has voted in a post or answered to it, in front of those for whom it is now.
func RecordResponse(tx *entity.Tx, seq uint64) {
	if !IsRestrictedPost(tx, seq) || tx.Event(seq).By == tx.Caller().User {
		return
	}
	if row := PostSettings.Edit(tx, pb.PostSettingsKey{Seq: seq}); !row.Answered {
		row.Answered = true
		putSettings(tx, seq, row)
	}
}

// UpdatePostSettings stores other settings for a post.
func UpdatePostSettings(tx *entity.Tx, seq uint64, row *pb.PostSettings) {
	putSettings(tx, seq, row)
	recountPost(tx, seq)
}

func putSettings(tx *entity.Tx, seq uint64, row *pb.PostSettings) {
	if key := (pb.PostSettingsKey{Seq: seq}); row.SizeVT() > 0 {
		PostSettings.Put(tx, key, row)
	} else if PostSettings.Has(tx, key) {
		PostSettings.Delete(tx, key)
	}
}

// recountPost makes a post for fewer count as unread for nobody: the count is the same for all members.
func recountPost(tx *entity.Tx, seq uint64) {
	ordinal := tx.Event(seq).Ordinal()
	if fewer := IsRestrictedPost(tx, seq); fewer || bitmaps.Has(tx, markKey(0, markGone, ordinal/markBlock)) {
		setMark(tx, 0, markGone, ordinal, fewer)
	}
}

// Post returns the post at seq if the caller may read it, whether they are a member or not. If they may not,
// the error is the same as if there were none.
func Post(v entity.Viewer, seq uint64) (*entity.Event, *pb.MessageSent, error) {
	if e := v.Event(seq); e != nil && NewReader(v, v.Caller()).CanRead(e) {
		return e, e.Body.(*pb.MessageSent), nil
	}
	return nil, nil, ErrPostNotFound
}

// A Reader decides which posts of a conversation one person may read. It asks each author only once.
type Reader struct {
	v      entity.Viewer
	who    entity.Caller
	member *pb.Member // nil: they have never been one
	shown  map[shownKey]*pb.MayReadPostResponse
}

type shownKey struct {
	author, reader string
	kind           pb.Readers_Kind
}

// NewReader returns the Reader for a person.
func NewReader(v entity.Viewer, who entity.Caller) *Reader {
	return &Reader{v: v, who: who, member: lookupMember(v, who)}
}

// Member returns the reader's row if they are a current member, or nil.
func (r *Reader) Member() *pb.Member {
	if isCurrent(r.member) {
		return r.member
	}
	return nil
}

// QueryCount returns how many authors have been asked so far.
func (r *Reader) QueryCount() int { return len(r.shown) }

// CanRead reports whether an event is a post that stands, and that the person may read.
func (r *Reader) CanRead(e *entity.Event) bool {
	kind, may := r.admits(e)
	return may && (kind == 0 || r.authorAllows(e.By, kind, e.At))
}

// Filter returns those of some events that the person may read. It asks all authors at once, so a command runs only twice.
func (r *Reader) Filter(events []*entity.Event) []*entity.Event {
	var asks []*pb.MayReadPostRequest
	for _, e := range events {
		if kind, may := r.admits(e); may && kind != 0 {
			asks = append(asks, &pb.MayReadPostRequest{Author: e.By, Reader: r.who.User, Kind: kind})
		}
	}
	entity.AskAll[*pb.MayReadPostResponse](r.v, asks)
	return slices.DeleteFunc(events, func(e *entity.Event) bool { return !r.CanRead(e) })
}

// admits is the part of CanRead that the conversation knows itself. Unless kind is 0, the author must agree, too.
func (r *Reader) admits(e *entity.Event) (kind pb.Readers_Kind, may bool) {
	sent, ok := e.Body.(*pb.MessageSent)
	if !ok || sent.Revoked || !HasPosts(r.v) || e.Seq < Of(r.v).Begins {
		return 0, false
	}
	if e.By != "" && e.By == r.who.User || r.who.IsTenant() {
		return 0, true
	}
	row, _ := PostSettings.Get(r.v, pb.PostSettingsKey{Seq: e.Seq})
	switch kind = row.GetKind(); {
	case r.who.IsAnonymous():
		may = IsOnPublicPage(r.v, e) && !orphaned(e)
	case !isCurrent(r.member):
		may = kind == pb.Readers_PUBLIC && r.CanVisit() && !orphaned(e)
	case !(entity.ReadScope{Intervals: r.member.Readable}).Covers(e.Seq) && kind != pb.Readers_PUBLIC:
	case kind <= pb.Readers_MEMBERS && Can(r.v, r.member, pb.Right_DELETE_MESSAGES):
		return 0, true // Otherwise a block would hide a post from the moderators.
	case kind <= pb.Readers_MEMBERS:
		kind, may = pb.Readers_MEMBERS, true
	case kind == pb.Readers_CHOSEN:
		may = e.By != "" && (slices.Contains(row.Chosen, r.member.Number) || entity.QueryMutant(r.v, mutant.PostForMore))
	default:
		may = e.By != "" && kind != pb.Readers_ONLY_ME
	}
	if e.By == "" {
		return 0, may
	}
	return kind, may
}

// orphaned reports whether an event is a message whose author was erased. Strangers do not read it: nobody can say any more
// whether that was a minor.
func orphaned(e *entity.Event) bool {
	sent, ok := e.Body.(*pb.MessageSent)
	return ok && e.By == "" && !sent.System
}

// CanVisit reports whether the person may read public posts without being a member.
func (r *Reader) CanVisit() bool {
	if r.who.IsAnonymous() {
		return HasPublicPage(r.v)
	}
	info := Of(r.v)
	return OpenToStrangers(info) && info.DissolvedAt == 0 && !Bans.Has(r.v, pb.BanKey{User: r.who.Number})
}

// CanSeeUser reports whether no block hides the person and somebody else from each other. Only in a tribe and in comments does a
// block do that. Moderators read posts past a block, but that gives them nothing else.
func (r *Reader) CanSeeUser(userID string) bool {
	return !HasPerReaderVisibility(r.v) || userID == "" || userID == r.who.User || r.who.IsTenant() || r.askAuthor(userID, pb.Readers_MEMBERS).GetYes()
}

// BudgetExhausted reports whether a list of people must end its page, because so many have been asked.
func (r *Reader) BudgetExhausted() bool { return r.QueryCount() >= maxBlockChecksPerPage }

// authorAllows reports whether the reader may see content that author posted at a time in Unix
// milliseconds.
func (r *Reader) authorAllows(author string, kind pb.Readers_Kind, postedAt int64) bool {
	reply := r.askAuthor(author, kind)
	return reply.GetYes() && postedAt >= reply.Since
}

// askAuthor returns the author's decision about the reader, or nil if the ask failed.
func (r *Reader) askAuthor(author string, kind pb.Readers_Kind) *pb.MayReadPostResponse {
	key := shownKey{author, r.who.User, kind}
	reply, known := r.shown[key]
	if !known {
		reply = entity.Once(r.v, key, func() *pb.MayReadPostResponse { // A search meets the same people in hundreds of threads.
			reply, _ := entity.Ask[*pb.MayReadPostResponse](r.v, &pb.MayReadPostRequest{Author: author, Reader: r.who.User, Kind: kind})
			return reply
		})
		if r.shown == nil {
			r.shown = map[shownKey]*pb.MayReadPostResponse{}
		}
		r.shown[key] = reply
	}
	return reply
}

// hides is the Hidden of a ReadScope in a tribe or on a page. A page's post for followers needs no judging for somebody who
// follows now, because a block ends a follow. To have followed once is not enough: it may have been for fewer then.
func (r *Reader) hides(seq uint64) bool {
	if r.isSent(seq) {
		return false
	}
	e := r.v.Event(seq)
	if !isMessage(e) {
		return false // It may name the seq of a post, but no person and no words: see redaction.
	}
	return r.hidesPost(e)
}

func (r *Reader) isSent(seq uint64) bool { return !IsStubbed(r.v, seq) && isCurrent(r.member) }

func (r *Reader) hidesPost(e *entity.Event) bool {
	return (e.By == "" || e.By != r.who.User) && !r.who.IsTenant() && !r.CanRead(e)
}

// FilterReaders returns those of some members who may read the message at seq. It asks for all of them at once.
func FilterReaders(v entity.Viewer, seq uint64, members []*pb.Member) (they []*pb.Member) {
	if len(members) == 0 || !IsStubbed(v, seq) {
		return members
	}
	post := v.Event(seq)
	var asks []*pb.MayReadPostRequest
	var unsure []*pb.Member
	for _, m := range members {
		switch kind, may := NewReader(v, v.Person(m.UserId)).admits(post); {
		case may && kind == 0:
			they = append(they, m)
		case may:
			asks, unsure = append(asks, &pb.MayReadPostRequest{Author: post.By, Reader: m.UserId, Kind: kind}), append(unsure, m)
		}
	}
	for i, said := range entity.AskAll[*pb.MayReadPostResponse](v, asks) {
		if said.Reply.GetYes() {
			they = append(they, unsure[i])
		}
	}
	return they
}

// redaction implements KindRules. A post that not all members may read is not sent to them, and in a tribe the events about
// a post do not say who has caused them.
func redaction(tx *entity.Tx, body entity.Message) entity.Redaction {
	if !HasPosts(tx) {
		return entity.RedactNone
	}
	switch body.(type) {
	case *pb.MessageSent:
		if IsStubbed(tx, tx.Head().Seq) {
			return entity.RedactToStub
		}
	case interface{ GetSeq() uint64 }:
		if HasPerReaderVisibility(tx) {
			return entity.RedactAuthor
		}
	}
	return entity.RedactNone
}

// Likes returns how many people like a post or a comment, and whether a member does, who may be nil.
func Likes(v entity.Viewer, seq uint64, m *pb.Member) (likes uint32, liked bool) {
	all, _ := ReactionCounts.Get(v, pb.ReactionCountsKey{Seq: seq})
	i := slices.IndexFunc(all.GetEmoji(), func(r *pb.EmojiTally) bool { return r.Emoji == Like })
	if i < 0 {
		return 0, false
	}
	own, _ := Reactions.Get(v, pb.ReactionKey{Seq: seq, Member: m.GetNumber()})
	return all.Emoji[i].Count, slices.Contains(own.GetEmoji(), Like)
}

// IsDateCancelled reports whether a date of a meetup was called off, lies after the end of its tribe, or is one that a clock which
// was far ahead has made the server forget.
func IsDateCancelled(v entity.Viewer, d *pb.Meetup_Date) bool {
	if t, _ := Tribes.Get(v); t.GetEndsAt() != 0 && d.StartsAt >= t.EndsAt {
		return true
	}
	return d.Cancelled || d.Stage == pb.Meetup_Date_FORGOTTEN && d.EndsAt > v.Now().UnixMilli()
}

// HidesViews reports whether the caller, who is a member, is left out of the counts of views. With one subscriber a count is a read
// receipt, and a least number of subscribers would not help: an owner can add accounts of their own.
func HidesViews(tx *entity.Tx, me *pb.Member) (bool, error) {
	if marker, _ := Markers.Get(tx, pb.ReadMarkerKey{Member: me.Number}); marker.GetOff() || marker.GetDiscreet() {
		return true, nil
	}
	if me.AddedBy == 0 {
		return false, nil
	}
	adder := Name(tx, me.AddedBy)
	if adder == "" {
		return false, nil // They were erased.
	}
	blocked, err := entity.Ask[*pb.HasBlockedResponse](tx, &pb.HasBlockedRequest{UserId: adder})
	return blocked.GetYes(), err
}
