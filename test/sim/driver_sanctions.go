package sim

import (
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// planAppeal plans a user's appeal and its decision, or a suspension if the user has nothing to appeal.
func (d *driver) planAppeal() {
	tenant, _ := d.w.core.Tenant("east")
	key := entity.KeyCaller(tenant, "shop", "")
	who := entity.UserCaller(tenant, "vera", "phone")
	var id uint64
	d.w.reg.Browse(d.w.check.durable, who.Ref(), d.w.core.Policy(tenant), func(v *entity.View) {
		for _, s := range entity.TableBy[pb.SanctionKey]().Scan(v, nil) {
			if s.State == pb.Sanction_ACTIVE && s.AppealState == 0 {
				id = s.Id
			}
		}
	})
	if id == 0 {
		d.planOwn(key, &pb.CreateUserRequest{UserId: who.User})
		d.planOwn(key, &pb.ReinstateUserRequest{UserId: who.User})
		d.planOwn(key, &pb.SuspendUserRequest{UserId: who.User, Reason: "spam"})
		return
	}
	d.planOwn(who, &pb.AppealSanctionRequest{SanctionId: id, Text: "why?"})
	d.pause()
	switch d.w.rng.IntN(3) {
	case 0:
		d.planDecision(key, id, &pb.CaseDecision{Outcome: pb.CaseDecision_LIFT, Statement: "a mistake"})
	case 1:
		d.planOwn(key, &pb.ClaimCaseRequest{CaseId: id})
		d.pause()
		d.planOwn(key, &pb.SanctionHistoryRequest{CaseId: id})
		d.planOwn(key, &pb.LiftSanctionRequest{CaseId: id, SanctionId: id, Text: "a mistake"})
	}
}
