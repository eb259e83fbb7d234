package conversation

import (
	"cmp"
	"slices"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// A post is a message in a tribe or on a page. It is stored like any other message, so files, polls,
// edits, export and erasure work unchanged. Membership alone does not grant access to a post: a Reader
// checks every read, as part of the conversation's ReadScope. Keeping restricted text in a separate row would not
// help, because a block can restrict any post in a tribe.

// Like is the reaction that counts as a like: a red heart with the emoji variation selector that keyboards
// add.
const Like = "\u2764\ufe0f"

// MaxChosenReaders limits a post's explicit reader list, which is stored in a single row.
const MaxChosenReaders = 100

const (
	// maxBlockChecksPerPage limits the users that one page of a list checks for blocks. Each check counts
	// twice against query_asks.
	maxBlockChecksPerPage = 60
	// scanWindowSeqs is the minimum number of events that a page scans when posts are filtered by content.
	scanWindowSeqs = 4096
)

// Tables for posts, written by the posts, reactions, comments and meetups features.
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

// HasPerReaderVisibility reports whether every message needs a per-reader check. This is true of tribes
// and threads, where a block hides two users from each other.
func HasPerReaderVisibility(v entity.Viewer) bool {
	is := Of(v).GetType()
	return is == pb.Conversation_TRIBE || is == pb.Conversation_THREAD
}

// IsRestrictedPost reports whether the message at seq is a post whose audience is narrower than all
// members.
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

// MaxScanWindow is the maximum number of events in the window that ScanWindowStart selects.
const MaxScanWindow = 2 * scanWindowSeqs

// ScanWindowStart returns the lowest seq to scan for a page of posts filtered by content, or 0 to scan to
// the start of the log. The window spans at most MaxScanWindow events; read it within v.Unlimited.
//
// The window is fixed so that the cursor does not depend on hidden posts. If a page ended after N hidden
// matches, an attacker could write N-1 of them from a second account and learn from the cursor whether
// another hidden post matches.
func ScanWindowStart(v entity.Viewer, before uint64) uint64 {
	if from := (max(1, (before-1)/scanWindowSeqs) - 1) * scanWindowSeqs; from > Of(v).GetBegins() {
		return from
	}
	return 0
}

// DeliveredScope returns m's ReadScope without the messages that are delivered as stubs. It queries no
// other entity, so tribes add no cost to the dialog list, and devices never store a post that a later
// block would require them to delete.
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

// Publish is like Send, but also sets the audience of a post. readers may be nil.
func Publish(tx *entity.Tx, message *pb.MessageSent, readers *pb.Readers) (uint64, error) {
	if readers == nil {
		return Send(tx, message), nil
	}
	row := &pb.PostSettings{}
	if err := SetReaders(tx, row, readers); err != nil {
		return 0, err
	}
	return publish(tx, message, row), nil
}

func publish(tx *entity.Tx, message *pb.MessageSent, row *pb.PostSettings) uint64 {
	seq := tx.Head().Seq + 1
	putSettings(tx, seq, row) // Must precede Send, which uses the settings to redact the event.
	Send(tx, message)
	recountPost(tx, seq)
	return seq
}

// SetReaders validates a post's audience and stores it in row.
func SetReaders(v entity.Viewer, row *pb.PostSettings, readers *pb.Readers) error {
	info := Of(v)
	kind := cmp.Or(readers.Kind, pb.Readers_MEMBERS)
	switch {
	case !HasPosts(v):
		return entity.ErrFieldInvalid.With("readers", "can be set only for posts in a tribe or on a page")
	case pb.Readers_Kind_name[int32(kind)] == "":
		return entity.ErrFieldInvalid.With("readers.kind", "must be a known value")
	case kind == pb.Readers_PUBLIC && IsDelisted(info):
		return ErrDelisted
	case kind == pb.Readers_PUBLIC && !OpenToStrangers(info):
		return errPublicPostRequiresPublicTribe
	case kind > pb.Readers_MEMBERS && v.Caller().IsTenant():
		return entity.ErrFieldInvalid.With("readers.kind", "must be MEMBERS or PUBLIC for a post by the app")
	case (kind == pb.Readers_CHOSEN) != (len(readers.UserIds) > 0):
		return entity.ErrFieldInvalid.With("readers.user_ids", "is required if kind is CHOSEN, and must be empty otherwise")
	case kind == pb.Readers_CHOSEN && !isCurrent(lookupMember(v, v.Caller())): // Otherwise errReaderNotMember would reveal who is a member.
		return errFormerMemberCannotChooseReaders
	case len(readers.UserIds) > MaxChosenReaders:
		return errTooManyChosenReaders.With(MaxChosenReaders)
	case kind == pb.Readers_MEMBERS, kind == pb.Readers_FOLLOWERS && info.Type == pb.Conversation_PAGE:
		kind = pb.Readers_KIND_UNSPECIFIED // Store the default as zero, so that most posts need no row.
	}
	if kind != row.Kind {
		row.OnWeb = kind == pb.Readers_PUBLIC && HasPublicPage(v)
	}
	row.Kind = kind
	row.Chosen = nil
	for i, id := range readers.UserIds {
		m, here := Member(v, id)
		if !here {
			return errReaderNotMember.With(i + 1)
		}
		row.Chosen = append(row.Chosen, m.Number)
	}
	slices.Sort(row.Chosen)
	row.Chosen = slices.Compact(row.Chosen)
	return nil
}

// OpenToStrangers reports whether non-members can read the conversation's public posts.
func OpenToStrangers(info *pb.Conversation) bool {
	return !IsDelisted(info) && (info.GetType() == pb.Conversation_PAGE || info.GetVisibility() == pb.Conversation_PUBLIC && !info.Frozen)
}

// RecordResponse records that a user other than the author has voted on or RSVPed to a restricted post,
// expecting only its current audience to see the response.
func RecordResponse(tx *entity.Tx, seq uint64) {
	if !IsRestrictedPost(tx, seq) || tx.Event(seq).By == tx.Caller().User {
		return
	}
	if row := PostSettings.Edit(tx, pb.PostSettingsKey{Seq: seq}); !row.Answered {
		row.Answered = true
		putSettings(tx, seq, row)
	}
}

// UpdatePostSettings stores a post's new settings and updates the unread counts.
func UpdatePostSettings(tx *entity.Tx, seq uint64, row *pb.PostSettings) {
	putSettings(tx, seq, row)
	recountPost(tx, seq)
}

func putSettings(tx *entity.Tx, seq uint64, row *pb.PostSettings) {
	if key := (pb.PostSettingsKey{Seq: seq}); proto.Size(row) > 0 {
		PostSettings.Put(tx, key, row)
	} else if PostSettings.Has(tx, key) {
		PostSettings.Delete(tx, key)
	}
}

// recountPost excludes a post from all unread counts while it is restricted, because the counts cannot
// account for per-reader visibility.
func recountPost(tx *entity.Tx, seq uint64) {
	post := tx.Event(seq)
	excluded := IsRestrictedPost(tx, seq) || IsQuiet(post.Body.(*pb.MessageSent))
	if excluded || bitmaps.Has(tx, markKey(0, markGone, post.Ordinal()/markBlock)) {
		setMark(tx, 0, markGone, post.Ordinal(), excluded)
	}
}

// Post returns the post at seq if the caller, who need not be a member, may read it. It returns
// ErrPostNotFound for both missing and hidden posts.
func Post(v entity.Viewer, seq uint64) (*entity.Event, *pb.MessageSent, error) {
	if e := v.Event(seq); e != nil && NewReader(v, v.Caller()).CanRead(e) {
		return e, e.Body.(*pb.MessageSent), nil
	}
	return nil, nil, ErrPostNotFound
}

// A Reader decides which of a conversation's posts one user may read. It caches each author's decision.
type Reader struct {
	v      entity.Viewer
	who    entity.Caller
	member *pb.Member // nil if the user was never a member
	shown  map[shownKey]*pb.MayReadPostResponse
}

type shownKey struct {
	author, reader string
	kind           pb.Readers_Kind
}

// NewReader returns a Reader for the given user.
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

// QueryCount returns the number of author lookups so far.
func (r *Reader) QueryCount() int { return len(r.shown) }

// CanRead reports whether e is an unrevoked post that the user may read.
func (r *Reader) CanRead(e *entity.Event) bool {
	post := RelatedPost(r.v, e)
	if post == nil || e.By == r.who.User && e.By != "" {
		return r.isInAudience(e)
	}
	return !slices.Contains(entity.Each(r.v, []*entity.Event{e, post}, r.isInAudience), false)
}

func (r *Reader) isInAudience(e *entity.Event) bool {
	kind, may := r.admits(e)
	return may && (kind == 0 || r.authorAllows(e.By, kind, e.At))
}

// Filter removes the events that the user may not read, in place. It queries all authors in one batch, so
// that a command is rerun only once.
func (r *Reader) Filter(events []*entity.Event) []*entity.Event {
	entity.Each(r.v, events, r.CanRead) // Fills the cache.
	return slices.DeleteFunc(events, func(e *entity.Event) bool { return !r.CanRead(e) })
}

// admits performs the checks of CanRead that need only the conversation's rows. If kind is not 0, the
// author's privacy rules must also be checked for that audience.
func (r *Reader) admits(e *entity.Event) (kind pb.Readers_Kind, may bool) {
	sent, ok := e.Body.(*pb.MessageSent)
	if !ok || sent.Revoked || !HasPosts(r.v) || e.Seq < Of(r.v).Begins {
		return 0, false
	}
	if e.By != "" && e.By == r.who.User || r.who.IsTenant() {
		return 0, true
	}
	row, _ := PostSettings.Get(r.v, pb.PostSettingsKey{Seq: e.Seq})
	kind = row.GetKind()
	switch {
	case r.who.IsAnonymous():
		may = IsOnPublicPage(r.v, e) && !orphaned(e)
	case !isCurrent(r.member):
		may = kind == pb.Readers_PUBLIC && r.CanVisit() && !orphaned(e)
	case !(entity.ReadScope{Intervals: r.member.Readable}).Covers(e.Seq) && kind != pb.Readers_PUBLIC:
	case kind <= pb.Readers_MEMBERS && Can(r.v, r.member, pb.Right_DELETE_MESSAGES):
		return 0, true // Otherwise a block would hide a post from the moderators.
	case kind <= pb.Readers_MEMBERS:
		kind = pb.Readers_MEMBERS
		may = true
	case kind == pb.Readers_CHOSEN:
		may = e.By != "" && slices.Contains(row.Chosen, r.member.Number)
	default:
		may = e.By != "" && kind != pb.Readers_ONLY_ME
	}
	if e.By == "" {
		return 0, may
	}
	return kind, may
}

// orphaned reports whether e is a message whose author was erased. Such messages are hidden from
// non-members, because the author may have been a minor.
func orphaned(e *entity.Event) bool {
	sent, ok := e.Body.(*pb.MessageSent)
	return ok && e.By == "" && !sent.System
}

// CanVisit reports whether the user may read public posts without being a member.
func (r *Reader) CanVisit() bool {
	if r.who.IsAnonymous() {
		return HasPublicPage(r.v)
	}
	info := Of(r.v)
	return OpenToStrangers(info) && info.DissolvedAt == 0 && !Bans.Has(r.v, pb.BanKey{User: r.who.Number})
}

// CanSeeUser reports whether userID is visible to the reader. In tribes and comments, a block hides two
// users from each other. This also applies to moderators, who bypass blocks only to read posts.
func (r *Reader) CanSeeUser(userID string) bool {
	if !HasPerReaderVisibility(r.v) || IsGroupThread(r.v) {
		return true
	}
	return userID == "" || userID == r.who.User || r.who.IsTenant() || r.askAuthor(userID, pb.Readers_MEMBERS).GetYes()
}

// PrefetchUser prefetches the asks of CanSeeUser, without counting toward QueryCount. Call it inside
// entity.Prefetch.
func (r *Reader) PrefetchUser(userID string) { r.uncached().CanSeeUser(userID) }

func (r *Reader) uncached() *Reader { return &Reader{v: r.v, who: r.who, member: r.member} }

// BudgetExhausted reports whether the reader has reached maxBlockChecksPerPage, in which case the current
// page must end.
func (r *Reader) BudgetExhausted() bool { return r.QueryCount() >= maxBlockChecksPerPage }

// authorAllows reports whether the reader may see content that author published at postedAt (Unix
// milliseconds).
func (r *Reader) authorAllows(author string, kind pb.Readers_Kind, postedAt int64) bool {
	reply := r.askAuthor(author, kind)
	return reply.GetYes() && postedAt >= reply.Since
}

// askAuthor is like AskAuthor, but caches the decision.
func (r *Reader) askAuthor(author string, kind pb.Readers_Kind) *pb.MayReadPostResponse {
	key := shownKey{author, r.who.User, kind}
	reply, known := r.shown[key]
	if !known {
		reply = entity.Once(r.v, key, func() *pb.MayReadPostResponse { // A search can check the same author in hundreds of threads.
			return AskAuthor(r.v, author, r.who.User, kind)
		})
		if r.shown == nil {
			r.shown = map[shownKey]*pb.MayReadPostResponse{}
		}
		r.shown[key] = reply
	}
	return reply
}

// AskAuthor decides whether reader may see author's content with the given audience, based on both users'
// blocks and ages and on their relationship. It returns nil if not. It takes one round trip. reader is empty
// for an anonymous visitor.
func AskAuthor(v entity.Viewer, author, reader string, kind pb.Readers_Kind) *pb.MayReadPostResponse {
	asks := append(make([]proto.Message, 0, 3), &pb.MayReadPostRequest{Author: author, Reader: reader, Kind: kind})
	if reader != "" {
		asks = append(asks, &pb.PersonStatusRequest{UserId: reader, Towards: author})
	}
	if kind == pb.Readers_FOLLOWERS {
		asks = append(asks, &pb.FollowingRequest{Owner: author, UserId: reader})
	}
	var decision *pb.MayReadPostResponse
	for _, answer := range entity.AskAll[proto.Message](v, asks) {
		allowed := false // A rejection denies access.
		switch reply := answer.Reply.(type) {
		case *pb.MayReadPostResponse:
			decision = reply
			allowed = reply.Yes
		case *pb.PersonStatusResponse:
			allowed = !reply.Blocks && !(reply.Minor && decision.AdultsOnly)
		case *pb.FollowingResponse:
			allowed = reply.Yes
		}
		if !allowed {
			return nil
		}
	}
	return decision
}

// hides implements ReadScope.Hidden for tribes and pages. A page's unrestricted posts need no check for
// current followers, because blocking a user ends their follow. Former followers are checked, since the
// post may have been restricted while they followed.
func (r *Reader) hides(seq uint64) bool {
	if r.isSent(seq) {
		return false
	}
	e := r.v.Event(seq)
	if !isMessage(e) {
		return false // Other events reveal at most a post's seq; see redaction.
	}
	return r.hidesPost(e)
}

func (r *Reader) isSent(seq uint64) bool { return !IsStubbed(r.v, seq) && isCurrent(r.member) }

func (r *Reader) hidesPost(e *entity.Event) bool {
	return (e.By == "" || e.By != r.who.User) && !r.who.IsTenant() && !r.CanRead(e)
}

// FilterReaders returns the given members who may read the message at seq. It batches its queries.
func FilterReaders(v entity.Viewer, seq uint64, members []*pb.Member) (they []*pb.Member) {
	if len(members) == 0 || !IsStubbed(v, seq) {
		return members
	}
	post := v.Event(seq)
	reads := entity.Each(v, members, func(m *pb.Member) bool { return NewReader(v, v.Person(m.UserId)).CanRead(post) })
	for i, m := range members {
		if reads[i] {
			they = append(they, m)
		}
	}
	return they
}

// redaction implements KindRules.Redaction. Posts that some members may not read are delivered as stubs.
// In a tribe, events about a post omit the acting user.
func redaction(tx *entity.Tx, body proto.Message) entity.Redaction {
	if !HasPosts(tx) {
		return entity.RedactNone
	}
	switch body.(type) {
	case *pb.MessageSent:
		if IsStubbed(tx, tx.Head().Seq+1) { // The event is not in the log yet.
			return entity.RedactToStub
		}
	case interface{ GetSeq() uint64 }:
		if HasPerReaderVisibility(tx) {
			return entity.RedactAuthor
		}
	}
	return entity.RedactNone
}

// Likes returns the like count of a post or comment, and whether m likes it. m may be nil.
func Likes(v entity.Viewer, seq uint64, m *pb.Member) (likes uint32, liked bool) {
	all, _ := ReactionCounts.Get(v, pb.ReactionCountsKey{Seq: seq})
	i := slices.IndexFunc(all.GetEmoji(), func(r *pb.EmojiTally) bool { return r.Emoji == Like })
	if i < 0 {
		return 0, false
	}
	own, _ := Reactions.Get(v, pb.ReactionKey{Seq: seq, Member: m.GetNumber()})
	return all.Emoji[i].Count, slices.Contains(own.GetEmoji(), Like)
}

// IsDateCancelled reports whether a meetup date will not take place: it was canceled, starts after its
// tribe ends, or was purged early because the server's clock was far ahead.
func IsDateCancelled(v entity.Viewer, d *pb.Meetup_Date) bool {
	if t, _ := Tribes.Get(v); t.GetEndsAt() != 0 && d.StartsAt >= t.EndsAt {
		return true
	}
	return d.Cancelled || d.Stage == pb.Meetup_Date_FORGOTTEN && d.EndsAt > v.Now().UnixMilli()
}

// HidesViews reports whether the calling member is excluded from view counts. With a single subscriber, a
// view count amounts to a read receipt. Requiring a minimum audience would not help, because an owner can
// add their own accounts.
func HidesViews(tx *entity.Tx, me *pb.Member) (bool, error) {
	if marker, _ := Markers.Get(tx, pb.ReadMarkerKey{Member: me.Number}); marker.GetOff() || marker.GetDiscreet() {
		return true, nil
	}
	if me.AddedBy == 0 {
		return false, nil
	}
	adder := Name(tx, me.AddedBy)
	if adder == "" {
		return false, nil // The user who added the caller was erased.
	}
	blocked, err := entity.Ask[*pb.HasBlockedResponse](tx, &pb.HasBlockedRequest{UserId: adder})
	return blocked.GetYes(), err
}
