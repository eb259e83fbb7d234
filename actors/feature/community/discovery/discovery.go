// Package discovery searches and recommends public tribes, channels, meetups and pages.
//
// listing.go defines listings and their search keys, and directory.go stores them in shards.
// conversations.go, meetups.go and pages.go keep the directory up to date. discovery.go searches
// it and loads each hit from its entity. recommend.go searches for a user's tags and areas,
// and feedback.go stores what interested them.
package discovery

import (
	"cmp"
	"math"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/actors/user"
)

// Feature registers the Discovery service and the hooks that maintain its directory.
var Feature = entity.Feature{Name: "discovery", Parts: []entity.Part{
	entity.Command(find),
	entity.Query(collect),
	entity.Query(scanDirectory),
	entity.Command(updateDirectory),
	entity.Verify(pb.Kind_NAME, check),

	entity.Query(keys),
	entity.Query(show),
	entity.Command(review),
	entity.Before(beforeCreateTribe),
	entity.Before(beforeSetDelisted),
	entity.After(reindexNow[*pb.ChannelCreated]),
	entity.After(reindexNow[*pb.GroupChanged]),
	entity.After(tribeChanged[*pb.TribeChanged]),
	entity.After(tribeChanged[*pb.TribeDissolving]),
	entity.After(tribeChanged[*pb.TribeRestored]),
	entity.After(reindexNow[*pb.RoleChanged]),
	entity.After(reindexNow[*pb.AdminsChanged]),
	entity.After(onMessagesExpired),
	entity.After(postChanged[*pb.MeetupChanged]),
	entity.After(postChanged[*pb.PostChanged]),
	entity.After(postChanged[*pb.MessageRevoked]),
	entity.After(reindexLater[*pb.GroupDissolved]),
	entity.Before(reindexLater[*pb.ForgetPersonRequest]),
	entity.Before(beforeMemberChange[*pb.JoinRequest]), // Channels and large tribes emit no event for a join.
	entity.Before(beforeMemberChange[*pb.InviteRequest]),
	entity.Before(beforeMemberChange[*pb.DecideJoinRequestRequest]),
	entity.Before(beforeMemberExit[*pb.LeaveRequest]),
	entity.Before(beforeMemberExit[*pb.RemoveRequest]),

	entity.Command(setPage),
	entity.Query(getPage),
	entity.Query(pageKeys),
	entity.Query(showPage),
	entity.After(pageChanged[*pb.ProfileChanged]),
	entity.After(pageChanged[*pb.PrivacyChanged]),
	entity.After(pageChanged[*pb.FollowersChanged]),
	entity.After(onConsentGiven),
	entity.After(onConsentWithdrawn),
	entity.After(onAgeChanged),
	entity.After(onAccountErased),

	entity.Command(recommend),
	entity.Query(pick),
	entity.Command(setFeedback),
	entity.Command(listFeedback),
	entity.Query(describeFeedback),
	entity.Command(clearFeedback),
	entity.Command(dismiss),
	entity.Command(reviewRelations),
	entity.Before(beforeForgetRelation),
}}

var enabled = policy.NewBool("discovery", true, policy.Setting[bool]{
	Profiles: map[string]bool{"easemob": false, "embedded": false},
	About: "enables recommendations and public search for listed tribes, open channels, public groups, public meetups and listed pages. It also lists public pages for search engines. " +
		"Items created or changed while it is off are indexed on their next change. It is off in the easemob profile, whose apps provide their own discovery."})

var perMinute = policy.NewInt("discoveries_per_minute", 30, policy.Setting[int]{Unit: "requests", Min: 1, Max: 100_000,
	Profiles: map[string]int{"bench": 100_000},
	About:    "limits a user's public searches and recommendation requests per minute, to slow down scraping. Up to half of them can be sent in a burst."})

const (
	// maxFound is the number of results in a page.
	maxFound = 20
	// readBatch limits how many hits are loaded from their entities for one page.
	readBatch = 2 * maxFound
)

func find(tx *entity.Tx, req *pb.DiscoverRequest) (*pb.DiscoverResponse, error) {
	if err := requireOffered(tx); err != nil {
		return nil, err
	}
	if user.IsMinor(tx) && (req.District != "" || req.Kind == pb.DiscoveryItem_MEETUP || req.Kind == pb.DiscoveryItem_PAGE) {
		return nil, errDiscoveryAdultsOnly
	}
	spend(tx)
	return entity.Ask[*pb.DiscoverResponse](tx, &pb.CollectDiscoveredRequest{Filter: req, Minor: user.IsMinor(tx)})
}

func requireOffered(tx *entity.Tx) error {
	if !enabled.Of(tx) {
		return errDiscoveryDisabled
	}
	return user.RequireSelf(tx)
}

// spend charges one request to the rate limit. It splits the limit between burst and refill rate, because
// an idle user can use both within one minute. The quota is in memory, because a row would cost an fsync and record
// when the user searched.
func spend(tx *entity.Tx) {
	most := perMinute.Of(tx)
	tx.Spend(entity.Quota{Every: time.Minute / time.Duration(most-most/2), Burst: max(1, most/2), Err: errDiscoveryRateLimited})
}

// collect pages through entries by sort position, which is derived from a keyed hash. The cursor of a full
// page points to its last result, never to a hidden hit.
func collect(v *entity.View, req *pb.CollectDiscoveredRequest) (*pb.DiscoverResponse, error) {
	s, err := parseQuery(req.Filter)
	if err != nil {
		return nil, err
	}
	after, ok := entity.SplitCursor(cmp.Or(s.GetCursor(), "0"), 1)
	if !ok {
		return nil, entity.ErrInvalidCursor
	}
	kinds := []pb.DiscoveryItem_Kind{pb.DiscoveryItem_TRIBE, pb.DiscoveryItem_CHANNEL, pb.DiscoveryItem_GROUP, pb.DiscoveryItem_MEETUP, pb.DiscoveryItem_PAGE}
	switch {
	case v.Caller().IsAnonymous() && (!enabled.Of(v) || !conversation.PublicPagesEnabled(v)):
		return nil, errListingNotFound
	case v.Caller().IsAnonymous():
		kinds = kinds[:1]
	case s.GetChatsOnly():
		kinds = kinds[1:3]
	case req.Minor:
		kinds = kinds[:3]
	case s.isEmpty(): // Omit pages, so that callers cannot list all users.
		kinds = kinds[:4]
	}
	kinds = slices.DeleteFunc(kinds, func(kind pb.DiscoveryItem_Kind) bool { return cmp.Or(s.GetKind(), kind) != kind })
	var resp *pb.DiscoverResponse
	v.Unlimited(func() { resp = pageOf(v, s, kinds, after[0]) }) // readBatch limits the work, which can exceed the smallest policy's budget.
	return resp, nil
}

func pageOf(v *entity.View, s *query, kinds []pb.DiscoveryItem_Kind, after uint64) *pb.DiscoverResponse {
	hits, through := hitsOf(v, s, kinds, after, readBatch)
	resp := &pb.DiscoverResponse{}
	limit := int(min(cmp.Or(s.GetLimit(), maxFound), maxFound))
	entity.Prefetch(v, slices.Values(hits), readBatch, func(hit *pb.DirectoryHit) { read(v, hit.What, s.DiscoverRequest) })
	for _, hit := range hits {
		found := read(v, hit.What, s.DiscoverRequest)
		if found == nil {
			continue
		}
		if len(resp.Found) == limit || entity.EncodedSize(resp) > entity.MaxPageBytes/2 {
			through = after
			break
		}
		resp.Found = append(resp.Found, found)
		after = hit.Place
	}
	if through != 0 {
		resp.Cursor = entity.Cursor(through)
	}
	return resp
}

// hitsOf merges the hits of all shards and returns up to limit hits after the given position. through is
// the position at which to resume, or 0 at the end.
func hitsOf(v *entity.View, s *query, kinds []pb.DiscoveryItem_Kind, after uint64, limit int) (hits []*pb.DirectoryHit, through uint64) {
	var each []*pb.DirectoryKeys
	for _, kind := range kinds {
		each = append(each, &pb.DirectoryKeys{Keys: s.keys(v, kind)})
	}
	end := uint64(math.MaxUint64)
	byTime := s.GetKind() == pb.DiscoveryItem_MEETUP
	scans := make([]*pb.ScanDirectoryRequest, directoryShards)
	for shard := range uint32(directoryShards) {
		scans[shard] = &pb.ScanDirectoryRequest{Shard: shardName(shard + 1), Any: each, After: after, Limit: uint32(limit), ByTime: byTime}
	}
	for _, answer := range entity.AskAll[*pb.ScanDirectoryResponse](v, scans) {
		said := answer.Reply // nil for a damaged shard, which is skipped
		hits = append(hits, said.GetHits()...)
		end = min(end, cmp.Or(said.GetThrough(), end))
	}
	slices.SortFunc(hits, func(a, b *pb.DirectoryHit) int { return cmp.Compare(a.Place, b.Place) })
	hits = slices.CompactFunc(hits, func(a, b *pb.DirectoryHit) bool { return a.Place == b.Place }) // An entry appears twice while it moves between shards.
	hits = slices.DeleteFunc(hits, func(hit *pb.DirectoryHit) bool { return hit.Place > end })
	if len(hits) > limit {
		return hits[:limit], hits[limit-1].Place
	}
	if end == math.MaxUint64 {
		return hits, 0
	}
	return hits, end
}

// read loads a hit from its entity. It returns nil if the caller may not see the item.
func read(v *entity.View, what *pb.DirectoryRef, s *pb.DiscoverRequest) *pb.DiscoveryItem {
	var ask proto.Message = &pb.ShowDiscoveredRequest{ConversationId: what.ConversationId, Seq: what.Seq, Filter: s}
	if what.User != 0 {
		ask = &pb.ShowDiscoveredPageRequest{User: what.User, Filter: s}
	}
	return entity.AskOptional[*pb.DiscoveryItem](v, ask) // A rejection means that the item is hidden.
}
