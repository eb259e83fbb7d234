package sim

import (
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// checkHomeFeed checks that a feed contains only posts that the caller may read, without duplicates and
// newest first.
func (o *oracle) checkHomeFeed(c *entity.Call, posts []*pb.PostItem) string {
	for i, post := range posts {
		if problem := o.conversation(entity.Conversation(c.To.Tenant, post.ConversationId)).checkPost(c.Caller.User, post); problem != "" {
			return problem
		}
		if slices.ContainsFunc(posts[:i], func(p *pb.PostItem) bool { return p.ConversationId == post.ConversationId && p.Seq <= post.Seq }) {
			return fmt.Sprintf("post %d is duplicated or out of order", post.Seq)
		}
	}
	return ""
}

// checkDiscovery checks that discovery results contain nothing that is hidden from the caller.
func (o *oracle) checkDiscovery(c *entity.Call, all []*pb.DiscoveryItem) string {
	tenant := c.To.Tenant
	user := c.Caller.User
	for _, found := range all {
		if owner := found.Person.GetUserId(); owner != "" {
			if !o.mayReach(tenant, owner, user, true) {
				return "contains the page of a minor, or of a blocked or blocking user"
			}
			continue
		}
		switch t := o.conversation(entity.Conversation(tenant, found.ConversationId)); {
		case t.dissolved != 0 || t.posts.frozen || t.posts.banned[c.Caller.Number]:
			return fmt.Sprintf("%s was dissolved, or has banned them", t.ref)
		case !t.channel && !t.isPublic() && (!t.posts.tribe || t.posts.visibility == pb.Conversation_HIDDEN):
			return fmt.Sprintf("%s is hidden", t.ref)
		case found.Seq != 0 && (t.audienceKind(found.Seq) != pb.Readers_PUBLIC || !t.mayReadPost(user, found.Seq)):
			return fmt.Sprintf("post %d of %s is not public, or not for them", found.Seq, t.ref)
		}
	}
	return ""
}

// planDiscovery plans a scenario in which a user lists their page and requests recommendations. Random
// calls rarely give the required consent first.
func (d *driver) planDiscovery() {
	who := d.signInCaller(d.pick(userIDs...))
	for _, req := range []proto.Message{
		&pb.GiveConsentRequest{Purpose: "listed_page", Version: 1}, &pb.GiveConsentRequest{Purpose: "recommendations", Version: 2},
		&pb.GiveConsentRequest{Purpose: "browsing_recommendations", Version: 1},
		&pb.SetListedPageRequest{Tags: []string{"kayak"}, District: "851fb467fffffff"},
		&pb.SetRecommendationFeedbackRequest{UserId: userIDs[0], Rating: pb.SetRecommendationFeedbackRequest_INTERESTED},
		&pb.RecommendRequest{District: "851fb467fffffff", IncludePeople: true}, &pb.DismissRecommendedRequest{ConversationId: 7},
		&pb.ListRecommendationFeedbackRequest{},
		&pb.CollectDiscoveredRequest{Filter: &pb.DiscoverRequest{}}, &pb.ListFeedRequest{},
	} {
		d.planned = append(d.planned, d.ownCall(who, req))
	}
}

// readFeedAndDiscovery queries and checks a user's feed and discovery results.
func (d *driver) readFeedAndDiscovery(me entity.Caller) {
	for _, req := range []proto.Message{&pb.ListFeedRequest{}, &pb.CollectDiscoveredRequest{Filter: &pb.DiscoverRequest{}}} {
		c := d.ownCall(me, req)
		out := d.w.reg.Query(d.w.check.durable, c, d.w.check.queryEnv(c.To))
		d.w.check.oracle.checkQueryReply(c, entity.Result{Reply: out.Reply, Err: out.Err})
	}
}
