package discovery

import (
	"cmp"
	"slices"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/actors/user"
)

// recommendPurpose is the consent for recommendations. Only feedback is stored: each recommendation
// comes from a search for one tag or area. A trained model would need a history of what users view, and could not
// explain its results.
var recommendPurpose = policy.NewPurpose("recommendations", 2,
	"to recommend public tribes, events, posts and pages based on your interests, your feedback and your tribes", enabled)

const (
	// maxOwnTribes limits how many of the user's tribes contribute tags and areas.
	maxOwnTribes = 30
	// maxSources limits the searches per response. hitsPerSource limits the hits per search, before the
	// user's own tribes are filtered out.
	maxSources    = 8
	hitsPerSource = 40
	// pagesPerSource limits the people that one search contributes.
	pagesPerSource = 10
	// maxRead limits the hits that are loaded from their entities. maxPosts limits the posts in the
	// results.
	maxRead  = 60
	maxPosts = 4
)

func recommend(tx *entity.Tx, req *pb.RecommendRequest) (*pb.RecommendResponse, error) {
	if err := requireConsent(tx); err != nil {
		return nil, err
	}
	ask := &pb.PickRecommendedRequest{
		District:      req.District,
		UseBrowsing:   user.Consented(tx, browsingPurpose),
		Feedback:      user.LatestFirst(user.RecommendationFeedback.Scan(tx, nil)),
		IncludePeople: req.IncludePeople,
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
			req.Feedback = append(req.Feedback, &pb.RecommendationFeedback{ConversationId: key.Conversation})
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
	passed      map[pb.RecommendationFeedbackKey]bool // rated items and the user
	excluded    map[uint64]bool                       // the user's own tribes and dismissed tribes, with their events and posts
	taken       map[pb.RecommendationFeedbackKey]bool
	read, posts int
}

func pick(v *entity.View, req *pb.PickRecommendedRequest) (*pb.RecommendResponse, error) {
	p := &recommender{
		View: v, passed: map[pb.RecommendationFeedbackKey]bool{}, taken: map[pb.RecommendationFeedbackKey]bool{}, excluded: map[uint64]bool{},
	}
	p.passed[pb.RecommendationFeedbackKey{Item: v.Caller().Number}] = true
	for _, id := range req.TribeIds {
		p.excluded[id] = true
	}
	for _, row := range req.Feedback {
		key := itemKey(refOf(v, row))
		p.passed[key] = true
		if key.Conversation != 0 && key.Item == 0 && !row.Interested {
			p.excluded[key.Conversation] = true
		}
	}
	var err error
	v.Unlimited(func() { err = p.fill(req) }) // The work is capped, but can exceed the smallest policy's budget.
	return &p.resp, err
}

func (p *recommender) fill(req *pb.PickRecommendedRequest) error {
	leads := p.sources(req)
	errs := entity.Each(p, leads, func(l *candidateSource) error { return p.search(l, req.IncludePeople) })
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

// search finds the hits of a source. People take every third place, because a common ranking would put most of them last.
func (p *recommender) search(l *candidateSource, includePeople bool) error {
	s, err := parseQuery(l.request)
	if err != nil {
		return err
	}
	var pages []*pb.DirectoryHit
	findTribes := func() {
		l.hits, _ = hitsOf(p.View, s, []pb.DiscoveryItem_Kind{pb.DiscoveryItem_TRIBE, pb.DiscoveryItem_MEETUP}, 0, hitsPerSource)
	}
	findPages := func() {
		if includePeople {
			pages, _ = hitsOf(p.View, s, []pb.DiscoveryItem_Kind{pb.DiscoveryItem_PAGE}, 0, hitsPerSource)
		}
	}
	entity.Together(p, findTribes, findPages)
	unwanted := func(hit *pb.DirectoryHit) bool { return !p.wants(hit.What) }
	l.hits = slices.DeleteFunc(l.hits, unwanted)
	pages = slices.DeleteFunc(pages, unwanted)
	for i, page := range pages[:min(len(pages), pagesPerSource)] {
		l.hits = slices.Insert(l.hits, min(3*i+1, len(l.hits)), page)
	}
	return nil
}

// sources returns the searches to run for the caller. It interleaves feedback, tribe tags, areas, interests and viewed
// tribes, so that no category crowds out the rest.
func (p *recommender) sources(req *pb.PickRecommendedRequest) []*candidateSource {
	var liked, near, tags, interests, viewed []*candidateSource
	var scores map[string]int
	if req.District != "" {
		near = append(near, &candidateSource{reason: pb.Recommendation_NEAR_YOU, request: &pb.DiscoverRequest{District: req.District}})
	}
	var own []*pb.GetTribeResponse
	var chosen *pb.GetInterestsResponse
	entity.Together(p,
		func() { own = entity.Each(p, req.TribeIds, p.tribe) },
		func() { chosen = entity.AskOptional[*pb.GetInterestsResponse](p, &pb.GetInterestsRequest{}) },
		func() { viewed = p.viewedSources(req) },
		func() { scores, liked = p.scoreTags(req.Feedback) },
	)
	shared := map[string]int{}
	for _, t := range own {
		dismisses := func(row *pb.RecommendationFeedback) bool {
			return row.ConversationId == t.GetConversationId() && row.Seq == 0 && !row.Interested
		}
		if slices.ContainsFunc(req.Feedback, dismisses) || t.GetRole() == pb.Role_ROLE_UNSPECIFIED { // The user may have just left.
			continue
		}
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
	isMuted := func(s *candidateSource) bool { return scores[normalizeTag(s.request.Tag)] <= mutedScore }
	return interleave(liked, slices.DeleteFunc(tags, isMuted), near, interests, slices.DeleteFunc(viewed, isMuted))
}

// interleave takes a search from each category in turn, and skips duplicates.
func interleave(categories ...[]*candidateSource) (all []*candidateSource) {
	seen := map[string]bool{"": true} // Skip tags such as "-" that normalize to nothing.
	longest := slices.MaxFunc(categories, func(a, b []*candidateSource) int { return len(a) - len(b) })
	for i := range longest {
		for _, category := range categories {
			if i >= len(category) || len(all) == maxSources {
				continue
			}
			if same := normalizeTag(category[i].request.Tag) + category[i].request.District; !seen[same] {
				all = append(all, category[i])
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
	found := entity.Each(p, l.hits, func(hit *pb.DirectoryHit) *pb.DiscoveryItem { return read(p.View, hit.What, l.request) })
	tribes := slices.DeleteFunc(found, func(item *pb.DiscoveryItem) bool { return item.GetKind() != pb.DiscoveryItem_TRIBE || item.Joined })
	entity.Each(p, tribes[:min(len(tribes), maxPosts)], p.latestPosts)
}

// next adds the next usable hit from l to the response, and reports whether there was one.
func (p *recommender) next(l *candidateSource) bool {
	for len(l.hits) > 0 && p.read < maxRead && !p.full() {
		what := l.hits[0].What
		l.hits = l.hits[1:]
		if !p.wants(what) {
			continue
		}
		p.read++
		if found := read(p.View, what, l.request); found != nil && !found.Joined {
			p.add(l, what, found)
			p.addPost(l, found)
			return true
		}
	}
	return false
}

func (p *recommender) full() bool {
	return len(p.resp.Recommended) == maxFound || entity.EncodedSize(&p.resp) > entity.MaxPageBytes/2
}

func (p *recommender) wants(what *pb.DirectoryRef) bool {
	key := itemKey(what)
	return !p.excluded[what.ConversationId] && !p.passed[key] && !p.taken[key]
}

func (p *recommender) add(l *candidateSource, what *pb.DirectoryRef, found *pb.DiscoveryItem) {
	p.taken[itemKey(what)] = true
	p.resp.Recommended = append(p.resp.Recommended, &pb.Recommendation{What: found, Reason: l.reason, Tag: l.request.Tag, Like: l.like})
}

// addPost adds the latest public post of a recommended tribe.
func (p *recommender) addPost(l *candidateSource, tribe *pb.DiscoveryItem) {
	if tribe.Kind != pb.DiscoveryItem_TRIBE || p.posts == maxPosts || p.full() {
		return
	}
	p.posts++
	for _, post := range p.latestPosts(tribe) {
		what := &pb.DirectoryRef{ConversationId: post.ConversationId, Seq: post.Seq}
		if post.Readers.Kind == pb.Readers_PUBLIC && post.By != p.Caller().User && p.wants(what) {
			p.add(l, what, &pb.DiscoveryItem{Kind: pb.DiscoveryItem_POST, ConversationId: post.ConversationId, Seq: post.Seq, Post: post})
		}
	}
}

// latestPosts returns at most one post.
func (p *recommender) latestPosts(tribe *pb.DiscoveryItem) []*pb.PostItem {
	latest := entity.AskOptional[*pb.ListPostsResponse](p, &pb.ListPostsRequest{ConversationId: tribe.ConversationId, Limit: 1})
	return slices.DeleteFunc(slices.Clone(latest.GetPosts()), (*pb.PostItem).GetDeleted)
}
