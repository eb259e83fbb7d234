package sim

import (
	"maps"
	"slices"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// maxTribes limits the tribes that a driver creates, so that each gets plenty of activity.
const maxTribes = 2

// lookalikes are visually confusable names. The last one contains Cyrillic letters.
var lookalikes = []string{"Paddlers", "PADDLERS", "Paddl ers", "Padd1ers", "\u0420\u0430ddlers"}

// planTribe plans the creation of a tribe that other users then join. Sometimes a second tribe competes
// for the name.
func (d *driver) planTribe() {
	if len(d.targetsFor("Tribes.")) >= maxTribes {
		return
	}
	d.conv = nil
	founder := d.caller(false)
	create := func(who entity.Caller) uint64 {
		visibility := []pb.Conversation_Visibility{pb.Conversation_PUBLIC, pb.Conversation_PUBLIC, pb.Conversation_LISTED}[d.w.rng.IntN(3)]
		d.planOwn(who, &pb.CreateTribeRequest{RequestId: d.text("request_id"), Name: d.pick(lookalikes...), Visibility: visibility, JoinRule: pb.JoinRule_OPEN})
		return d.planned[len(d.planned)-1].To.ID
	}
	id := create(founder)
	if d.oneIn(3) {
		create(founder)
	}
	d.pause()
	for _, user := range d.shuffledUsers()[d.w.rng.IntN(2):] {
		d.planFor(founder.Tenant, user, "Groups.Join", &pb.JoinRequest{ConversationId: id})
	}
	d.pause()
}

// planPosts plans posts for various audiences in a tribe or on a page, with the follows and friendships
// that those audiences need.
func (d *driver) planPosts() {
	if !d.choose(d.targetsFor("Posts.")) {
		return
	}
	id := d.conv.ref.ID
	all := d.shuffledUsers()
	if owner := d.conv.page.owner; owner != "" {
		all = append([]string{owner}, slices.DeleteFunc(all, func(user string) bool { return user == owner })...)
	}
	author, other := all[0], all[1]
	d.plan(author, "Groups.Join", &pb.JoinRequest{ConversationId: id})
	d.plan(other, "Groups.Join", &pb.JoinRequest{ConversationId: id})
	if !d.oneIn(3) {
		d.plan(author, "Privacy.Unblock", &pb.UnblockRequest{UserId: other})
		d.plan(other, "Privacy.Unblock", &pb.UnblockRequest{UserId: author})
		d.plan(author, "Privacy.Set", &pb.SetPrivacyRequest{Act: pb.PrivacyAction_FOLLOW, Audience: pb.Audience_EVERYBODY})
		d.plan(author, "Friends.SetRules", &pb.SetFriendRulesRequest{Rule: pb.FriendRules_AT_ONCE})
		d.pause()
		d.plan(other, "Pages.Follow", &pb.FollowRequest{UserId: author})
		d.plan(all[1+d.w.rng.IntN(2)], "Friends.SendRequest", &pb.SendFriendRequest{UserId: author})
	}
	d.pause()
	for _, kind := range d.w.rng.Perm(len(pb.Readers_Kind_name))[:4] {
		content := d.content()
		if text := content.GetText(); text != nil && len(text.Entities) == 0 {
			text.Entities = []*pb.TextEntity{{Type: "hashtag", Length: 4}}
			content = &pb.Content{Type: &pb.Content_Post{Post: &pb.Post{Text: text}}}
		}
		d.plan(author, "Messages.Send", &pb.SendRequest{ConversationId: id, Content: content, Readers: d.readers(kind, author)})
	}
	d.pause()
	for _, user := range all[1:3] {
		d.plan(user, "Posts.List", &pb.ListPostsRequest{ConversationId: id})
	}
}

func (d *driver) readers(kind int, author string) *pb.Readers {
	readers := &pb.Readers{Kind: pb.Readers_Kind(kind)}
	if readers.Kind == pb.Readers_CHOSEN {
		readers.UserIds = []string{d.pick(append([]string{author}, userIDs...)...)}
	}
	return readers
}

// planComments plans comments on a post, followed by a change to who may read them.
func (d *driver) planComments() {
	post := d.choosePost()
	if post == 0 {
		return
	}
	t := d.conv
	all := d.shuffledUsers()
	id := t.ref.ID
	thread := d.w.secret.ThreadNumber(t.ref.Tenant, t.ref.ID, post)
	const firstComment = 2 // The first event opens the thread.
	d.plan(t.messages[post].by, "Comments.Open", &pb.OpenThreadRequest{ConversationId: id, Seq: post})
	d.pause()
	for _, user := range all[:3] {
		comment := &pb.SendRequest{ConversationId: thread, Content: d.content()}
		if d.oneIn(3) {
			comment.Reply = &pb.Reply{Seq: firstComment}
		}
		d.plan(user, "Messages.Send", comment)
	}
	d.pause()
	d.planOneOf(all[0],
		&pb.ReactRequest{ConversationId: id, Seq: post, Emoji: []string{"❤️"}},
		&pb.ReactRequest{ConversationId: thread, Seq: firstComment, Emoji: []string{"❤️"}},
		&pb.SetFavouriteRequest{ConversationId: id, Seq: post, On: true},
		&pb.RecordBrowsingRequest{ConversationId: id, Seq: post},
		&pb.EditRequest{ConversationId: thread, Seq: firstComment, Content: d.content()},
		&pb.RevokeRequest{ConversationId: thread, Seq: firstComment})
	d.planOneOf(all[1],
		&pb.SendReportRequest{ConversationId: id, Seq: post, Reason: pb.Case_SPAM},
		&pb.SendReportRequest{ConversationId: thread, IncludeEarlier: true, Seq: firstComment, Reason: pb.Case_HATE})
	switch owner := t.owner(); d.w.rng.IntN(4) {
	case 0:
		d.plan(owner, "Groups.Remove", &pb.RemoveRequest{ConversationId: id, UserId: all[0]})
	case 1:
		d.planOneOf(all[0], &pb.BlockRequest{UserId: all[1]}, &pb.LeaveRequest{ConversationId: id})
	case 2:
		d.planOneOf(
			t.messages[post].by,
			&pb.ChangePostRequest{
				ConversationId: id,
				Seq:            post,
				Readers:        d.readers(d.w.rng.IntN(len(pb.Readers_Kind_name)), all[0]),
			},
			&pb.RevokeRequest{ConversationId: id, Seq: post},
		)
	default:
		d.planOneOf(owner,
			&pb.ChangeTribeRequest{ConversationId: id, Visibility: pb.Conversation_Visibility(1 + d.w.rng.IntN(3))},
			&pb.AssignRolesRequest{ConversationId: id, UserId: all[0], Give: []uint32{1}},
			&pb.DissolveTribeRequest{ConversationId: id})
	}
	d.plan(all[0], "Messages.Send", &pb.SendRequest{ConversationId: thread, Content: d.content()})
	d.pause()
	d.probePostWith(post, func(c *entity.Call) { d.planned = append(d.planned, c) })
}

// planCaseDecisions plans the owner's decisions on a tribe's open cases.
func (d *driver) planCaseDecisions() {
	if !d.choose(slices.DeleteFunc(d.targetsFor("Tribes."), func(t *conversationModel) bool { return len(t.posts.cases) == 0 || t.owner() == "" })) {
		return
	}
	for _, open := range d.conv.posts.cases {
		owner := d.conv.callerFor(d.conv.owner())
		decision := &pb.CaseDecision{Outcome: pb.CaseDecision_REMOVE, Statement: "Be kind"}
		if d.oneIn(4) {
			decision.Outcome = pb.CaseDecision_DISMISS
		}
		d.planOwn(d.conv.callerFor(d.pick(userIDs...)), &pb.GetCaseRequest{CaseId: open, Review: true})
		d.planOwn(owner, &pb.DecideCaseRequest{CaseId: open, Decision: decision})
	}
}

// planTribeAdmin plans actions by a tribe's owner, including a ban that races with a join to one of the
// tribe's groups.
func (d *driver) planTribeAdmin() {
	if !d.choose(d.targetsFor("Tribes.")) {
		return
	}
	t := d.conv
	other := d.pick(userIDs...)
	id := t.ref.ID
	owner := t.owner()
	d.planOneOf(owner, &pb.RestoreTribeRequest{ConversationId: id}, &pb.UnbanRequest{ConversationId: id, UserId: other})
	d.plan(d.pick(owner, other), "Tribes.CreateGroup", &pb.CreateTribeGroupRequest{RequestId: d.text("request_id"), TribeId: id, Name: "Trips"})
	group := d.planned[len(d.planned)-1].To.ID
	if d.oneIn(2) {
		d.pause()
	}
	d.plan(d.pick(userIDs...), "Groups.Join", &pb.JoinRequest{ConversationId: group})
	d.plan(other, "Groups.Join", &pb.JoinRequest{ConversationId: group})
	d.planOneOf(owner,
		&pb.RemoveRequest{ConversationId: id, UserId: other}, &pb.RemoveRequest{ConversationId: id, UserId: other},
		&pb.RemoveTribeGroupRequest{ConversationId: id, GroupId: group, Dissolve: d.oneIn(2)})
	d.pause()
}

func (d *driver) planOneOf(user string, reqs ...proto.Message) {
	t := d.conv.ref.Tenant
	d.planOwn(entity.UserCaller(t, user, d.pick(devices...)), reqs[d.w.rng.IntN(len(reqs))])
}

// choose sets d.conv to a random non-empty conversation from among. It returns false if there is none.
func (d *driver) choose(among []*conversationModel) bool {
	among = slices.DeleteFunc(among, (*conversationModel).empty)
	if len(among) > 0 {
		d.conv = among[d.w.rng.IntN(len(among))]
	}
	return len(among) > 0
}

// choosePost picks a random post, usually in a tribe, and sets d.conv to its conversation. It returns the
// post's seq, or 0.
func (d *driver) choosePost() uint64 {
	if !d.choose(slices.DeleteFunc(d.targetsFor(d.pick("Tribes.", "Tribes.", "Posts.")), func(t *conversationModel) bool { return t.lastMarked("") == 0 })) {
		return 0
	}
	seqs := slices.DeleteFunc(slices.Sorted(maps.Keys(d.conv.messages)), func(seq uint64) bool { return !d.conv.exists(seq) })
	return seqs[d.w.rng.IntN(len(seqs))]
}

func (t *conversationModel) owner() string {
	return userIDs[max(0, slices.IndexFunc(userIDs, func(user string) bool { return t.roles[user] == pb.Role_OWNER }))]
}

// probePost makes every user try to read a random post or its comments.
func (d *driver) probePost() {
	if post := d.choosePost(); post != 0 {
		d.probePostWith(post, d.w.check.submit)
		for _, user := range d.shuffledUsers()[:2] {
			d.planOwn(d.conv.callerFor(user), &pb.ViewPostsRequest{ConversationId: d.conv.ref.ID, Seqs: []uint64{post}})
		}
	}
}

// probePostWith picks a random query about a post and passes it to do once for each user.
func (d *driver) probePostWith(post uint64, do func(*entity.Call)) {
	reqs := d.conv.queries(post)
	req := reqs[d.w.rng.IntN(len(reqs))]
	for _, user := range userIDs {
		do(d.ownCall(d.conv.callerFor(user), req))
	}
}

func (t *conversationModel) callerFor(user string) entity.Caller {
	return entity.UserCaller(t.ref.Tenant, user, devices[0])
}

func (t *conversationModel) queries(post uint64) []proto.Message {
	id := t.ref.ID
	return []proto.Message{
		&pb.GetPostRequest{ConversationId: id, Seq: post},
		&pb.ListCommentsRequest{ConversationId: id, Seq: post},
		&pb.HistoryRequest{ConversationId: t.oracle.w.secret.ThreadNumber(t.ref.Tenant, id, post)},
		&pb.ListPostsRequest{ConversationId: id},
		&pb.HistoryRequest{ConversationId: id},
	}
}

// compareTribes runs at quiescence. It checks that no message or membership has outlived its tribe or
// post, and that no two visible tribes have confusable names. Every user then tries to read every post.
func (d *driver) compareTribes() {
	w := d.w
	named := map[entity.Tenant]bool{}
	all := slices.SortedFunc(maps.Values(w.check.oracle.conversations), byRef)
	for _, t := range all {
		switch above := t.posts.parent; {
		case t.posts.tribe && t.dissolved == 0 && t.posts.visibility != pb.Conversation_HIDDEN && slices.Contains(lookalikes, t.posts.name):
			if named[t.ref.Tenant] {
				w.fail("%s has a name that is confusable with another tribe's", t.ref)
			}
			named[t.ref.Tenant] = true
		case (t.isDeleted() || t.posts.post != 0 && above.messages[t.posts.post] == nil) && slices.ContainsFunc(slices.Collect(maps.Keys(t.messages)), t.exists):
			w.fail("%s still has messages, although it was deleted or its post is gone", t.ref)
		case above != nil && slices.ContainsFunc(userIDs, func(user string) bool { return t.isMember(user) && !above.isMember(user) }):
			w.fail("%s has a member who is not in its tribe %s", t.ref, above.ref)
		}
		t.compareSeats()
		if t.hasPosts() {
			d.readPosts(t)
		} else if t.public.from != 0 {
			d.readPublicChat(t)
		}
	}
	for _, name := range []string{"east", "west"} {
		tenant, _ := w.core.Tenant(name)
		for _, user := range userIDs {
			me := entity.UserCaller(tenant, user, "")
			d.compareOwnTribes(all, me)
			d.readFeedAndDiscovery(me)
		}
	}
}

func (d *driver) readPosts(t *conversationModel) {
	const aboutPost = 3 // The other queries are the same for all posts.
	for i, post := range slices.Sorted(maps.Keys(t.messages)) {
		reqs := t.queries(post)
		if i > 0 {
			reqs = reqs[:aboutPost]
		}
		for _, req := range reqs {
			for _, user := range userIDs {
				c := d.ownCall(t.callerFor(user), req)
				out := d.w.reg.Query(d.w.check.durable, c, d.w.check.queryEnv(c.To))
				d.w.check.oracle.checkQueryReply(c, entity.Result{Reply: out.Reply, Err: out.Err})
			}
		}
	}
}

func (d *driver) compareOwnTribes(all []*conversationModel, me entity.Caller) {
	var got, want []uint64
	for _, t := range all {
		if t.posts.tribe && t.ref.Tenant == me.Tenant && t.isMember(me.User) {
			want = append(want, t.ref.ID)
		}
	}
	c := d.ownCall(me, &pb.ListTribesRequest{})
	reply, _ := d.w.reg.Query(d.w.check.durable, c, d.w.check.queryEnv(c.To)).Reply.(*pb.ListTribesResponse)
	for _, card := range reply.GetTribes() {
		got = append(got, card.ConversationId)
	}
	if !slices.Equal(got, want) {
		d.w.fail("at the end, %s has the tribes %v, want %v", me.User, got, want)
	}
}

// writeCanaryReports makes a user file reports that contain the canary. If messages is true, other users
// also report that user's latest post.
func (d *driver) writeCanaryReports(who entity.Caller, messages bool) {
	for _, t := range d.targetsFor("Tribes.") {
		if t.ref.Tenant != who.Tenant {
			continue
		}
		for _, other := range userIDs {
			d.submit(who, "Reports.Send", &pb.SendReportRequest{ConversationId: t.ref.ID, UserId: other, Reason: pb.Case_OTHER, Text: canary})
			if messages {
				d.submit(t.callerFor(other), "Reports.Send", &pb.SendReportRequest{
					ConversationId: t.ref.ID,
					Seq:            d.w.check.oracle.logs[t.ref],
					Reason:         pb.Case_OTHER,
				})
			}
		}
	}
	d.w.settle()
}
