package sim

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/host"
	"kith.example/actors/pb"
)

// A pageModel is the oracle's state of a user's page, which may not exist yet. The followers are
// the members of the conversation.
type pageModel struct {
	owner   string          // empty until the page exists
	removed map[string]bool // removed followers, who need approval to follow again
}

func newPageModel() pageModel { return pageModel{removed: map[string]bool{}} }

// observePage returns a function that records and checks a Step's effect on a page's followers. It must
// run after the Step's events and member rows are recorded.
func (o *oracle) observePage(ref entity.Ref, j *host.Job, out *entity.Outcome) func() {
	c := successfulCall(ref, j, out)
	if c == nil {
		return func() {}
	}
	me := c.Caller.User
	left := len(out.Events) > 0
	return func() {
		t := o.conversation(ref)
		want, here := t.isMember(me), t.isMember(me)
		switch req := c.Req.(type) {
		case *pb.FollowRequest:
			want = out.Reply.(*pb.FollowResponse).ConversationId != 0
		case *pb.UnfollowRequest:
			want = false
		case *pb.AcceptFollowerRequest:
			delete(t.page.removed, req.UserId)
			want = true
			here = t.isMember(req.UserId)
		case *pb.RemoveFollowerRequest:
			if left {
				t.page.removed[req.UserId] = true
			}
			want = false
			here = t.isMember(req.UserId)
		case *pb.ApplyPageBlockRequest:
			want = false
			here = t.isMember(req.UserId)
		}
		if want != here {
			o.w.fail("%s: after %s by %s, following %s = %v, want %v", ref, c.Method.Name, me, t.page.owner, here, want)
		}
		for user := range t.page.removed {
			if t.isMember(user) {
				o.w.fail("%s: %s follows %s again, who has removed them and has not accepted them since", ref, user, t.page.owner)
			}
		}
	}
}

// planFollow plans interactions between a page's owner and one follower. Random calls rarely involve the
// same pair.
func (d *driver) planFollow() {
	t, ok := d.w.core.Tenant(d.pick("east", "west"))
	if !ok {
		panic("sim: a tenant is missing")
	}
	pair := d.shuffledUsers()[:2]
	star, fan := pair[0], pair[1]
	post := func() {
		d.planFor(t, star, "Messages.Send", &pb.SendRequest{ConversationId: d.w.secret.PageNumber(t, star), Content: d.content()})
	}
	if d.oneIn(2) { // Race a block against a new follow.
		d.planFor(t, star, "Privacy.Set", &pb.SetPrivacyRequest{Act: pb.PrivacyAction_FOLLOW, Audience: pb.Audience_EVERYBODY})
		d.planFor(t, star, "Privacy.Unblock", &pb.UnblockRequest{UserId: fan})
		d.planFor(t, fan, "Pages.Unfollow", &pb.UnfollowRequest{UserId: star})
		d.planFor(t, fan, "Pages.Follow", &pb.FollowRequest{UserId: star})
		d.planFor(t, star, "Privacy.Block", &pb.BlockRequest{UserId: fan})
		return
	}
	rule := []pb.Audience{pb.Audience_EVERYBODY, pb.Audience_ACQUAINTED, pb.Audience_FRIENDS, pb.Audience_NOBODY}[d.w.rng.IntN(4)]
	d.planFor(t, star, "Privacy.Set", &pb.SetPrivacyRequest{Act: pb.PrivacyAction_FOLLOW, Audience: rule})
	d.planFor(t, star, "Pages.Open", &pb.OpenPageRequest{})
	for range 1 + d.w.rng.IntN(3) {
		d.planFor(t, fan, "Pages.Follow", &pb.FollowRequest{UserId: star})
		if d.oneIn(2) {
			d.pause()
		}
		d.planFor(t, star, "Pages.Accept", &pb.AcceptFollowerRequest{UserId: fan})
		post()
		switch d.w.rng.IntN(6) {
		case 0:
			d.planFor(t, star, "Pages.Remove", &pb.RemoveFollowerRequest{UserId: fan})
		case 1:
			d.planFor(t, fan, "Pages.Unfollow", &pb.UnfollowRequest{UserId: star})
		case 2:
			d.planFor(t, star, "Privacy.Block", &pb.BlockRequest{UserId: fan})
		case 3:
			d.planFor(t, fan, "Privacy.Block", &pb.BlockRequest{UserId: star})
		case 4:
			d.planFor(t, star, "Privacy.Unblock", &pb.UnblockRequest{UserId: fan})
			d.planFor(t, fan, "Privacy.Unblock", &pb.UnblockRequest{UserId: star})
		}
		post()
	}
}

// comparePages checks at quiescence that page members, followed lists and the counts on cards agree, and
// that no follow exists across a block.
func (d *driver) comparePages() {
	for _, name := range []string{"east", "west"} {
		tenant, _ := d.w.core.Tenant(name)
		for _, user := range userIDs {
			var followed, followers []string
			for _, other := range userIDs {
				if d.follows(tenant, user, other) {
					followed = append(followed, other)
				}
				if d.follows(tenant, other, user) {
					followers = append(followers, other)
				}
			}
			d.compareFollows(entity.UserCaller(tenant, user, ""), followed, followers)
		}
	}
	d.w.settle()
}

// follows reports whether user follows other. If so, it checks that neither has blocked the other.
func (d *driver) follows(tenant entity.Tenant, user, other string) bool {
	o := d.w.check.oracle
	if t := o.conversations[entity.Conversation(tenant, o.w.secret.PageNumber(tenant, other))]; user == other || t == nil || !t.isMember(user) {
		return false
	}
	if o.blocked[entity.User(tenant, user)][other] || o.blocked[entity.User(tenant, other)][user] {
		d.w.fail("at the end, %s follows %s, although one of them has blocked the other", user, other)
	}
	return true
}

// compareFollows checks a user's followed list and card against the expected follows and followers.
func (d *driver) compareFollows(me entity.Caller, followed, followers []string) {
	ask := func(method string, req proto.Message, learn func(entity.Result)) {
		d.w.core.Submit(&entity.Call{Method: d.w.reg.ByName(method), To: me.Ref(), Caller: me, Req: req}, learn)
	}
	ask("Pages.Followed", &pb.ListFollowedRequest{UserId: me.User}, func(res entity.Result) {
		reply, _ := res.Reply.(*pb.ListFollowedResponse) // The reply is nil if the user does not exist.
		if got := slices.Sorted(slices.Values(reply.GetUserIds())); !slices.Equal(got, followed) {
			d.w.fail("at the end, %s follows %v, and their list says %v", me.User, followed, got)
		}
	})
	ask("People.Get", &pb.GetPeopleRequest{UserIds: []string{me.User}}, func(res entity.Result) {
		for _, card := range res.Reply.(*pb.GetPeopleResponse).People {
			if int(card.Followers) != len(followers) || int(card.Followed) != len(followed) {
				d.w.fail("at the end, the card of %s says that %d people follow them, and that they follow %d; want %v and %v",
					me.User, card.Followers, card.Followed, followers, followed)
			}
		}
	})
}
