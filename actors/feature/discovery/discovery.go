// Package discovery searches and recommends public tribes, channels, meetups and pages.
//
// listing.go defines listings and their search keys, and directory.go stores them in shards.
// conversations.go, meetups.go and pages.go keep the directory up to date. discovery.go searches
// it and loads each hit from its entity. recommend.go searches for a user's tags and areas.
package discovery

import (
	"cmp"
	"math"
	"slices"
	"time"

	"kith/actors/conversation"
	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/policy"
	"kith/actors/user"
)

// Feature is discovery and recommendations.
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
	entity.Before(beforeMemberChange[*pb.JoinRequest]), // In a channel or a large tribe no event says that somebody has come.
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
	entity.Command(dismiss),
}, SimHints: entity.SimHints{Values: map[string][]string{
	"words": {"", "pad", "hikers"}, "tag": {"", "kayak"}, "tags": {"kayak"}, "district": {"", "851fb467fffffff"}, "cursor": {""},
}}}

var enabled = policy.NewBool("discovery", true, policy.Setting[bool]{
	Profiles: map[string]bool{"easemob": false},
	About: "lets strangers search for listed tribes, open channels, public meetups and listed pages, and get recommendations. It also lists the public pages for search engines. " +
		"What was made or changed while this was false is listed when it next changes. easemob: its apps decide themselves who finds what."})

var perMinute = policy.NewInt("discoveries_per_minute", 30, policy.Setting[int]{Unit: "requests", Min: 1, Max: 100_000,
	Profiles: map[string]int{"bench": 100_000},
	About: "bounds how often one person looks for tribes, channels, meetups and pages, or gets recommendations. Half of them may come at once, and the others are spread over the minute. " +
		"30: enough for a person, and slow for whoever copies the directory."})

const (
	// maxFound is the number of results in a page.
	maxFound = 20
	// readBatch bounds the hits that a page reads from their owners.
	readBatch = 2 * maxFound
)

func find(tx *entity.Tx, req *pb.DiscoverRequest) (*pb.DiscoverResponse, error) {
	if err := requireOffered(tx); err != nil {
		return nil, err
	}
	if user.IsMinor(tx) && (req.District != "" || req.Kind == pb.DiscoveryItem_MEETUP || req.Kind == pb.DiscoveryItem_PAGE) {
		return nil, entity.Errorf(entity.Denied, "only adults can look for meetups, for pages, or in an area")
	}
	spend(tx)
	return entity.Ask[*pb.DiscoverResponse](tx, &pb.CollectDiscoveredRequest{Filter: req, Minor: user.IsMinor(tx)})
}

func requireOffered(tx *entity.Tx) error {
	if !enabled.Of(tx) {
		return entity.Errorf(entity.Unsupported, "discovery is not offered here")
	}
	return user.RequireSelf(tx)
}

// spend divides the limit between the burst and the rate, because the first minute after a rest has both.
func spend(tx *entity.Tx) {
	most := perMinute.Of(tx)
	tx.Spend(entity.Quota{Every: time.Minute / time.Duration(most-most/2), Burst: max(1, most/2), Refusal: "you have searched very often; wait a few seconds"})
}

// collect goes by the places of entries, which are keyed hashes. A full page ends at its last result, and not at a hidden hit after it.
func collect(v *entity.View, req *pb.CollectDiscoveredRequest) (*pb.DiscoverResponse, error) {
	s, err := parseQuery(req.Filter)
	if err != nil {
		return nil, err
	}
	after, ok := entity.SplitCursor(cmp.Or(s.GetCursor(), "0"), 1)
	if !ok {
		return nil, entity.InvalidCursor()
	}
	kinds := []pb.DiscoveryItem_Kind{pb.DiscoveryItem_TRIBE, pb.DiscoveryItem_CHANNEL, pb.DiscoveryItem_MEETUP, pb.DiscoveryItem_PAGE}
	switch {
	case v.Caller().IsAnonymous() && (!enabled.Of(v) || !conversation.PublicPagesEnabled(v)):
		return nil, errNotListed()
	case v.Caller().IsAnonymous():
		kinds = kinds[:1]
	case req.Minor:
		kinds = kinds[:2]
	case s.isEmpty(): // There is no list of all people.
		kinds = kinds[:3]
	}
	kinds = slices.DeleteFunc(kinds, func(kind pb.DiscoveryItem_Kind) bool { return cmp.Or(s.GetKind(), kind) != kind })
	var resp *pb.DiscoverResponse
	v.Unlimited(func() { resp = pageOf(v, s, kinds, after[0]) }) // readBatch bounds it, at more queries than the smallest policy has.
	return resp, nil
}

func pageOf(v *entity.View, s *query, kinds []pb.DiscoveryItem_Kind, after uint64) *pb.DiscoverResponse {
	hits, through := hitsOf(v, s, kinds, after, readBatch)
	resp, limit := &pb.DiscoverResponse{}, int(min(cmp.Or(s.GetLimit(), maxFound), maxFound))
	for _, hit := range hits {
		found := read(v, hit.What, s.DiscoverRequest)
		if found == nil {
			continue
		}
		if len(resp.Found) == limit || entity.EncodedSize(resp) > entity.MaxPageBytes/2 {
			through = after
			break
		}
		resp.Found, after = append(resp.Found, found), hit.Place
	}
	if through != 0 {
		resp.Cursor = entity.Cursor(through)
	}
	return resp
}

// hitsOf returns the first hits of all shards after a place, and the place after which there may be more, or 0.
func hitsOf(v *entity.View, s *query, kinds []pb.DiscoveryItem_Kind, after uint64, limit int) (hits []*pb.DirectoryHit, through uint64) {
	var each []*pb.DirectoryKeys
	for _, kind := range kinds {
		each = append(each, &pb.DirectoryKeys{Keys: s.keys(v, kind)})
	}
	end, byTime := uint64(math.MaxUint64), s.GetKind() == pb.DiscoveryItem_MEETUP
	for shard := range uint32(directoryShards) {
		// What is on a damaged shard is not found.
		said, _ := entity.Ask[*pb.ScanDirectoryResponse](v, &pb.ScanDirectoryRequest{Shard: shardName(shard + 1), Any: each, After: after, Limit: uint32(limit), ByTime: byTime})
		hits, end = append(hits, said.GetHits()...), min(end, cmp.Or(said.GetThrough(), end))
	}
	slices.SortFunc(hits, func(a, b *pb.DirectoryHit) int { return cmp.Compare(a.Place, b.Place) })
	hits = slices.CompactFunc(hits, func(a, b *pb.DirectoryHit) bool { return a.Place == b.Place }) // It is moving to another shard.
	if hits = slices.DeleteFunc(hits, func(hit *pb.DirectoryHit) bool { return hit.Place > end }); len(hits) > limit {
		return hits[:limit], hits[limit-1].Place
	}
	if end == math.MaxUint64 {
		return hits, 0
	}
	return hits, end
}

// read returns a hit as its owner shows it to the caller, or nil.
func read(v *entity.View, what *pb.DirectoryRef, s *pb.DiscoverRequest) *pb.DiscoveryItem {
	var ask entity.Message = &pb.ShowDiscoveredRequest{ConversationId: what.ConversationId, Seq: what.Seq, Filter: s}
	if what.User != 0 {
		ask = &pb.ShowDiscoveredPageRequest{User: what.User, Filter: s}
	}
	found, _ := entity.Ask[*pb.DiscoveryItem](v, ask) // An error says that it is not for them.
	return found
}

func errNotListed() error { return entity.Errorf(entity.NotFound, "this is not to be found") }
