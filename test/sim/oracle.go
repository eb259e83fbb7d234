package sim

import (
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// oracle is an independent model of what users can observe: each conversation's membership history and
// current messages. It is built from durable events, calls and member rows, and shares no code with the
// features.
//
// Its observe methods return a function to run once the Step is durable. Check methods that return a
// string return a failure message, or "" on success.
type oracle struct {
	w             *world
	conversations map[entity.Ref]*conversationModel
	logs          map[entity.Ref]uint64 // last durable seq of every log

	devices   map[entity.Caller]*device
	dialogs   map[entity.Ref]map[uint64]int // join count by user and conversation; negated after leaving
	resharing map[tenantUser]bool
	blocked   map[entity.Ref]map[string]bool // by blocker and blocked user ID

	friends map[entity.Ref]map[string]bool // by user and friend ID
	minors  map[entity.Ref]bool

	everMinor  map[entity.Ref]bool
	adultSince map[entity.Ref]int64 // when a minor became an adult, in Unix milliseconds

	readable   map[string]bool // the result of readableMarkers after readableAt commits
	readableAt int

	encounterActions map[encounterAction]bool
	hidden           map[entity.Ref]bool // users currently hidden from people nearby
	unmatched        map[entity.Ref]bool // users who have paused interest matching

	openUsage []usageRecord // assistant questions with no recorded outcome yet

	keys                     map[entity.Ref]*keysModel
	earliestTime, latestTime int64 // the range of all Steps' times, in Unix milliseconds
}

// A conversationModel is the oracle's state of one conversation.
type conversationModel struct {
	oracle        *oracle
	ref           entity.Ref
	group         bool
	call          *pb.CallState            // the latest state of the latest call, or nil
	historyHidden bool                     // new members do not see earlier messages
	members       map[string][]interval    // by user id
	messages      map[uint64]*messageModel // messages, by seq
	expired       map[uint64]bool          // messages that have expired
	edits         map[uint64]uint64        // maps an edit's seq to its message's seq
	deleted       map[string]map[uint64]bool
	concealed     map[uint64][]string // the users involved in an event that ordinary members do not get, by seq

	channel     bool
	large       bool
	dissolved   uint64             // seq of the GroupDissolved event, or zero
	abandoned   bool               // it was dissolved, but not deleted
	roles       map[string]pb.Role // by user id
	subscribers map[string]bool    // subscribers to the log, by user id
	banned      map[string]bool    // users whom an admin has removed, by user id

	since  map[string]uint64 // log head when the user joined without an event, by user ID
	viewed map[string]uint64 // last viewed post, by user ID
	views  map[uint64]uint32 // by seq

	read         map[string]uint64     // last read message, by user ID
	joinedAt     map[string]uint64     // log head when the user joined, by user ID
	numbers      map[string]uint32     // member numbers, by user ID
	clears       map[string]clearModel // by user ID
	deleteCounts map[string]int        // number of Messages.Delete calls, by user ID

	reactions map[uint64]map[string]reaction // reactions to messages, by seq and user id
	pins      map[uint64]uint64              // the seq of the event that pinned a message, by the message's seq
	copies    map[uint64]forwardSource       // the originals of forwarded messages, by the copy's seq

	liveLocations map[uint64]*liveLocation // live locations, by seq
	questions     map[uint64]*question     // questions to the assistant, by seq

	rights rightsModel
	timers timersModel
	direct directModel
	page   pageModel
	posts  postsModel
	public publicModel

	privacy    privacyModel
	encryption encryptionModel
}

type interval struct{ from, through uint64 } // through is 0 for current members

// A messageModel is the oracle's state of one message.
type messageModel struct {
	sender        string // the caller who sent it, even if the event has no author
	imported      bool
	content       *pb.Content // nil if revoked
	by            string      // author's user ID; empty if the event has no author
	at            int64       // Unix milliseconds
	edited        uint64      // the seq of the last edit
	mentionable   []string    // users who have not blocked the author
	replyTo       uint64      // seq of the message being replied to
	replyToAuthor string      // author of replyTo, if the reply counts as a mention
	inLargeGroup  bool        // so that @all follows the reader's current blocks
	mayMentionAll bool        // the message is in a group, and is not a forwarded copy
	deletedByAll  bool        // every member has deleted the message for themselves
}

func newOracle(w *world) *oracle {
	return &oracle{
		hidden: map[entity.Ref]bool{}, encounterActions: map[encounterAction]bool{}, unmatched: map[entity.Ref]bool{},
		w: w, conversations: map[entity.Ref]*conversationModel{}, logs: map[entity.Ref]uint64{},
		devices: map[entity.Caller]*device{}, dialogs: map[entity.Ref]map[uint64]int{}, resharing: map[tenantUser]bool{},
		blocked: map[entity.Ref]map[string]bool{}, friends: map[entity.Ref]map[string]bool{}, minors: map[entity.Ref]bool{},
		everMinor:  map[entity.Ref]bool{},
		adultSince: map[entity.Ref]int64{}, keys: map[entity.Ref]*keysModel{},
	}
}

func (o *oracle) conversation(ref entity.Ref) *conversationModel {
	t := o.conversations[ref]
	if t == nil {
		t = &conversationModel{
			oracle: o, posts: newPostsModel(),
			ref: ref, members: map[string][]interval{}, messages: map[uint64]*messageModel{}, expired: map[uint64]bool{},
			edits: map[uint64]uint64{}, deleted: map[string]map[uint64]bool{},
			roles: map[string]pb.Role{}, subscribers: map[string]bool{}, banned: map[string]bool{},
			since: map[string]uint64{}, viewed: map[string]uint64{}, views: map[uint64]uint32{},
			read: map[string]uint64{}, joinedAt: map[string]uint64{}, numbers: map[string]uint32{}, deleteCounts: map[string]int{},
			clears:    map[string]clearModel{},
			concealed: map[uint64][]string{},
			reactions: map[uint64]map[string]reaction{}, pins: map[uint64]uint64{}, copies: map[uint64]forwardSource{},
			questions: map[uint64]*question{}, encryption: encryptionModel{acked: map[string]uint64{}},
			rights:        newRightsModel(),
			timers:        newTimersModel(),
			direct:        newDirectModel(),
			page:          newPageModel(),
			privacy:       newPrivacyModel(),
			liveLocations: map[uint64]*liveLocation{},
		}
		o.conversations[ref] = t
	}
	return t
}

// heads returns the last durable seq of every log.
func (o *oracle) heads() map[entity.Ref]uint64 {
	all := map[entity.Ref]uint64{}
	for ref, seq := range o.logs {
		all[ref] = seq
	}
	return all
}

// observeEvent returns a function that records and checks an event once it is durable.
func (o *oracle) observeEvent(e *entity.Event) func() {
	body := proto.Clone(e.Body) // Clone the body, because e.Body may change later.
	return func() {
		o.logs[e.Ref] = e.Seq
		if e.Ref.Kind != pb.Kind_CONVERSATION {
			o.recordUserEvent(e.Ref, body)
			return
		}
		t := o.conversation(e.Ref)
		large := t.large
		o.recordRetention(t, e, body)
		o.recordEvent(t, e, body)
		o.recordAssistantEvent(t, e, body)
		o.recordPostEvent(t, e, body)
		o.checkRecipients(t, e, large && !becameLarge(e))
		o.resize(t)
		if t.large && !large {
			o.w.fail("%s: event %d (%s) makes the conversation large, so it must not be in the log", e.Ref, e.Seq, e.Type.Name)
		}
		if edited, ok := body.(*pb.MessageEdited); ok && edited.Message != nil {
			o.checkLiveEdit(t, e.Seq, edited)
		}
	}
}

// checkLiveEdit checks the body of an edit as its recipients receive it.
func (o *oracle) checkLiveEdit(t *conversationModel, seq uint64, edited *pb.MessageEdited) {
	for user := range t.members {
		if t.isMember(user) && !t.mayRead(user, edited.Seq) {
			o.w.fail("%s: event %d tells %s the content of message %d, which they may not read", t.ref, seq, user, edited.Seq)
		}
	}
	if said := t.messages[edited.Seq]; !proto.Equal(edited.Message.Content, said.content) {
		o.w.fail("%s: event %d has the wrong content of message %d: %v, want %v", t.ref, seq, edited.Seq, edited.Message.Content, said.content)
	}
}

// recordEvent applies an event to the conversation's model.
func (o *oracle) recordEvent(t *conversationModel, e *entity.Event, body proto.Message) {
	switch b := body.(type) {
	case *pb.GroupCreated, *pb.TribeFounded:
		t.group = true
		t.join(e.By, e.Seq)
	case *pb.PageOpened:
		t.channel = true
		t.page.owner = b.UserId
		t.join(b.UserId, e.Seq)
		t.roles[b.UserId] = pb.Role_OWNER
	case *pb.GroupChanged:
		t.historyHidden = b.HistoryHidden
		t.timers.slowMode = t.timers.slowMode || b.SlowModeSeconds != 0
	case *pb.MemberJoined:
		o.checkNotBanned(t, t.mayBan(e.By), b.UserId)
		t.join(b.UserId, e.Seq)
	case *pb.MembersJoined:
		o.checkNotBanned(t, false, b.UserIds...)
		for _, user := range b.UserIds {
			t.join(user, e.Seq)
		}
	case *pb.MemberLeft, *pb.MemberRemoved, *pb.SubscriberLeft:
		if user := o.leaver(t, e); user != "" {
			t.leave(user, e.Seq)
		}
	case *pb.ProtectionChanged:
		o.recordProtection(t, e.By, e.Seq, b)
	case *pb.GroupDissolved:
		t.dissolve(e.Seq)
		t.abandoned = b.Abandoned
	case *pb.MessageSent:
		t.recordNewerMessage()
		t.messages[e.Seq] = &messageModel{content: b.Content, by: e.By, at: e.At, replyTo: b.ReplyTo}
		t.recordParticipation(e.By)
	case *pb.MessageEdited:
		// observeCall has already recorded the new content.
		t.edits[e.Seq] = b.Seq
		t.messages[b.Seq].edited = e.Seq
	case *pb.MessageRevoked:
		t.messages[b.Seq].content = nil
		t.messages[b.Seq].deletedByAll = t.messages[b.Seq].deletedByAll || t.clearedByAll(b.Seq) || t.isPurgeable(b.Seq)
	case *pb.MessagesExpired:
		if kept := t.direct.clearing; kept != nil {
			for b.From = max(b.From, *kept+1); *kept < b.Through; *kept++ {
				t.expired[*kept+1] = true // Clearing removes all events, not only messages.
			}
			t.direct.clearing = nil
		}
		t.expire(b.From, b.Through)
	}
}

func (t *conversationModel) join(user string, seq uint64) {
	if c, ok := t.clears[user]; ok {
		t.clears[user] = clearModel{through: c.through}
	}
	from := seq
	if !t.historyHidden {
		from = max(1, t.public.from)
	}
	t.members[user] = append(t.members[user], interval{from: from})
	t.joinedAt[user] = seq - 1
	t.markRead(user, seq-1)
}

func (t *conversationModel) leave(user string, seq uint64) {
	all := t.members[user]
	all[len(all)-1].through = seq
	t.rights.dropGrants(user)
}

// audience returns the user numbers of the members at seq, including members who leave with that event.
func (t *conversationModel) audience(seq uint64) []uint64 {
	var all []uint64
	for user, in := range t.members {
		if last := in[len(in)-1]; last.through == 0 || last.through == seq {
			all = append(all, entity.UserNumber(t.ref.Tenant, user))
		}
	}
	slices.Sort(all)
	return all
}

// isMember reports whether the user is a current member of the conversation.
func (t *conversationModel) isMember(user string) bool {
	in := t.members[user]
	return len(in) > 0 && in[len(in)-1].through == 0
}

// mayRead reports whether the user may read an event.
func (t *conversationModel) mayRead(user string, seq uint64) bool {
	return !t.deleted[user][seq] && seq > t.clears[user].through && t.inReadableRange(user, seq) && !t.withholds(user, seq)
}

// inReadableRange is like mayRead, but ignores the user's own deletions and the audiences of posts and
// comments.
func (t *conversationModel) inReadableRange(user string, seq uint64) bool {
	if t.posts.post != 0 {
		return t.mayReadThread(user) || seq <= t.ownRangeEnd(user)
	}
	return t.inMembership(user, seq) || t.visits(user, seq)
}

// inMembership reports whether one of the user's memberships covers seq.
func (t *conversationModel) inMembership(user string, seq uint64) bool {
	if all := t.members[user]; t.isDeleted() && len(all) > 0 {
		return seq == all[len(all)-1].through
	}
	for _, in := range t.members[user] {
		if seq >= in.from && (in.through == 0 || seq <= in.through) {
			return true
		}
	}
	return false
}

// lastReadable returns the last seq that the user may read.
func (o *oracle) lastReadable(t *conversationModel, user string) uint64 {
	if t.isChatThread() && t.mayReadThread(user) {
		return o.logs[t.ref]
	}
	if t.isChatThread() {
		return t.ownRangeEnd(user)
	}
	for _, in := range slices.Backward(t.members[user]) {
		switch {
		case in.from > o.logs[t.ref] || in.through != 0 && in.through < in.from: // The interval contains no events.
		case in.through != 0:
			return in.through
		default:
			return o.logs[t.ref]
		}
	}
	return 0
}

// observeCall returns a function that records a command once it is durable. It covers only the effects
// that do not appear in events.
func (o *oracle) observeCall(c *entity.Call, reply proto.Message) func() {
	switch req := c.Req.(type) {
	case *pb.ReactRequest:
		return func() { o.conversation(c.To).recordReaction(c.Caller.User, req, reply.(*pb.ReactResponse).Seq) }
	case *pb.ShowNearbyRequest, *pb.MoveNearbyRequest, *pb.HideNearbyRequest:
		return func() { o.recordNearbyCall(c, reply) }
	case *pb.ReportMeetingsRequest, *pb.WaveRequest:
		return func() { o.recordEncounterCall(c) }
	case *pb.PauseInterestsRequest:
		return func() { o.unmatched[c.To] = req.Paused }
	case *pb.StartLiveRequest, *pb.StopLiveRequest:
		return func() { o.conversation(c.To).recordLiveCall(c, reply) }
	case *pb.AdmitQuestionRequest, *pb.BeginAnswerRequest, *pb.WriteAnswerRequest:
		return func() { o.recordAssistantCall(c, reply) }
	case *pb.PinRequest:
		return func() { o.conversation(c.To).pin(req.Seq, reply.(*pb.PinResponse).Seq) }
	case *pb.UnpinRequest:
		return func() { o.conversation(c.To).unpin(req.Seq) }
	case *pb.RemoveRequest:
		return func() {
			o.conversation(c.To).banned[req.UserId] = !req.NoBan && len(o.conversation(c.To).members[req.UserId]) > 0
		}
	case *pb.UnbanRequest:
		return func() { delete(o.conversation(c.To).banned, req.UserId) }
	case *pb.InviteRequest:
		return func() { o.liftBans(o.conversation(c.To), c.Caller.User, reply.(*pb.InviteResponse).Invited) }
	case *pb.JoinRequest:
		return func() { o.checkNotBanned(o.conversation(c.To), false, c.Caller.User) }
	case *pb.ClearHistoryRequest:
		return func() { o.recordClearHistory(o.conversation(c.To), c.Caller.User, req) }
	case *pb.DeleteRequest:
		return func() { o.conversation(c.To).delete(c.Caller.User, req.Seqs) }
	case *pb.MarkReadRequest:
		return func() { o.conversation(c.To).markRead(c.Caller.User, min(req.Seq, o.logs[c.To])) }
	case *pb.SetSharingRequest:
		return func() { o.resharing[tenantUser{c.Caller.Tenant, c.Caller.User}] = true }
	case *pb.SetDiscreetRequest:
		return func() { o.conversation(c.To).privacy.discreet[c.Caller.User] = req.On }
	case *pb.EditRequest:
		return func() { o.conversation(c.To).messages[req.Seq].content = req.Content }
	case *pb.SetPreviewRequest:
		return func() {
			m := o.conversation(c.To).messages[req.Seq]
			m.content = m.content.CloneVT()
			m.content.GetText().Preview = req.Preview
		}
	case *pb.CreateChannelRequest:
		return func() {
			t := o.conversation(c.To)
			t.group, t.channel = true, true
			t.join(c.Caller.User, 1)
			t.roles[c.Caller.User] = pb.Role_OWNER
		}
	case *pb.CreateGroupRequest:
		return func() {
			t := o.conversation(c.To)
			t.historyHidden = req.HistoryHidden || req.Encrypted
			t.encryption.on = req.Encrypted
		}
	case *pb.AckEncryptedRequest, *pb.DeliverEnvelopesRequest, *pb.TakeKeysRequest:
		return func() { o.recordEncryptionCall(c, reply) }
	default:
		return func() {}
	}
}

// delete hides messages from a user. A message that all current and former members have
// deleted is also deleted for new members.
func (t *conversationModel) delete(user string, seqs []uint64) {
	if t.deleted[user] == nil {
		t.deleted[user] = map[uint64]bool{}
	}
	t.deleteCounts[user]++
	for _, seq := range seqs {
		if t.messages[seq] == nil {
			continue
		}
		t.deleted[user][seq] = true
		gone := true
		for member := range t.members {
			gone = gone && (member == assistant || t.deleted[member][seq])
		}
		for _, member := range t.direct.people { // A participant may never have become a member.
			gone = gone && (member == assistant || t.deleted[member][seq])
		}
		if gone && t.messages[seq].content != nil {
			t.messages[seq].content = nil
			t.messages[seq].deletedByAll = true
		}
	}
}

// checkQueryReply checks the reply to a query.
func (o *oracle) checkQueryReply(c *entity.Call, res entity.Result) {
	if t := o.conversations[c.To]; t != nil && isOpenToVisitors(c) && t.mayVisit(c.Caller.User) {
		t.public.visitor = c.Caller.User
		defer func() { t.public.visitor = "" }()
	}
	if reply, ok := res.Reply.(*pb.ViewsResponse); ok {
		t := o.conversation(c.To)
		if problem := t.checkViews(c.Caller.User, c.Req.(*pb.ViewsRequest).Seqs, reply.Posts); problem != "" {
			o.w.fail("%s of %v returned a wrong reply to %s: %s: %v", c.Method.Name, c.Req, c.Caller.User, problem, reply)
		}
	}
	if dev := o.devices[c.Caller]; dev != nil && dev.asked == c && res.Err != nil {
		o.w.fail("%s of %v failed for a syncing device: %s", c.Method.Name, c.Req, res.Err.Msg)
	}
	problem := o.checkPosts(c, res)
	switch reply := res.Reply.(type) {
	case *pb.GetCaseResponse: // A case retains reported content even after deletion.
		if problem == "" {
			return
		}
	case *pb.ListDialogsResponse:
		problem = o.checkDialogList(c, reply)
	case *pb.SyncResponse:
		problem = o.checkSyncPage(c, reply)
	case *pb.RosterResponse:
		o.conversation(c.To).encryption.roster = reply.Version
	case *pb.ReadMailboxResponse:
		problem = o.checkMailbox(c, reply)
	case *pb.ReadersResponse:
		problem = o.checkReaders(c, reply)
	case *pb.ListReactionsResponse:
		problem = o.conversation(c.To).checkReactions(c.Caller.User, c.Req.(*pb.ListReactionsRequest).Seqs, reply)
	case *pb.ListPinsResponse:
		problem = o.checkPins(c, reply)
	case *pb.ScheduledResponse:
		problem = o.checkScheduled(c, reply)
	case *pb.FindNearbyResponse:
		problem = o.checkNearby(c, reply)
	case *pb.ListEncountersResponse:
		problem = o.checkEncounters(c, reply)
	case *pb.AroundPlacesResponse:
		problem = o.checkPlaces(c, reply)
	case *pb.ListFeedResponse:
		problem = o.checkHomeFeed(c, reply.Posts)
	case *pb.DiscoverResponse:
		problem = o.checkDiscovery(c, reply.Found)
	case *pb.GetMeetupResponse:
		problem = o.checkMeetups(c.Caller, reply.Meetup)
	case interface{ GetMeetups() []*pb.MeetupItem }:
		problem = o.checkMeetups(c.Caller, reply.GetMeetups()...)
	case *pb.ListLiveResponse:
		problem = o.conversation(c.To).checkLive(c.Caller.User, reply)
	case *pb.ReadPassagesResponse, *pb.AnswerTextResponse, *pb.OpenAnswersResponse:
		problem = o.conversation(c.To).checkAssistantReply(c, reply)
	case *pb.GetPeopleResponse:
		problem = o.checkCards(c, reply.People)
	case *pb.AdminLogResponse:
		problem = o.conversation(c.To).checkAdminLog(o.w.core.Now(), reply.Acts...)
	}
	if text := o.findDeletedMarker(res.Reply); text != "" && problem == "" && c.Method.Name != "Groups.AdminLog" {
		problem = fmt.Sprintf("contains deleted text %q", text)
	}
	if problem != "" {
		o.w.fail("%s of %v returned a wrong reply to %s: %s: %v", c.Method.Name, c.Req, c.Caller.User, problem, res.Reply)
	}
	if reply, ok := res.Reply.(*pb.HistoryResponse); ok {
		o.checkHistory(c, reply)
	}
}

func (o *oracle) checkHistory(c *entity.Call, reply *pb.HistoryResponse) {
	t := o.conversation(c.To)
	for _, e := range reply.Events {
		if problem := o.checkReturnedEvent(t, c.Caller.User, e); problem != "" {
			o.w.fail("%s returned a wrong reply to %s: %s", c.Method.Name, c.Caller.User, problem)
		}
	}
}

// checkReturnedEvent validates an event that was returned to a user. It returns a failure message or "".
func (o *oracle) checkReturnedEvent(t *conversationModel, user string, e *pb.Event) string {
	switch e.Type {
	case numberOf(&pb.Hole{}):
		hole := &pb.Hole{}
		if err := proto.Unmarshal(e.Body, hole); err != nil {
			return err.Error()
		}
		for seq := hole.From; seq <= hole.Through; seq++ {
			if t.mayRead(user, seq) && t.messages[seq] != nil {
				return fmt.Sprintf("a hole covers message %d, which they may read", seq)
			}
		}
		return ""
	case numberOf(&pb.MessageSent{}):
		body := &pb.MessageSent{}
		if err := proto.Unmarshal(e.Body, body); err != nil {
			return err.Error()
		}
		return o.checkMessage(t, user, e.Seq, body)
	default:
		return fmt.Sprintf("a history contains an event of type %d", e.Type)
	}
}

func (o *oracle) checkMessage(t *conversationModel, user string, seq uint64, body *pb.MessageSent) string {
	switch said := t.messages[seq]; {
	case said == nil:
		return fmt.Sprintf("contains message %d, which was never sent", seq)
	case !t.mayRead(user, seq):
		return fmt.Sprintf("it contains message %d, which they may not read", seq)
	case body.Revoked != (said.content == nil):
		return fmt.Sprintf("message %d is marked as revoked: %v, which is wrong", seq, body.Revoked)
	case !proto.Equal(body.Content, t.expectedCiphertext(seq, body.Content, t.visibleContent(user, seq))):
		return fmt.Sprintf("message %d has the content %v, want %v", seq, body.Content, t.visibleContent(user, seq))
	}
	return ""
}

// checkReplay checks a replay. It must contain every event that the viewer may read, once, in order
// and with its current content, and a hole in place of the others.
func (o *oracle) checkReplay(ref entity.Ref, user string, after uint64, page entity.Page) string {
	t := o.conversation(ref)
	last := o.lastReadable(t, user)
	if t.posts.post != 0 && !t.isChatThread() && len(page.Events) > 0 {
		return "contains comments, which must only be fetched on demand"
	}
	if page.Err != nil {
		if page.Err.Code == entity.Expired && after+1 < o.floor(ref, user) {
			return "" // The events were deleted.
		}
		return page.Err.Msg
	}
	at := after
	for _, e := range page.Events {
		if text := o.findDeletedMarker(e.Body); text != "" {
			return fmt.Sprintf("contains deleted text %q", text)
		}
		if hole, ok := e.Body.(*pb.Hole); ok {
			for seq := at + 1; seq <= e.Seq; seq++ {
				hasUnknownAuthor := t.isChatThread() && t.messages[seq] == nil // A thread hides events by their author.
				if t.mayRead(user, seq) && !t.expired[seq] && !hasUnknownAuthor && !t.conceals(user, seq) {
					return fmt.Sprintf("a hole covers event %d, which they may read", seq)
				}
			}
			if hole.From != at+1 || hole.Through != e.Seq {
				return fmt.Sprintf("the hole from %d, at event %d, has wrong bounds", hole.From, e.Seq)
			}
			at = e.Seq
			continue
		}
		at++
		if e.Seq != at || !t.mayRead(user, at) {
			return fmt.Sprintf("got event %d, want event %d", e.Seq, at)
		}
		if problem := o.checkReplayedEvent(t, user, e); problem != "" {
			return problem
		}
	}
	if at != page.Through || !page.More && at != max(last, after) {
		return fmt.Sprintf("the page ends at %d, but the log ends at %d (more: %v)", page.Through, last, page.More)
	}
	return ""
}

// checkReplayedEvent checks the content of a replayed event.
func (o *oracle) checkReplayedEvent(t *conversationModel, user string, e *entity.Event) string {
	switch body := e.Body.(type) {
	case *pb.MessageSent:
		return o.checkMessage(t, user, e.Seq, body)
	case *pb.MessageEdited:
		if t.edits[e.Seq] != body.Seq {
			return fmt.Sprintf("the edit of message %d at %d is wrong", body.Seq, e.Seq)
		}
		if body.Message == nil {
			if t.mayRead(user, body.Seq) && t.messages[body.Seq] != nil { // Otherwise the message has expired.
				return fmt.Sprintf("the edit of message %d has no content", body.Seq)
			}
			return ""
		}
		return o.checkMessage(t, user, body.Seq, body.Message)
	}
	return ""
}

// numberOf returns the (event) number of a message type.
func numberOf(m proto.Message) uint32 {
	opt := proto.GetExtension(m.ProtoReflect().Descriptor().Options(), pb.E_Event)
	return opt.(*pb.EventType).GetNumber()
}
