package assistants

import (
	"slices"

	"kith.example/actors/pb"
)

// A recommendedTribe is a tribe's public profile as it appears in a prompt.
type recommendedTribe struct {
	Name    string   `json:"recommended_tribe"`
	About   string   `json:"about,omitempty"`
	Tags    []string `json:"tags,omitempty"`
	Members uint32   `json:"members"`
	Why     string   `json:"why"`
}

// reasons explains each kind of recommendation to the model. The texts do not name the matching interest
// or tribe, because the grant does not cover that data.
var reasons = map[pb.Recommendation_Reason]string{
	pb.Recommendation_SHARED_TAG: "it is like a tribe of the asker",
	pb.Recommendation_INTEREST:   "it matches an interest of the asker",
	pb.Recommendation_NEAR_TRIBE: "it is near a tribe of the asker",
	pb.Recommendation_VIEWED:     "it matches an interest of the asker", // The grant does not cover the browsing history.
}

// recommend adds the asker's recommended tribes to the prompt. Recommended posts and meetups are only
// collected here, and are read later with the same checks as other messages. It fails unless the asker has
// opted in to recommendations.
func (p *prompt) recommend() (err error) {
	if p.picks == nil {
		p.picks, err = Call[*pb.RecommendResponse](p.As, &pb.RecommendRequest{})
	}
	for _, r := range p.picks.GetRecommended() {
		switch it := r.What; it.GetKind() {
		case pb.DiscoveryItem_TRIBE:
			if p.forbids(it.Name) || p.forbids(it.Description) || slices.ContainsFunc(it.Tags, p.forbids) {
				continue
			}
			p.add(pb.AnswerReceipt_RECOMMENDATIONS, recommendedTribe{it.Name, it.Description, it.Tags, it.Members, reasons[r.Reason]})
		case pb.DiscoveryItem_POST, pb.DiscoveryItem_MEETUP:
			post := recommendedSource{Why: reasons[r.Reason], where: &pb.AnswerSource{ConversationId: it.ConversationId, Seq: it.Seq}}
			if it.Meetup != nil {
				post.Starts = FormatTime(it.Meetup.StartsAt)
			}
			p.recommended = append(p.recommended, post)
		}
	}
	return err
}

// A recommendedSource is a prompt line that marks a quoted post or meetup as recommended.
type recommendedSource struct {
	Source int    `json:"recommended_source"`
	Starts string `json:"event_starts,omitempty"`
	Why    string `json:"why"`

	where *pb.AnswerSource
}

// readsOfRecommended returns the requests that read the posts collected by recommend.
func (p *prompt) readsOfRecommended() []*pb.ReadPassagesRequest {
	posts := &pb.Grant{}
	for _, r := range p.recommended {
		posts.Messages = append(posts.Messages, r.where)
	}
	return ReadsOf(posts)
}

// nameRecommended marks the recommended posts among the prompt's sources. Posts that were filtered out are
// not mentioned.
func (p *prompt) nameRecommended() {
	for _, r := range p.recommended {
		r.Source = p.sourceOf(r.where.ConversationId, r.where.Seq)
		if r.Source > 0 {
			p.add(pb.AnswerReceipt_RECOMMENDATIONS, r)
		}
	}
}
