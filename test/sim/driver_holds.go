package sim

import (
	"fmt"
	"math"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// planObjection plans a granted objection, which the user sometimes ends.
func (d *driver) planObjection() {
	staff, _ := d.planStaff()
	requester := entity.UserCaller(staff.Tenant, "oli", "phone")
	id := d.planOpenCase(requester, &pb.OpenCaseRequest{Kind: pb.Case_RIGHTS, Right: pb.PrivacyRequest_OBJECTION, Text: "stop"})
	d.planDecision(staff, id, &pb.CaseDecision{Outcome: pb.CaseDecision_RESTRICT, Statement: "done"})
	if d.oneIn(2) {
		d.planOwn(requester, &pb.EndProcessingRestrictionRequest{})
	}
}

// planHold plans an approved hold, the calls of the service that writes its copy, and sometimes its release.
func (d *driver) planHold() {
	first, second := d.planStaff()
	d.planOwn(entity.UserCaller(first.Tenant, "uma", "phone"), &pb.ConnectDeviceRequest{})
	d.pause()
	id := d.planOpenCase(first, &pb.OpenCaseRequest{
		Kind:   pb.Case_LEGAL,
		UserId: "uma",
		Text:   "order",
		DueAt:  d.w.core.Now().Add(100 * 24 * time.Hour).UnixMilli(),
	})
	approve := func(outcome pb.CaseDecision_Outcome) {
		d.planDecision(first, id, &pb.CaseDecision{Outcome: outcome, Statement: "ordered"})
		d.planOwn(second, &pb.ClaimCaseRequest{CaseId: id})
		d.planOwn(second, &pb.ApproveCaseRequest{CaseId: id, SeenSeq: math.MaxUint32})
		d.pause()
	}
	approve(pb.CaseDecision_HOLD)
	const copyID = 3 // The approval follows the order and the proposal.
	server := entity.Caller{Tenant: first.Tenant}
	d.planOwn(server, &pb.StartDataCopyRequest{CaseId: id})
	d.planOwn(server, &pb.SaveDataCopyPartRequest{CaseId: id, CopyId: copyID, Attempt: 1, Part: &pb.DataCopyPart{Object: fmt.Sprintf("%032x", id), Bytes: 9}})
	d.planOwn(server, &pb.FinishDataCopyRequest{CaseId: id, CopyId: copyID, Attempt: 1, Bytes: 9})
	if d.oneIn(2) {
		approve(pb.CaseDecision_ANSWER)
	}
}
