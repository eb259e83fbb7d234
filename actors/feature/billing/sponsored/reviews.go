package sponsored

import (
	"fmt"
	"strings"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/trust"
	"kith.example/actors/user"
)

// reviewDeadline leaves time to charge the card, because a hold expires after about a week.
const reviewDeadline = 3 * day

// submit opens a new case for the current version of an order's ad.
func submit(tx *entity.Tx, o *pb.AdOrder) {
	account, _ := user.Accounts.Get(tx)
	ref := trust.DeriveCase(tx, fmt.Sprintln("ad", o.Id, o.CaseId))
	o.Review = pb.AdOrder_PENDING
	o.CaseId = ref.ID
	tx.Tell(ref, &pb.OpenAdReviewRequest{UserId: account.GetUserId(), CampaignId: o.Id, Ad: o.Ad})
}

func openReview(tx *entity.Tx, req *pb.OpenAdReviewRequest) (*pb.OpenAdReviewResponse, error) {
	if trust.Cases.Has(tx) {
		return &pb.OpenAdReviewResponse{}, nil
	}
	c := &pb.Case{
		Kind: pb.Case_AD, Queue: pb.StaffMember_MODERATOR, About: req.UserId,
		Subject: &pb.CaseSubject{ItemId: req.CampaignId}, DueAt: tx.Now().Add(reviewDeadline).UnixMilli(),
	}
	trust.Open(tx, c)
	trust.AddParty(tx, c, c.About)
	text := strings.Join([]string{req.Ad.GetAdvertiser(), req.Ad.GetText(), req.Ad.GetUrl()}, "\n")
	trust.AddEntry(tx, c, &pb.CaseEntry{Type: pb.CaseEntry_MESSAGE, Author: c.About, Party: c.About, Text: text, Ad: req.Ad})
	trust.Save(tx, c)
	return &pb.OpenAdReviewResponse{}, nil
}

func cancelReview(tx *entity.Tx, _ *pb.CancelAdReviewRequest) (*pb.CancelAdReviewResponse, error) {
	if c := trust.Cases.Edit(tx); c.Kind == pb.Case_AD && c.State != pb.Case_CLOSED {
		trust.Close(tx, c)
		trust.Save(tx, c)
	}
	return &pb.CancelAdReviewResponse{}, nil
}

func reviewOutcome(approved bool) trust.Outcome {
	return trust.Outcome{
		Kinds: []pb.Case_Kind{pb.Case_AD},
		Validate: func(tx *entity.Tx, c *pb.Case, _ *pb.CaseDecision) error {
			if !approved {
				return nil
			}
			return requireSlot(tx, c.Subject.GetItemId())
		},
		Apply: func(tx *entity.Tx, c *pb.Case, d *pb.CaseDecision) error {
			tx.Tell(tx.Person(c.About).Ref(), &pb.RecordAdReviewRequest{
				CampaignId: c.Subject.GetItemId(), CaseId: c.Id, Approved: approved, Statement: d.Statement,
			})
			return nil
		},
	}
}

func recordReview(tx *entity.Tx, req *pb.RecordAdReviewRequest) (*pb.RecordAdReviewResponse, error) {
	o := orders.Edit(tx, pb.AdOrderKey{Campaign: req.CampaignId})
	if o.Review != pb.AdOrder_PENDING || o.CaseId != req.CaseId {
		return &pb.RecordAdReviewResponse{}, nil
	}
	if req.Approved {
		o.Review = pb.AdOrder_APPROVED
	} else {
		o.Review = pb.AdOrder_REJECTED
		o.Rejection = req.Statement
	}
	switch o.Payment {
	case pb.AdOrder_AUTHORIZED:
		tx.EmitAnonymous(&pb.AdPaymentDue{})
	case pb.AdOrder_PAID:
		publishOrder(tx, o, nil)
	}
	advance(tx, o)
	return &pb.RecordAdReviewResponse{}, nil
}
