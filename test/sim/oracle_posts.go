package sim

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/host"
	"kith.example/actors/pb"
)

// The oracle derives who may read each post and comment from audiences, visibility, blocks, friendships
// and follows. It reads four things from rows instead:
//   - bans, because timers end them
//   - ages, because an underage user gets no event
//   - the narrowed audience of an album about a post, although it checks that post's audience itself
//   - whether a comment raced with a change to its post's audience, which depends on when an ask was
//     answered

// A postsModel is the oracle's state of a tribe, a page or a comment thread, apart from its
// messages.
type postsModel struct {
	tribe         bool
	name          string
	visibility    pb.Conversation_Visibility
	frozen        bool
	readers       map[uint64]*pb.Readers // by seq; nil means all members
	wasRestricted map[uint64]bool        // posts that ever had a narrower audience than all members
	cases         []uint64               // IDs of report cases

	widened map[uint64]uint32       // Widened counter of each post or comment, by seq
	banned  map[uint64]bool         // by user number
	meetups map[uint64]*meetupModel // by seq

	about    map[uint64]uint64           // the post of each album that is about one, by seq
	settings map[uint64]*pb.PostSettings // by seq

	parent *conversationModel // the tribe of a group, or the tribe or page of a thread
	post   uint64             // seq of the thread's post; zero if this is not a thread
	wrote  map[string]uint64  // seq of each user's last comment or edit
}

func newPostsModel() postsModel {
	return postsModel{
		readers: map[uint64]*pb.Readers{}, wasRestricted: map[uint64]bool{}, widened: map[uint64]uint32{},
		banned: map[uint64]bool{}, wrote: map[string]uint64{}, meetups: map[uint64]*meetupModel{},
		about: map[uint64]uint64{}, settings: map[uint64]*pb.PostSettings{},
	}
}

// observePosts returns a function that records a Step's effect on posts. It must run before the Step's
// events are recorded.
func (o *oracle) observePosts(ref entity.Ref, j *host.Job, out *entity.Outcome) func() {
	c := successfulCall(ref, j, out)
	reply := out.Reply
	writes := out.Writes
	return func() {
		for _, w := range writes {
			if w.End == nil && entity.RefOfKey(w.Key) == ref {
				o.recordPostRow(ref, w)
			}
		}
		if c != nil && ref.Kind == pb.Kind_CONVERSATION {
			o.recordPostCall(c, reply)
		}
		if t := o.conversations[ref]; t != nil {
			t.recordAlbumAudiences()
		}
	}
}

// recordAlbumAudiences replaces the requested audience of each album about a post with the stored one.
func (t *conversationModel) recordAlbumAudiences() {
	for seq := range t.posts.about {
		row := t.posts.settings[seq]
		readers := &pb.Readers{Kind: row.GetKind()}
		for _, user := range slices.Sorted(maps.Keys(t.numbers)) {
			if slices.Contains(row.GetChosen(), t.numbers[user]) {
				readers.UserIds = append(readers.UserIds, user)
			}
		}
		t.posts.readers[seq] = readers
		t.posts.wasRestricted[seq] = t.posts.wasRestricted[seq] || t.audienceKind(seq) > pb.Readers_MEMBERS
	}
}

func (o *oracle) recordPostRow(ref entity.Ref, w entity.Write) {
	last := binary.BigEndian.Uint64(w.Key[len(w.Key)-8:])
	switch table, _ := o.w.reg.TableOf(w.Key); table { // Another check reports invalid keys.
	case "Ban":
		o.conversation(ref).posts.banned[last] = w.Val != nil
	case "Age":
		age := &pb.Age{}
		o.minors[ref] = w.Val != nil && proto.Unmarshal(w.Val, age) == nil && age.Band != pb.AgeBand_ADULT
		o.everMinor[ref] = o.everMinor[ref] || o.minors[ref]
		o.adultSince[ref] = age.AdultSince
	case "PostSettings":
		row := &pb.PostSettings{}
		_ = proto.Unmarshal(w.Val, row) // Another check reports invalid rows.
		o.conversation(ref).posts.widened[last] = row.Widened
		o.conversation(ref).posts.settings[last] = row
	case "Comment":
		row := &pb.Comment{}
		_ = row.UnmarshalVT(w.Val) // Another check reports invalid rows.
		o.conversation(ref).posts.widened[last] = row.Widened
	case "QueuedCase":
		if ref.Kind != pb.Kind_CONVERSATION {
			return
		}
		f := &o.conversation(ref).posts
		f.cases = slices.DeleteFunc(f.cases, func(id uint64) bool { return id == last })
		if w.Val != nil {
			f.cases = append(f.cases, last)
		}
	}
}

func (o *oracle) recordPostCall(c *entity.Call, reply proto.Message) {
	forum := func() *postsModel { return &o.conversation(c.To).posts }
	openThread := func(parent, root uint64) {
		forum().parent = o.conversation(entity.Conversation(c.To.Tenant, parent))
		forum().post = root
	}
	address := func(seq uint64, readers *pb.Readers) {
		if t := o.conversation(c.To); readers != nil {
			t.posts.readers[seq] = readers
			t.posts.wasRestricted[seq] = t.posts.wasRestricted[seq] || t.audienceKind(seq) > pb.Readers_MEMBERS
		}
	}
	switch req := c.Req.(type) {
	case *pb.CreateTribeRequest:
		forum().tribe = true
		forum().name = req.Name
		forum().visibility = cmp.Or(req.Visibility, pb.Conversation_HIDDEN)
	case *pb.ChangeTribeRequest:
		forum().visibility = cmp.Or(req.Visibility, forum().visibility)
	case *pb.CreateTribeGroupRequest:
		forum().parent = o.conversation(entity.Conversation(c.To.Tenant, req.TribeId))
	case *pb.OpenThreadRequest:
		openThread(req.ConversationId, req.Seq)
	case *pb.GetThreadRequest:
		openThread(req.ConversationId, req.Seq)
	case *pb.FollowThreadRequest:
		openThread(req.ConversationId, req.Seq)
	case *pb.MarkThreadReadRequest:
		openThread(req.ConversationId, req.Seq)
	case *pb.SendRequest:
		address(reply.(*pb.SendResponse).Seq, req.Readers)
	case *pb.CreatePollRequest:
		address(reply.(*pb.CreatePollResponse).Seq, req.Readers)
	case *pb.CreateMeetupRequest:
		address(reply.(*pb.CreateMeetupResponse).Seq, req.Readers)
	case *pb.CreateAlbumRequest:
		address(reply.(*pb.CreateAlbumResponse).Seq, req.Readers)
		if req.About != 0 {
			forum().about[reply.(*pb.CreateAlbumResponse).Seq] = req.About
		}
	case *pb.ChangeAlbumRequest:
		if req.Title != nil {
			o.conversation(c.To).messages[req.Seq].content = albumPost(*req.Title)
		}
	case *pb.ChangePostRequest:
		address(req.Seq, req.Readers)
	}
}

// recordPostEvent records an event, and checks that a post is sent as a stub if some recipients may not
// read it.
func (o *oracle) recordPostEvent(t *conversationModel, e *entity.Event, body proto.Message) {
	switch b := body.(type) {
	case *pb.TribeDissolving, *pb.TribeRestored:
		_, t.posts.frozen = b.(*pb.TribeDissolving)
	case *pb.GroupChanged:
		t.posts.name = b.Name
		t.public.recordUsername(b.Username, e.Seq)
	case *pb.GroupDetached:
		t.posts.parent = nil
	case *pb.MessageSent, *pb.MessageEdited:
		t.posts.wrote[e.By] = e.Seq
	}
	if _, sent := o.w.reg.ForAudience(e).Body.(*pb.Stub); sent != t.needsStub(e.Seq) {
		o.w.fail("%s: event %d (%s) is a stub: %v, which is wrong", t.ref, e.Seq, e.Type.Name, sent)
	}
}

// observeNameConflict returns a function that hides a tribe if it has lost a race for its name.
func (o *oracle) observeNameConflict(ref entity.Ref, j *host.Job, out *entity.Outcome) func() {
	c := successfulCall(ref, j, out)
	if c == nil || c.Method.Name != "Tribes.NameLost" || len(out.Events) == 0 {
		return func() {}
	}
	return func() { o.conversation(ref).posts.visibility = pb.Conversation_HIDDEN }
}

func (t *conversationModel) hasPosts() bool { return t.posts.tribe || t.page.owner != "" }

// audienceKind returns a post's effective audience.
func (t *conversationModel) audienceKind(seq uint64) pb.Readers_Kind {
	kind := cmp.Or(t.posts.readers[seq].GetKind(), pb.Readers_MEMBERS)
	if kind == pb.Readers_FOLLOWERS && !t.posts.tribe {
		return pb.Readers_MEMBERS
	}
	return kind
}

// needsStub reports whether the post at seq must be delivered as a stub.
func (t *conversationModel) needsStub(seq uint64) bool {
	return t.messages[seq] != nil && (t.posts.tribe || t.audienceKind(seq) > pb.Readers_MEMBERS)
}

// withholds reports whether a post, comment or public message is hidden from a user even though it is in
// their readable range.
func (t *conversationModel) withholds(user string, seq uint64) bool {
	said := t.messages[seq]
	above := t.posts.parent
	switch {
	case t.visits(user, seq):
		return !t.isPublicMessage(user, seq)
	case said == nil || said.by == user:
		return false
	case t.posts.post == 0:
		return (t.needsStub(seq) || t.hasPosts() && !t.isMember(user)) && !t.mayReadPost(user, seq)
	case !t.mayReadThread(user), t.posts.widened[seq] < above.posts.widened[t.posts.post] && user != above.messages[t.posts.post].by:
		return true
	case !above.hasPosts() && (!above.channel || above.can(user, pb.Right_DELETE_MESSAGES, above.roles[user] >= pb.Role_ADMIN)):
		return false // Blocks do not apply in a group, or to a channel's moderators.
	}
	o := t.oracle
	tenant := t.ref.Tenant
	if above.audienceKind(t.posts.post) > pb.Readers_MEMBERS && o.minors[entity.User(tenant, user)] {
		return o.protectsMinor(tenant, said.by, user) || !o.mayReach(tenant, said.by, user, false)
	}
	if !above.isMember(user) && t.postedAsMinor(seq) {
		return true
	}
	return !above.moderates(user) && !o.mayReach(tenant, said.by, user, !above.isMember(user))
}

// postedAsMinor reports whether a message was posted before its author became an adult.
func (t *conversationModel) postedAsMinor(seq uint64) bool {
	m := t.messages[seq]
	return m.at < t.oracle.adultSince[entity.User(t.ref.Tenant, m.by)]
}

// mayReadPost reports whether a user may read a post.
func (t *conversationModel) mayReadPost(user string, seq uint64) bool {
	return t.hasPosts() && t.exists(seq) && t.isInAudience(user, seq)
}

func (t *conversationModel) isInAudience(user string, seq uint64) bool {
	o := t.oracle
	tenant := t.ref.Tenant
	author := t.messages[seq].by
	kind := t.audienceKind(seq)
	switch {
	case author == user:
		return true
	case t.exists(t.posts.about[seq]) && !t.mayReadPost(user, t.posts.about[seq]):
		return false
	case !t.isMember(user):
		return kind == pb.Readers_PUBLIC && t.mayReadPublic(user) && o.mayReach(tenant, author, user, true) && !t.postedAsMinor(seq)
	case kind <= pb.Readers_MEMBERS:
		return t.moderates(user) || o.mayReach(tenant, author, user, false)
	case !o.mayReach(tenant, author, user, false):
		return false
	case o.protectsMinor(tenant, author, user):
		return false
	case kind == pb.Readers_FOLLOWERS:
		page := o.conversations[entity.Conversation(tenant, o.w.secret.PageNumber(tenant, author))]
		return page != nil && page.isMember(user)
	case kind == pb.Readers_FRIENDS:
		return o.friends[entity.User(tenant, author)][user]
	}
	return kind == pb.Readers_CHOSEN && slices.Contains(t.posts.readers[seq].UserIds, user)
}

// mayReadPublic reports whether a user may read public posts without being a member.
func (t *conversationModel) mayReadPublic(user string) bool {
	open := !t.posts.tribe || t.posts.visibility == pb.Conversation_PUBLIC && !t.posts.frozen
	return open && t.dissolved == 0 && !t.posts.banned[entity.UserNumber(t.ref.Tenant, user)]
}

// mayReach reports whether an author's content may reach a reader. It may not if either has blocked the
// other, or if the author is a minor and the reader is a stranger.
func (o *oracle) mayReach(t entity.Tenant, author, reader string, stranger bool) bool {
	return !o.blocked[entity.User(t, author)][reader] && !o.blocked[entity.User(t, reader)][author] && !(stranger && o.minors[entity.User(t, author)])
}

// protectsMinor reports whether the reader is a minor who is not the author's friend. Such a reader must
// not see the author's restricted content, which moderators cannot review.
func (o *oracle) protectsMinor(t entity.Tenant, author, reader string) bool {
	return o.minors[entity.User(t, reader)] && !o.friends[entity.User(t, author)][reader]
}

// moderates reports whether a user may delete other users' messages in a tribe or on a page.
func (t *conversationModel) moderates(user string) bool {
	return t.hasPosts() && t.can(user, pb.Right_DELETE_MESSAGES, t.roles[user] >= pb.Role_ADMIN)
}

// mayReadComments reports whether a user may read the comments on a post. An author who has left is
// treated like any other non-member.
func (t *conversationModel) mayReadComments(user string, seq uint64) bool {
	return t.mayOpenPost(user, seq) && (t.isMember(user) || t.audienceKind(seq) == pb.Readers_PUBLIC && t.mayReadPublic(user))
}

// isChatThread reports whether this is a thread of a group or channel.
func (t *conversationModel) isChatThread() bool {
	return t.posts.post != 0 && !t.posts.parent.hasPosts()
}

// ownRangeEnd returns the last seq that a user keeps in a thread after losing access to it.
func (t *conversationModel) ownRangeEnd(user string) uint64 {
	if t.numbers[user] == 0 {
		return t.posts.wrote[user]
	}
	return max(1, t.posts.wrote[user]) // A follower has at least the event that opened the thread.
}

// mayReadThread reports whether a user may read the comments in this thread.
func (t *conversationModel) mayReadThread(user string) bool {
	parent := t.posts.parent
	if t.isChatThread() {
		return t.dissolved == 0 && parent.mayReadReplies(user, t.posts.post)
	}
	return t.dissolved == 0 && parent.mayReadComments(user, t.posts.post)
}

// mayReadReplies reports whether a user may read the thread of a message in a group or channel.
func (t *conversationModel) mayReadReplies(user string, root uint64) bool {
	return t.isMember(user) && root >= t.firstThreadRoot(user) && (t.exists(root) || t.isPlaceholder(root)) && t.mayRead(user, root)
}

// firstThreadRoot returns the first seq from which a current member can read the chat without a gap. If the history
// was hidden when they joined, their earlier memberships do not count.
func (t *conversationModel) firstThreadRoot(user string) uint64 {
	intervals := t.members[user]
	first := intervals[len(intervals)-1].from
	if first > t.joinedAt[user] {
		return first
	}
	for _, in := range slices.Backward(intervals) {
		if in.through+1 >= first {
			first = min(first, in.from)
		}
	}
	return first
}

// thread returns the thread of a post, or nil.
func (t *conversationModel) thread(seq uint64) *conversationModel {
	return t.oracle.conversations[entity.Conversation(t.ref.Tenant, t.oracle.w.secret.ThreadNumber(t.ref.Tenant, t.ref.ID, seq))]
}

// checkPosts validates the result of a query about posts or comments. It returns a failure message or "".
func (o *oracle) checkPosts(c *entity.Call, res entity.Result) string {
	t := o.conversations[c.To]
	user := c.Caller.User
	if req, ok := c.Req.(*pb.ListCommentsRequest); ok {
		return checkComments(o.conversations[entity.Conversation(c.To.Tenant, req.ConversationId)], user, req, res)
	}
	if reply, ok := res.Reply.(*pb.GetCaseResponse); ok && reply.Case.TribeId != 0 && reply.Case.Queue == 0 && user != "" {
		if !o.conversation(entity.Conversation(c.To.Tenant, reply.Case.TribeId)).moderates(user) || reply.Case.About == user {
			return "the caller is not a moderator, or is the subject of the case"
		}
	}
	if t == nil || !t.hasPosts() && t.posts.post == 0 {
		return ""
	}
	switch req := c.Req.(type) {
	case *pb.GetPostRequest:
		if reply, ok := res.Reply.(*pb.GetPostResponse); ok {
			return t.checkPost(user, reply.Post)
		} else if t.mayOpenPost(user, req.Seq) {
			return "the query failed, but the user may read the post"
		}
	case *pb.ListPostsRequest:
		return t.checkFeed(user, req.Cursor, req.Hashtag, res)
	case *pb.PostsOfPersonRequest:
		return t.checkFeed(user, req.Cursor, req.Hashtag, res)
	case *pb.HistoryRequest:
		reply, _ := res.Reply.(*pb.HistoryResponse)
		for seq := range t.messages {
			if req.Where == nil && !reply.GetMoreBefore() && t.mayRead(user, seq) &&
				!slices.ContainsFunc(reply.GetEvents(), func(e *pb.Event) bool { return e.Seq == seq }) {
				return fmt.Sprintf("it lacks message %d, which they may read", seq)
			}
		}
	}
	return ""
}

func (t *conversationModel) checkPost(user string, post *pb.PostItem) string {
	switch {
	case !t.mayOpenPost(user, post.Seq):
		return fmt.Sprintf("it has post %d, which they may not read", post.Seq)
	case post.Deleted && post.By == "" && post.Content == nil && !t.exists(post.Seq):
	case post.By != t.messages[post.Seq].by || !proto.Equal(post.Content, t.messages[post.Seq].content):
		return fmt.Sprintf("post %d has the wrong author or content", post.Seq)
	}
	return t.thread(post.Seq).checkCommentItems(user, post.Latest)
}

func (t *conversationModel) checkFeed(user, cursor, hashtag string, res entity.Result) string {
	reply, ok := res.Reply.(*pb.ListPostsResponse)
	if !ok {
		return ""
	}
	for _, post := range reply.Posts {
		if problem := t.checkPost(user, post); problem != "" {
			return problem
		}
	}
	before, _ := strconv.ParseUint(cursor, 36, 64) // An empty cursor yields 0.
	from, _ := strconv.ParseUint(reply.Cursor, 36, 64)
	for seq := range t.messages {
		listed := slices.ContainsFunc(reply.Posts, func(p *pb.PostItem) bool { return p.Seq == seq })
		if !listed && hashtag == "" && seq >= from && seq < cmp.Or(before, math.MaxUint64) && t.mayReadComments(user, seq) {
			return fmt.Sprintf("it lacks post %d, which they may read", seq)
		}
	}
	return ""
}

// checkComments checks a list of comments. above may be nil.
func checkComments(above *conversationModel, user string, req *pb.ListCommentsRequest, res entity.Result) string {
	reply, answered := res.Reply.(*pb.ListCommentsResponse)
	plain := req.Parent == 0 && req.Cursor == "" && req.Order <= pb.ListCommentsRequest_HOT
	if may := above != nil && above.mayReadComments(user, req.Seq); answered != may && (answered || plain) {
		return fmt.Sprintf("they may read the comments: %v", may)
	}
	if !answered {
		return ""
	}
	t := above.thread(req.Seq)
	if problem := t.checkCommentItems(user, reply.Comments); problem != "" || t == nil || !plain || reply.Cursor != "" {
		return problem
	}
	for _, seq := range slices.Sorted(maps.Keys(t.messages)) {
		listed := slices.ContainsFunc(reply.Comments, func(c *pb.CommentItem) bool { return c.Seq == seq && c.Content != nil })
		if !listed && t.messages[seq].replyTo == 0 && t.exists(seq) && t.mayRead(user, seq) {
			return fmt.Sprintf("it lacks comment %d, which they may read", seq)
		}
	}
	return ""
}

// checkCommentItems validates comments from thread t, which may be nil.
func (t *conversationModel) checkCommentItems(user string, items []*pb.CommentItem) string {
	for _, c := range items {
		switch {
		case c.Content == nil && c.By == "":
		case t == nil || !t.exists(c.Seq) || !t.mayRead(user, c.Seq):
			return fmt.Sprintf("it has comment %d, which they may not read", c.Seq)
		case c.By != t.messages[c.Seq].by || !proto.Equal(c.Content, t.messages[c.Seq].content):
			return fmt.Sprintf("comment %d has the wrong author or content", c.Seq)
		}
	}
	return ""
}
