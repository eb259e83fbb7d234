package files

import (
	"slices"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

// beforeSetFriendRules moves file references from the old questions' images to the new ones. Like covers,
// these images are exempt from file_ttl. It adds first, so that an image that stays is never unused.
func beforeSetFriendRules(tx *entity.Tx, req *pb.SetFriendRulesRequest) error {
	if len(req.Questions) > user.MaxFriendQuestions {
		return nil // The handler rejects the request.
	}
	for _, q := range req.Questions {
		if q.Image == "" {
			continue
		}
		id, f, err := usable(tx, q.Image)
		if err != nil {
			return err
		}
		if f.Metadata.Kind != pb.FileMetadata_IMAGE {
			return errQuestionFileNotImage
		}
		tx.Continue(&pb.UseFileRequest{Id: id, Cover: true})
	}
	old, _ := user.FriendRules.Get(tx)
	for _, q := range old.GetQuestions() {
		if id, _, err := own(tx, q.Image); err == nil {
			tx.Continue(&pb.UseFileRequest{Id: id, Cover: true, Ended: true})
		}
	}
	return nil
}

// isQuestionImage reports whether the caller sees the file in a user's friend verification questions.
func isQuestionImage(v *entity.View, at *pb.FilePlace) bool {
	rules := entity.AskOptional[*pb.FriendRulesResponse](v, &pb.FriendRulesRequest{UserId: at.UserId})
	return slices.Contains(rules.GetImages(), at.Ref)
}
