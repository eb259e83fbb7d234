package discovery

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/actors/user"
)

var _ = policy.NewDuration("recommendation_feedback_ttl", 180*24*time.Hour, policy.Setting[time.Duration]{Min: time.Hour, Max: 365 * 24 * time.Hour,
	About: "is how long a user's \"Interested\" or \"Not interested\" affects their recommendations."})

const (
	maxFeedback = 500
	// maxScoredFeedback limits the latest entries whose items are loaded for their tags.
	maxScoredFeedback = 30
	// mutedScore is the score at which a tag is no longer searched, unless it is one of the user's interests.
	mutedScore = -3
)

// setFeedback emits no event and uses no request ID, because either would leave a trace after the user deletes the entry.
// It does not check that the item exists, so its reply reveals nothing.
func setFeedback(tx *entity.Tx, req *pb.SetRecommendationFeedbackRequest) (*pb.SetRecommendationFeedbackResponse, error) {
	if err := requireConsent(tx); err != nil {
		return nil, err
	}
	if err := validateFeedback(req); err != nil {
		return nil, err
	}
	row := &pb.RecommendationFeedback{
		ConversationId: req.ConversationId,
		Seq:            req.Seq,
		UserId:         req.UserId,
		Interested:     req.Rating == pb.SetRecommendationFeedbackRequest_INTERESTED,
		At:             tx.Now().UnixMilli(),
	}
	key := itemKey(refOf(tx, row))
	exists := user.RecommendationFeedback.Has(tx, key)
	if req.Rating == pb.SetRecommendationFeedbackRequest_RATING_UNSPECIFIED {
		if exists {
			user.RecommendationFeedback.Delete(tx, key)
			syncRelation(tx, key)
		}
		return &pb.SetRecommendationFeedbackResponse{}, nil
	}
	if !exists {
		for _, oldest := range user.KeysBeyondLatest(user.RecommendationFeedback.Scan(tx, nil), maxFeedback-1) {
			user.RecommendationFeedback.Delete(tx, oldest)
			syncRelation(tx, oldest)
		}
	}
	if row.UserId != "" && !ratesPeople(tx) {
		scheduleRelationReview(tx, tx.Now().Add(relationReviewInterval), 0)
	}
	user.RecommendationFeedback.Put(tx, key, row)
	syncRelation(tx, key)
	return &pb.SetRecommendationFeedbackResponse{}, nil
}

func validateFeedback(req *pb.SetRecommendationFeedbackRequest) error {
	switch {
	case pb.SetRecommendationFeedbackRequest_Rating_name[int32(req.Rating)] == "":
		return entity.ErrFieldInvalid.With("rating", "must be INTERESTED, NOT_INTERESTED or omitted")
	case req.UserId != "" && (!entity.ValidUserID(req.UserId) || req.ConversationId != 0 || req.Seq != 0):
		return entity.ErrFieldInvalid.With("user_id", "must be the ID of a user, without conversation_id or seq")
	case req.UserId == "" && (req.ConversationId == 0 || max(req.ConversationId, req.Seq) >= 1<<entity.NumberBits):
		return entity.ErrFieldInvalid.With("conversation_id", "must be the ID of a tribe, and seq must be the seq of a post or 0")
	}
	return nil
}

func dismiss(tx *entity.Tx, req *pb.DismissRecommendedRequest) (*pb.DismissRecommendedResponse, error) {
	_, err := setFeedback(tx, &pb.SetRecommendationFeedbackRequest{
		ConversationId: req.ConversationId,
		Seq:            req.Seq,
		Rating:         pb.SetRecommendationFeedbackRequest_NOT_INTERESTED,
	})
	return &pb.DismissRecommendedResponse{}, err
}

func listFeedback(tx *entity.Tx, req *pb.ListRecommendationFeedbackRequest) (*pb.ListRecommendationFeedbackResponse, error) {
	if err := requireConsent(tx); err != nil {
		return nil, err
	}
	offset, ok := entity.SplitCursor(cmp.Or(req.Cursor, "0"), 1)
	if !ok {
		return nil, entity.ErrInvalidCursor
	}
	rows := user.LatestFirst(user.RecommendationFeedback.Scan(tx, nil))
	page := &pb.DescribeFeedbackRequest{Feedback: rows[min(offset[0], uint64(len(rows))):]}
	if len(page.Feedback) > maxFound {
		page.Feedback = page.Feedback[:maxFound]
		page.Cursor = entity.Cursor(offset[0] + maxFound)
	}
	spend(tx)
	return entity.Ask[*pb.ListRecommendationFeedbackResponse](tx, page)
}

func describeFeedback(v *entity.View, req *pb.DescribeFeedbackRequest) (*pb.ListRecommendationFeedbackResponse, error) {
	describe := func(row *pb.RecommendationFeedback) *pb.RatedItem {
		item := read(v, refOf(v, row), &pb.DiscoverRequest{})
		if item == nil && row.Seq != 0 {
			item = readTagged(v, row)
		}
		return &pb.RatedItem{Feedback: row, What: item}
	}
	resp := &pb.ListRecommendationFeedbackResponse{Cursor: req.Cursor}
	v.Unlimited(func() { resp.Items = entity.Each(v, req.Feedback, describe) }) // One page can exceed the smallest policy's budget.
	return resp, nil
}

func clearFeedback(tx *entity.Tx, _ *pb.ClearRecommendationFeedbackRequest) (*pb.ClearRecommendationFeedbackResponse, error) {
	if err := user.RequireSelf(tx); err != nil {
		return nil, err
	}
	deleteAllFeedback(tx)
	return &pb.ClearRecommendationFeedbackResponse{}, nil
}

func refOf(v entity.Viewer, row *pb.RecommendationFeedback) *pb.DirectoryRef {
	if row.UserId != "" {
		return &pb.DirectoryRef{User: v.Person(row.UserId).Number}
	}
	return &pb.DirectoryRef{ConversationId: row.ConversationId, Seq: row.Seq}
}

func itemKey(what *pb.DirectoryRef) pb.RecommendationFeedbackKey {
	return pb.RecommendationFeedbackKey{Conversation: what.ConversationId, Item: cmp.Or(what.User, what.Seq)}
}

// readTagged loads the page or tribe whose tags apply to an entry, or returns nil. Posts and meetups have their tribe's tags.
func readTagged(v *entity.View, row *pb.RecommendationFeedback) *pb.DiscoveryItem {
	what := refOf(v, row)
	what.Seq = 0
	return read(v, what, &pb.DiscoverRequest{})
}

// scoreTags gives each normalized tag a point for every interesting item that has it, and subtracts one for every
// uninteresting item. It also returns a search for each tag with a positive score, highest first. The tags are loaded for
// each request, so nothing derived from the feedback is stored.
func (p *recommender) scoreTags(rows []*pb.RecommendationFeedback) (scores map[string]int, sources []*candidateSource) {
	scores = map[string]int{}
	rows = rows[:min(len(rows), maxScoredFeedback)]
	items := entity.Each(p, rows, func(row *pb.RecommendationFeedback) *pb.DiscoveryItem { return readTagged(p.View, row) })
	for i, item := range items {
		if item.GetJoined() { // Its tags count already, and the user may have hidden its name.
			continue
		}
		for _, tag := range item.GetTags() {
			if !rows[i].Interested {
				scores[normalizeTag(tag)]--
				continue
			}
			scores[normalizeTag(tag)]++
			sources = append(sources, &candidateSource{reason: pb.Recommendation_FEEDBACK, like: titleOf(item), request: &pb.DiscoverRequest{Tag: tag}})
		}
	}
	score := func(s *candidateSource) int { return scores[normalizeTag(s.request.Tag)] }
	sources = slices.DeleteFunc(sources, func(s *candidateSource) bool { return score(s) <= 0 })
	slices.SortStableFunc(sources, func(a, b *candidateSource) int { return score(b) - score(a) })
	return scores, sources
}

func titleOf(item *pb.DiscoveryItem) string {
	if person := item.Person; person != nil {
		return cmp.Or(strings.TrimSpace(person.FirstName+" "+person.LastName), person.Username)
	}
	return item.Name
}
