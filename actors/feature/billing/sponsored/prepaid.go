package sponsored

import (
	"encoding/binary"
	"fmt"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// viewerStep is the unit in which viewers are sold and reported, and the smallest audience of an order.
const viewerStep = 100

// publish runs on the tenant's entity. It never rejects a paid order, so approvals that race for the last slot can
// exceed maxCampaigns.
func publish(tx *entity.Tx, req *pb.PublishCampaignRequest) (*pb.PublishCampaignResponse, error) {
	if req.Campaign == nil {
		return nil, entity.ErrFieldRequired.With("campaign")
	}
	key := pb.StoredCampaignKey{Campaign: req.Id}
	row := campaigns.Edit(tx, key)
	if row.Campaign == nil && req.Prepayment != nil {
		freeSlots(tx)
		row.Prepayment = req.Prepayment
	}
	if row.Prepayment != nil {
		row.Campaign = req.Campaign
		row.InReview = req.InReview
		row.BuyerSuspended = req.BuyerSuspended
		campaigns.Put(tx, key, row)
	}
	return &pb.PublishCampaignResponse{}, nil
}

// freeSlots deletes the finished prepaid campaigns of a full tenant. Their orders keep the totals.
func freeSlots(tx *entity.Tx) {
	if campaigns.Count(tx, nil) < maxCampaigns {
		return
	}
	for key, row := range campaigns.Scan(tx, nil) {
		if isDisposable(itemOf(tx, key.Campaign, row)) {
			removeCampaign(tx, key.Campaign)
		}
	}
}

func isDisposable(item *pb.CampaignItem) bool {
	return item.Prepaid && (item.Status == pb.CampaignItem_SPENT || item.Status == pb.CampaignItem_ENDED)
}

// requireSlot returns an error if the tenant has no room for the campaign of an order.
func requireSlot(v entity.Viewer, id uint64) error {
	list, err := entity.Ask[*pb.ListCampaignsResponse](v, &pb.ListCampaignsRequest{})
	if err != nil {
		return err
	}
	used := 0
	for _, item := range list.Items {
		if item.Id == id {
			return nil
		}
		if !isDisposable(item) {
			used++
		}
	}
	if used >= maxCampaigns {
		return errAdSlotsFull
	}
	return nil
}

// addViewers counts new viewers of a prepaid campaign, and tells its buyer when the total reaches another step.
func addViewers(tx *entity.Tx, id uint64, n uint32) {
	key := pb.StoredCampaignKey{Campaign: id}
	row := campaigns.Edit(tx, key)
	if row.Prepayment == nil || n == 0 {
		return
	}
	before := billedViewers(tx, id, row.Prepayment)
	row.Prepayment.Viewers += n
	campaigns.Put(tx, key, row)
	if billedViewers(tx, id, row.Prepayment) != before {
		reportDelivery(tx, id, row, false)
	}
}

// billedViewers returns the total that the buyer sees and pays for. It never exceeds the real total or the budget.
func billedViewers(v entity.Viewer, id uint64, p *pb.Prepayment) uint32 {
	steps := p.Viewers / viewerStep
	if steps > 0 && p.Viewers%viewerStep < noise(v, id, steps) {
		steps--
	}
	return min(steps*viewerStep, p.MaxViewers)
}

// noise returns a secret number below viewerStep, which raises one threshold of a campaign. Step 0 is the size of
// its audience. With exact thresholds, an advertiser could add 99 accounts of their own and observe the 100th user.
// Each step has its own noise, so that crossing one does not reveal the next.
func noise(v entity.Viewer, id uint64, step uint32) uint32 {
	return binary.BigEndian.Uint32(v.KeyedHash("ad noise", fmt.Sprint(id), fmt.Sprint(step))) % viewerStep
}

// reportDelivery updates the order of a campaign. It does nothing for the operator's campaigns.
func reportDelivery(tx *entity.Tx, id uint64, row *pb.StoredCampaign, deleted bool) {
	if p := row.GetPrepayment(); p != nil {
		tx.Tell(userRef(tx, p.Buyer), &pb.RecordAdDeliveryRequest{
			CampaignId: id,
			Viewers:    billedViewers(tx, id, p),
			Stopped:    row.Paused,
			Deleted:    deleted,
		})
	}
}

func userRef(v entity.Viewer, number uint64) entity.Ref {
	return entity.Ref{Tenant: v.Self().Tenant, Kind: pb.Kind_USER, ID: number}
}
