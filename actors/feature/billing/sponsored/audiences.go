package sponsored

import (
	"crypto/sha256"
	"encoding/hex"
	"slices"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/user"
)

// maxHashes limits one upload request. Each hash takes two asks, and every policy allows 200.
const maxHashes = 100

func addAudience(tx *entity.Tx, req *pb.AddCampaignAudienceRequest) (*pb.AddCampaignAudienceResponse, error) {
	key := pb.StoredCampaignKey{Campaign: req.Id}
	row := campaigns.Edit(tx, key)
	if !row.Campaign.GetAudienceOnly() {
		return nil, entity.ErrFieldInvalid.With("id", "must be a campaign with audience_only")
	}
	if err := checkPolicy(tx, row.Campaign); err != nil {
		return nil, err
	}
	numbers, err := keyedHashes(tx, req.Hashes)
	if err != nil {
		return nil, err
	}
	owners := entity.Each(tx, numbers, func(number string) string {
		return entity.AskOptional[*pb.MatchAudienceNumberResponse](tx, &pb.MatchAudienceNumberRequest{Number: number, CampaignId: req.Id}).GetUserId()
	})
	join := &pb.JoinAudienceRequest{CampaignId: req.Id, Advertiser: row.Campaign.Advertiser, Until: row.Campaign.EndsAt}
	for _, id := range owners {
		if id != "" {
			row.AudienceSize++
			tx.Tell(entity.User(tx.Self().Tenant, id), join)
		}
	}
	campaigns.Put(tx, key, row)
	return &pb.AddCampaignAudienceResponse{}, nil
}

// keyedHashes converts uploaded hashes to the names of their numbers' entities, without duplicates.
func keyedHashes(tx *entity.Tx, hashes []string) ([]string, error) {
	if len(hashes) > maxHashes {
		return nil, entity.ErrTooManyItems.With("hashes", maxHashes)
	}
	var numbers []string
	for _, hash := range hashes {
		digest, err := hex.DecodeString(hash)
		if err != nil || len(digest) != sha256.Size {
			return nil, entity.ErrFieldInvalid.With("hashes", "must be hexadecimal SHA-256 hashes")
		}
		numbers = append(numbers, tx.HashPhoneDigest([sha256.Size]byte(digest)))
	}
	slices.Sort(numbers)
	return slices.Compact(numbers), nil
}

func matchNumber(v *entity.View, req *pb.MatchAudienceNumberRequest) (*pb.MatchAudienceNumberResponse, error) {
	resp := &pb.MatchAudienceNumberResponse{}
	if holder, ok := user.NumberHolders.Get(v); ok {
		owner := entity.AskOptional[*pb.AdTargetableResponse](v, &pb.AdTargetableRequest{UserId: holder.UserId, CampaignId: req.CampaignId})
		if owner.GetTargetable() && !owner.InAudience {
			resp.UserId = holder.UserId
		}
	}
	return resp, nil
}

func joinAudience(tx *entity.Tx, req *pb.JoinAudienceRequest) (*pb.JoinAudienceResponse, error) {
	key := pb.UserCampaignKey{Campaign: req.CampaignId}
	own := userCampaigns.Edit(tx, key)
	own.InAudience = true
	own.Advertiser = req.Advertiser
	own.Until = req.Until
	userCampaigns.Put(tx, key, own)
	return &pb.JoinAudienceResponse{}, nil
}
