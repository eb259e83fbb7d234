package sponsored

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"slices"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

// maxHashes limits one upload request. Each hash takes two asks, and every policy allows 200.
const maxHashes = 100

// maxOrderHashes limits the uploads of one order, which can write to as many users before anyone has paid.
const maxOrderHashes = 20_000

func addAudience(tx *entity.Tx, req *pb.AddCampaignAudienceRequest) (*pb.AddCampaignAudienceResponse, error) {
	key := pb.StoredCampaignKey{Campaign: req.Id}
	row := campaigns.Edit(tx, key)
	if !row.Campaign.GetAudienceOnly() {
		return nil, entity.ErrFieldInvalid.With("id", "must be a campaign with audience_only")
	}
	if err := checkPolicy(tx, row.Campaign); err != nil {
		return nil, err
	}
	matched, err := matchHashes(tx, req.Hashes, &pb.JoinAudienceRequest{CampaignId: req.Id, Advertiser: row.Campaign.Advertiser, Until: row.Campaign.EndsAt})
	if err != nil {
		return nil, err
	}
	row.AudienceSize += matched
	campaigns.Put(tx, key, row)
	return &pb.AddCampaignAudienceResponse{}, nil
}

// addAdAudience leaves the counting to the matched users. Otherwise, concurrent uploads of one number would each
// count, and one person could pass for a large audience.
func addAdAudience(tx *entity.Tx, req *pb.AddAdAudienceRequest) (*pb.AddAdAudienceResponse, error) {
	o, err := requireOrder(tx, req.CampaignId, pb.AdItem_DRAFT)
	switch {
	case err != nil:
		return nil, err
	case !acceptsAudience(tx, o):
		return nil, errAdStatusConflict
	case int(o.UploadedHashes)+len(req.Hashes) > maxOrderHashes:
		return nil, errAdAudienceTooLarge.With(maxOrderHashes)
	}
	// The advertiser's name is omitted, because staff have not reviewed it, and it would appear in data exports.
	if _, err := matchHashes(tx, req.Hashes, &pb.JoinAudienceRequest{CampaignId: o.Id, Until: endOf(o), Buyer: tx.Self().ID}); err != nil {
		return nil, err
	}
	o.UploadedHashes += uint32(len(req.Hashes))
	orders.Put(tx, pb.AdOrderKey{Campaign: o.Id}, o)
	schedulePoll(tx)
	return &pb.AddAdAudienceResponse{}, nil
}

func acceptsAudience(v entity.Viewer, o *pb.AdOrder) bool {
	return targeting.Of(v) && o.Ad.AudienceOnly && !o.AudienceClosed && orderStatus(v, o) == pb.AdItem_DRAFT
}

func closeAudience(tx *entity.Tx, req *pb.CloseAdAudienceRequest) (*pb.CloseAdAudienceResponse, error) {
	o, err := requireOrder(tx, req.CampaignId, pb.AdItem_DRAFT)
	if err != nil {
		return nil, err
	}
	// The advertiser knows how many numbers they have uploaded, so this check reveals nothing.
	if least := max(int(o.MaxViewers), minAudience.Of(tx)); o.Ad.AudienceOnly && !o.AudienceClosed && int(o.UploadedHashes) < least {
		return nil, errAdAudienceIncomplete.With(least)
	}
	o.AudienceClosed = o.Ad.AudienceOnly
	saveOrder(tx, o)
	return &pb.CloseAdAudienceResponse{}, nil
}

// countMatch emits no event, because the advertiser would receive it.
func countMatch(tx *entity.Tx, req *pb.CountAdMatchRequest) (*pb.CountAdMatchResponse, error) {
	key := pb.AdOrderKey{Campaign: req.CampaignId}
	if o := orders.Edit(tx, key); o.Id != 0 {
		o.AudienceSize++
		orders.Put(tx, key, o)
	}
	return &pb.CountAdMatchResponse{}, nil
}

// matchHashes sends join to the owners of the hashed numbers, and returns how many there are.
func matchHashes(tx *entity.Tx, hashes []string, join *pb.JoinAudienceRequest) (matched uint32, err error) {
	numbers, err := keyedHashes(tx, hashes)
	if err != nil {
		return 0, err
	}
	owners := entity.Each(tx, numbers, func(number string) string {
		return entity.AskOptional[*pb.MatchAudienceNumberResponse](tx, &pb.MatchAudienceNumberRequest{Number: number, CampaignId: join.CampaignId}).GetUserId()
	})
	list := matchList(tx, join.CampaignId)
	add := &pb.AddAudienceMatchesRequest{List: list.ID, Join: join}
	for _, id := range owners {
		if id != "" {
			add.Users = append(add.Users, entity.User(tx.Self().Tenant, id).ID)
		}
	}
	if len(add.Users) > 0 {
		// Without a caller, the matches do not count toward the advertiser's write budget, which would reveal them.
		tx.As(entity.Caller{Tenant: tx.Self().Tenant}, func() { tx.Tell(list, add) })
	}
	return uint32(len(add.Users)), nil
}

// keyedHashes converts uploaded hashes to the names of their numbers' entities, without duplicates.
// Such a name is a keyed hash of the number's SHA-256, so the number itself is not needed.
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

// matchNumber asks a nonexistent user about an unregistered number, so that both cases take as many round trips.
func matchNumber(v *entity.View, req *pb.MatchAudienceNumberRequest) (*pb.MatchAudienceNumberResponse, error) {
	holder, _ := user.NumberHolders.Get(v)
	who := cmp.Or(holder.GetUserId(), req.Number)
	owner := entity.AskOptional[*pb.AdTargetableResponse](v, &pb.AdTargetableRequest{UserId: who, CampaignId: req.CampaignId})
	if !owner.GetTargetable() || owner.InAudience {
		return &pb.MatchAudienceNumberResponse{}, nil
	}
	return &pb.MatchAudienceNumberResponse{UserId: holder.GetUserId()}, nil
}

func joinAudience(tx *entity.Tx, req *pb.JoinAudienceRequest) (*pb.JoinAudienceResponse, error) {
	key := pb.UserCampaignKey{Campaign: req.CampaignId}
	own := userCampaigns.Edit(tx, key)
	if req.Buyer != 0 && !own.InAudience {
		tx.Tell(userRef(tx, req.Buyer), &pb.CountAdMatchRequest{CampaignId: req.CampaignId})
	}
	own.InAudience = true
	own.Advertiser = req.Advertiser
	own.Until = req.Until
	userCampaigns.Put(tx, key, own)
	return &pb.JoinAudienceResponse{}, nil
}
