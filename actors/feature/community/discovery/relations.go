package discovery

import (
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

// Feedback about a person holds their user ID. A relation (see user.SyncRelation) lets their erasure find the entry.

const (
	// relationReviewInterval is how long a relation can outlast the expiry of its feedback, which runs no hook.
	relationReviewInterval = 7 * 24 * time.Hour
	// relationsBatch limits the relations that one Step reviews. Each costs a read per privacy rule.
	relationsBatch = 50
)

// syncRelation must follow each change to the feedback at key.
func syncRelation(tx *entity.Tx, key pb.RecommendationFeedbackKey) {
	if key.Conversation == 0 && key.Item != tx.Self().ID {
		user.SyncRelation(tx, key.Item)
	}
}

func ratesPeople(v entity.Viewer) bool {
	return user.RecommendationFeedback.Any(v, pb.RecommendationFeedbackByConversation(0))
}

func deleteAllFeedback(tx *entity.Tx) {
	if ratesPeople(tx) {
		scheduleRelationReview(tx, tx.Now(), 0)
	}
	user.RecommendationFeedback.DeleteAll(tx, nil)
}

func scheduleRelationReview(tx *entity.Tx, at time.Time, after uint64) {
	tx.TellAtAnonymous(nil, at, &pb.ReviewRelationsRequest{After: after})
}

func reviewRelations(tx *entity.Tx, req *pb.ReviewRelationsRequest) (*pb.ReviewRelationsResponse, error) {
	var batch []uint64
	for other := range user.RelationsAfter(tx, req.After) {
		batch = append(batch, other)
		if len(batch) == relationsBatch {
			break
		}
	}
	for _, other := range batch {
		user.SyncRelation(tx, other)
	}
	switch {
	case len(batch) == relationsBatch:
		scheduleRelationReview(tx, tx.Soon(), batch[len(batch)-1])
	case ratesPeople(tx):
		scheduleRelationReview(tx, tx.Now().Add(relationReviewInterval), 0)
	}
	return &pb.ReviewRelationsResponse{}, nil
}

// beforeForgetRelation deletes the feedback about an erased person.
func beforeForgetRelation(tx *entity.Tx, req *pb.ForgetRelationRequest) error {
	if key := (pb.RecommendationFeedbackKey{Item: req.User}); user.RecommendationFeedback.Has(tx, key) {
		user.RecommendationFeedback.Delete(tx, key)
	}
	return nil
}
