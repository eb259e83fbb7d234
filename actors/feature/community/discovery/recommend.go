package discovery

import (
	"cmp"
	"slices"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/policy"
	"kith/actors/user"
)

// recommendPurpose is the consent for recommendations. Only dismissals are stored: each recommendation
// comes from a search for one tag or area.
var recommendPurpose = policy.NewPurpose("recommendations", 1,
	"to recommend public tribes, events and posts based on your interests and the tags and areas of your tribes", enabled)

const (
	maxDismissed = 500
	// maxOwnTribes limits how many of the user's tribes contribute tags and areas.
	maxOwnTribes = 30
	// maxSources limits the searches per response. hitsPerSource limits the hits per search, before the
	// user's own tribes are filtered out.
	maxSources    = 8
	hitsPerSource = 40
	// maxRead limits the hits that are loaded from their entities. maxPosts limits the posts in the
	// results.
	maxRead  = 60
	maxPosts = 4
)

var dismissed = entity.TableBy[pb.DismissalKey]()

func recommend(tx *entity.Tx, req *pb.RecommendRequest) (*pb.RecommendResponse, error) {
	if err := requireConsent(tx); err != nil {
		return nil, err
	}
	ask := &pb.PickRecommendedRequest{District: req.District, UseBrowsing: user.Consented(tx, browsingPurpose)}
	for _, row := range dismissed.Scan(tx, nil) {
		ask.Dismissed = append(ask.Dismissed, row)
	}
	addOwnTribes(tx, ask)
	spend(tx)
	return entity.Ask[*pb.RecommendResponse](tx, ask)
}

// addOwnTribes adds the user's tribes to req. It also dismisses the hidden ones, so that their names never
// appear as the reason for a recommendation.
func addOwnTribes(v entity.Viewer, req *pb.PickRecommendedRequest) {
	for key := range user.Tribes.Scan(v, nil) {
		if len(req.TribeIds) == maxOwnTribes {
			break
		}
		req.TribeIds = append(req.TribeIds, key.Conversation)
		if d, _ := user.Dialogs.Get(v, pb.DialogKey(key)); d.GetSettings().GetHidden() {
			req.Dismissed = append(req.Dismissed, &pb.Dismissal{ConversationId: key.Conversation})
		}
	}
}

func requireConsent(tx *entity.Tx) error {
	if err := requireOffered(tx); err != nil {
		return err
	}
	if !user.Consented(tx, recommendPurpose) || user.IsMinor(tx) {
		return errRecommendationsConsentRequired
	}
	return nil
}

// dismiss emits no event and uses no request ID, because either would leave a trace after the user
// withdraws consent.
func dismiss(tx *entity.Tx, req *pb.DismissRecommendedRequest) (*pb.DismissRecommendedResponse, error) {
	if err := requireConsent(tx); err != nil {
		return nil, err
	}
	if req.ConversationId == 0 || max(req.ConversationId, req.Seq) >= 1<<entity.NumberBits {
		return nil, entity.ErrFieldInvalid.With("conversation_id", "must be the ID of a tribe, and seq must be the seq of a post or 0")
	}
	if key := (pb.DismissalKey{Conversation: req.ConversationId, Post: req.Seq}); !dismissed.Has(tx, key) {
		for _, oldest := range user.KeysBeyondLatest(dismissed.Scan(tx, nil), maxDismissed-1) {
			dismissed.Delete(tx, oldest)
		}
		dismissed.Put(tx, key, &pb.Dismissal{ConversationId: req.ConversationId, Seq: req.Seq, At: tx.Now().UnixMilli()})
	}
	return &pb.DismissRecommendedResponse{}, nil
}

// candidateSource is a search that supplies recommendations, with its reason and its unused hits.
type candidateSource struct {
	reason  pb.Recommendation_Reason
	like    string
	request *pb.DiscoverRequest
	hits    []*pb.DirectoryHit
}

// recommender builds one response of recommendations.
type recommender struct {
	*entity.View
	resp        pb.RecommendResponse
	passed      map[pb.DismissalKey]bool // dismissed items and the user's own tribes
	taken       map[pb.DismissalKey]bool
	read, posts int
}

func pick(v *entity.View, req *pb.PickRecommendedRequest) (*pb.RecommendResponse, error) {
	p := &recommender{View: v, passed: map[pb.DismissalKey]bool{}, taken: map[pb.DismissalKey]bool{}}
	for _, row := range req.Dismissed {
		p.passed[pb.DismissalKey{Conversation: row.ConversationId, Post: row.Seq}] = true
	}
	var err error
	v.Unlimited(func() { err = p.fill(req) }) // The work is capped, but can exceed the smallest policy's budget.
	return &p.resp, err
}

func (p *recommender) fill(req *pb.PickRecommendedRequest) error {
	leads := p.sources(req)
	errs := entity.Each(p, leads, func(l *candidateSource) error {
		s, err := parseQuery(l.request)
		if err == nil {
			l.hits, _ = hitsOf(p.View, s, []pb.DiscoveryItem_Kind{pb.DiscoveryItem_TRIBE, pb.DiscoveryItem_MEETUP}, 0, hitsPerSource)
		}
		return err
	})
	if err := cmp.Or(errs...); err != nil {
		return err
	}
	entity.Prefetch(p.View, slices.Values(leads), maxSources, p.prefetch)
	for more := true; more; {
		more = false
		for _, l := range leads {
			more = p.next(l) || more
		}
	}
	return nil
}

// sources returns the searches to run for the caller. It interleaves tribe tags, areas, interests and viewed
// tribes, so that no category crowds out the rest.
func (p *recommender) sources(req *pb.PickRecommendedRequest) (all []*candidateSource) {
	var near, tags, interests, viewed []*candidateSource
	if req.District != "" {
		near = append(near, &candidateSource{reason: pb.Recommendation_NEAR_YOU, request: &pb.DiscoverRequest{District: req.District}})
	}
	var own []*pb.GetTribeResponse
	var chosen *pb.GetInterestsResponse
	entity.Together(p,
		func() { own = entity.Each(p, req.TribeIds, p.tribe) },
		func() { chosen = entity.AskOptional[*pb.GetInterestsResponse](p, &pb.GetInterestsRequest{}) },
		func() { viewed = p.viewedSources(req) },
	)
	shared := map[string]int{}
	for _, t := range own {
		key := pb.DismissalKey{Conversation: t.GetConversationId()}
		if p.passed[key] || t.GetRole() == pb.Role_ROLE_UNSPECIFIED { // The user may have just left.
			continue
		}
		p.passed[key] = true
		for _, tag := range t.GetTags() {
			shared[tag]++
			tags = append(tags, &candidateSource{reason: pb.Recommendation_SHARED_TAG, like: t.Name, request: &pb.DiscoverRequest{Tag: tag}})
		}
		if around := districtsAround(t.GetHome()); around != nil {
			near = append(near, &candidateSource{
				reason:  pb.Recommendation_NEAR_TRIBE,
				like:    t.Name,
				request: &pb.DiscoverRequest{District: around[0].String()},
			})
		}
	}
	slices.SortStableFunc(tags, func(a, b *candidateSource) int { return shared[b.request.Tag] - shared[a.request.Tag] })
	if !chosen.GetPaused() {
		for _, tag := range chosen.GetTags() {
			interests = append(interests, &candidateSource{reason: pb.Recommendation_INTEREST, request: &pb.DiscoverRequest{Tag: tag}})
		}
	}
	seen := map[string]bool{"": true} // Skip tags such as "-" that normalize to nothing.
	for i := range max(len(near), len(tags), len(interests), len(viewed)) {
		for _, sort := range [][]*candidateSource{tags, near, interests, viewed} {
			if i >= len(sort) || len(all) == maxSources {
				continue
			}
			if same := normalizeTag(sort[i].request.Tag) + sort[i].request.District; !seen[same] {
				all = append(all, sort[i])
				seen[same] = true
			}
		}
	}
	return all
}

func (p *recommender) tribe(id uint64) *pb.GetTribeResponse {
	return entity.AskOptional[*pb.GetTribeResponse](p, &pb.GetTribeRequest{ConversationId: id})
}

// prefetch makes all asks that next may need for l.
func (p *recommender) prefetch(l *candidateSource) {
	found := entity.Each(p, l.hits, func(hit *pb.DirectoryHit) *pb.DiscoveryItem {
		if !p.wants(hit.What.ConversationId, hit.What.Seq) {
			return nil
		}
		return read(p.View, hit.What, l.request)
	})
	tribes := slices.DeleteFunc(found, func(item *pb.DiscoveryItem) bool { return item.GetKind() != pb.DiscoveryItem_TRIBE || item.Joined })
	entity.Each(p, tribes[:min(len(tribes), maxPosts)], p.latestPosts)
}

// next adds the next usable hit from l to the response, and reports whether there was one.
func (p *recommender) next(l *candidateSource) bool {
	for len(l.hits) > 0 && p.read < maxRead && !p.full() {
		what := l.hits[0].What
		l.hits = l.hits[1:]
		if !p.wants(what.ConversationId, what.Seq) {
			continue
		}
		p.read++
		if found := read(p.View, what, l.request); found != nil && !found.Joined {
			p.add(l, found)
			p.addPost(l, found)
			return true
		}
	}
	return false
}

func (p *recommender) full() bool {
	return len(p.resp.Recommended) == maxFound || entity.EncodedSize(&p.resp) > entity.MaxPageBytes/2
}

func (p *recommender) wants(id, seq uint64) bool {
	key := pb.DismissalKey{Conversation: id, Post: seq}
	return !p.passed[pb.DismissalKey{Conversation: id}] && !p.passed[key] && !p.taken[key]
}

func (p *recommender) add(l *candidateSource, found *pb.DiscoveryItem) {
	p.taken[pb.DismissalKey{Conversation: found.ConversationId, Post: found.Seq}] = true
	p.resp.Recommended = append(p.resp.Recommended, &pb.Recommendation{What: found, Reason: l.reason, Tag: l.request.Tag, Like: l.like})
}

// addPost adds the latest public post of a recommended tribe.
func (p *recommender) addPost(l *candidateSource, tribe *pb.DiscoveryItem) {
	if tribe.Kind != pb.DiscoveryItem_TRIBE || p.posts == maxPosts || p.full() {
		return
	}
	p.posts++
	for _, post := range p.latestPosts(tribe) {
		if post.Readers.Kind == pb.Readers_PUBLIC && post.By != p.Caller().User && p.wants(post.ConversationId, post.Seq) {
			p.add(l, &pb.DiscoveryItem{Kind: pb.DiscoveryItem_POST, ConversationId: post.ConversationId, Seq: post.Seq, Post: post})
		}
	}
}

// latestPosts returns at most one post.
func (p *recommender) latestPosts(tribe *pb.DiscoveryItem) []*pb.PostItem {
	return entity.AskOptional[*pb.ListPostsResponse](p, &pb.ListPostsRequest{ConversationId: tribe.ConversationId, Limit: 1}).GetPosts()
}
