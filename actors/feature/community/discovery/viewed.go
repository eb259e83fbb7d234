package discovery

import (
	"slices"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
)

// browsingPurpose is the consent for using the browsing history. The history is read for each request and
// nothing derived from it is stored, so a withdrawal or a deletion applies to the next request.
var browsingPurpose = policy.NewPurpose("browsing_recommendations", 1, "to improve your recommendations based on the tribes and posts you viewed", enabled)

// maxViewedTribes limits how many conversations in the browsing history contribute tags.
const maxViewedTribes = 10

// viewedSources returns a search for each tag of the tribes that the caller viewed but has not joined or
// rated. Tribes with more history entries come first, then those viewed more recently.
func (p *recommender) viewedSources(req *pb.PickRecommendedRequest) (sources []*candidateSource) {
	if !req.UseBrowsing {
		return nil
	}
	var ids []uint64
	views := map[uint64]int{}
	for _, r := range entity.AskOptional[*pb.ListBrowsedResponse](p, &pb.ListBrowsedRequest{}).GetRecords() {
		if !p.wants(&pb.DirectoryRef{ConversationId: r.ConversationId, Seq: r.Seq}) {
			continue
		}
		views[r.ConversationId]++
		if views[r.ConversationId] == 1 {
			ids = append(ids, r.ConversationId)
		}
	}
	slices.SortStableFunc(ids, func(a, b uint64) int { return views[b] - views[a] })
	for _, t := range entity.Each(p, ids[:min(len(ids), maxViewedTribes)], p.tribe) {
		if t.GetRole() != pb.Role_ROLE_UNSPECIFIED { // TribeIds may be incomplete, and the user may have hidden this tribe.
			continue
		}
		for _, tag := range t.GetTags() {
			sources = append(sources, &candidateSource{reason: pb.Recommendation_VIEWED, like: t.Name, request: &pb.DiscoverRequest{Tag: tag}})
		}
	}
	return sources
}
