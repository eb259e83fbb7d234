package sponsored

import (
	"fmt"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// A campaign's matches are listed on an entity of their own, which outlives the advertiser's account. It sends both
// the joins and the leaves, so a user receives them in order.

// maxMatchesPerStep limits the users that one Step removes from an audience.
const maxMatchesPerStep = 200

var audienceMatches = entity.TableBy[pb.AudienceMatchKey]()

func matchList(v entity.Viewer, campaign uint64) entity.Ref {
	return entity.Name(v.Self().Tenant, fmt.Sprint("ad audience ", campaign))
}

func addMatches(tx *entity.Tx, req *pb.AddAudienceMatchesRequest) (*pb.AddAudienceMatchesResponse, error) {
	if req.Join == nil {
		return nil, entity.ErrFieldRequired.With("join")
	}
	for _, number := range req.Users {
		if number == 0 || number >= 1<<entity.NumberBits {
			return nil, entity.ErrFieldInvalid.With("users", "must be the numbers of users")
		}
		audienceMatches.Put(tx, pb.AudienceMatchKey{User: number}, &pb.AudienceMatch{})
		tx.Tell(userRef(tx, number), req.Join)
	}
	deleteMatchesAt(tx, &pb.DeleteAudienceMatchesRequest{List: req.List, CampaignId: req.Join.CampaignId, NotBefore: req.Join.Until})
	return &pb.AddAudienceMatchesResponse{}, nil
}

func deleteMatchesAt(tx *entity.Tx, req *pb.DeleteAudienceMatchesRequest) {
	tx.TellAtAnonymous(nil, time.UnixMilli(max(req.NotBefore, tx.Now().UnixMilli())), req)
}

// deleteAudience removes a campaign from the data of all users who matched it. Without a caller, that work does not
// count toward the advertiser's write budget, which would reveal the matches.
func deleteAudience(tx *entity.Tx, campaign uint64) {
	list := matchList(tx, campaign)
	tx.As(entity.Caller{Tenant: tx.Self().Tenant}, func() {
		tx.Tell(list, &pb.DeleteAudienceMatchesRequest{List: list.ID, CampaignId: campaign})
	})
}

func deleteMatches(tx *entity.Tx, req *pb.DeleteAudienceMatchesRequest) (*pb.DeleteAudienceMatchesResponse, error) {
	resp := &pb.DeleteAudienceMatchesResponse{}
	switch {
	case req.User != 0:
		audienceMatches.Delete(tx, pb.AudienceMatchKey{User: req.User})
		return resp, nil
	case tx.Now().UnixMilli() < req.NotBefore: // Timers can fire early.
		deleteMatchesAt(tx, req)
		return resp, nil
	}
	removed := 0
	for key := range audienceMatches.Scan(tx, nil) {
		if removed == maxMatchesPerStep {
			tx.Continue(req)
			return resp, nil
		}
		audienceMatches.Delete(tx, key)
		tx.Tell(userRef(tx, key.User), &pb.LeaveAudienceRequest{CampaignId: req.CampaignId})
		removed++
	}
	tx.CancelTimer(nil, req)
	return resp, nil
}

func leaveAudience(tx *entity.Tx, req *pb.LeaveAudienceRequest) (*pb.LeaveAudienceResponse, error) {
	userCampaigns.Delete(tx, pb.UserCampaignKey{Campaign: req.CampaignId})
	return &pb.LeaveAudienceResponse{}, nil
}

// forgetMatches removes this entity's user from the lists of the audiences that they are in.
func forgetMatches(tx *entity.Tx) {
	for key, own := range userCampaigns.Scan(tx, nil) {
		if list := matchList(tx, key.Campaign); own.InAudience {
			tx.Tell(list, &pb.DeleteAudienceMatchesRequest{List: list.ID, User: tx.Self().ID})
		}
	}
}
