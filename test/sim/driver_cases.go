package sim

import (
	"fmt"
	"math"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// The scenarios in this file have their own users, because the oracle does not model sanctions.

// planStaff plans to give two users every role, and returns them.
func (d *driver) planStaff() (first, second entity.Caller) {
	tenant, _ := d.w.core.Tenant("east")
	first = entity.UserCaller(tenant, "mia", "laptop")
	second = entity.UserCaller(tenant, "ned", "laptop")
	roles := []pb.StaffMember_Role{pb.StaffMember_SUPPORT, pb.StaffMember_MODERATOR, pb.StaffMember_PRIVACY, pb.StaffMember_AUDITOR, pb.StaffMember_ADMIN}
	for _, who := range []entity.Caller{first, second} {
		d.planOwn(entity.KeyCaller(tenant, "shop", ""), &pb.GrantStaffRolesRequest{UserId: who.User, Roles: roles})
	}
	d.pause()
	return first, second
}

// planOpenCase plans a call of Cases.Open, and returns the ID of its case.
func (d *driver) planOpenCase(who entity.Caller, req *pb.OpenCaseRequest) uint64 {
	d.nonce++
	req.RequestId = fmt.Sprint("r", d.nonce)
	open := d.ownCall(who, req)
	d.planned = append(d.planned, open, nil)
	return open.To.ID
}

// planDecision plans a reviewer's claim and decision.
func (d *driver) planDecision(reviewer entity.Caller, id uint64, decision *pb.CaseDecision) {
	d.planOwn(reviewer, &pb.ClaimCaseRequest{CaseId: id})
	d.planOwn(reviewer, &pb.DecideCaseRequest{CaseId: id, SeenSeq: math.MaxUint32, Decision: decision})
	d.pause()
}

// planSupportCase plans a support request that becomes a rights request, and is usually answered.
func (d *driver) planSupportCase() {
	staff, _ := d.planStaff()
	requester := entity.UserCaller(staff.Tenant, "oli", "phone")
	id := d.planOpenCase(requester, &pb.OpenCaseRequest{Kind: pb.Case_SUPPORT, Text: "help"})
	d.planOwn(staff, &pb.ListCasesRequest{Queue: pb.StaffMember_SUPPORT})
	d.planOwn(staff, &pb.ClaimCaseRequest{CaseId: id})
	d.planOwn(staff, &pb.ReplyToCaseRequest{CaseId: id, Text: "how?"})
	d.planOwn(staff, &pb.MoveCaseRequest{CaseId: id, Queue: pb.StaffMember_PRIVACY})
	d.planOwn(staff, &pb.ExtendCaseRequest{CaseId: id, Text: "busy"})
	d.planOwn(requester, &pb.GetCaseRequest{CaseId: id})
	if !d.oneIn(4) {
		d.planDecision(staff, id, &pb.CaseDecision{Outcome: pb.CaseDecision_ANSWER, Statement: "done"})
	}
}

// planAgeCase plans a request to correct an age, for which an admin first appoints a reviewer.
func (d *driver) planAgeCase() {
	tenant, _ := d.w.core.Tenant("west") // This tenant's profile asks for ages.
	key := entity.KeyCaller(tenant, "shop", "")
	admin := entity.UserCaller(tenant, "mia", "laptop")
	reviewer := entity.UserCaller(tenant, "ned", "laptop")
	d.planOwn(key, &pb.GrantStaffRolesRequest{UserId: admin.User, Roles: []pb.StaffMember_Role{pb.StaffMember_ADMIN, pb.StaffMember_AUDITOR}})
	d.planOwn(key, &pb.CreateUserRequest{UserId: reviewer.User})
	d.pause()
	d.planOwn(admin, &pb.SetStaffRolesRequest{UserId: reviewer.User, Roles: []pb.StaffMember_Role{pb.StaffMember_PRIVACY}})
	id := d.planOpenCase(entity.UserCaller(tenant, "oli", "phone"), &pb.OpenCaseRequest{Kind: pb.Case_RIGHTS, Text: "wrong age"})
	d.planOwn(reviewer, &pb.ClaimCaseRequest{CaseId: id})
	d.pause()
	d.planOwn(reviewer, &pb.ReviewAgeRequest{CaseId: id})
	d.planDecision(reviewer, id, &pb.CaseDecision{Outcome: pb.CaseDecision_CORRECT_AGE, BirthDate: "1990-01-01", Statement: "done"})
	for _, req := range []proto.Message{&pb.ListStaffRequest{}, &pb.ListAuditRequest{}, &pb.AuditCheckpointRequest{}} {
		d.planOwn(admin, req)
	}
}

// planSpam plans one text to enough strangers to open a case, which a moderator then confirms.
func (d *driver) planSpam() {
	moderator, _ := d.planStaff()
	d.nonce++
	spammer := entity.UserCaller(moderator.Tenant, fmt.Sprint("spammer", d.nonce), "phone")
	for _, id := range []string{"pam", "quin", "ray", "sal", "tom"} {
		open := d.ownCall(spammer, &pb.OpenDirectRequest{UserId: id})
		d.planned = append(d.planned, open)
		d.planOwn(spammer, &pb.SendRequest{ConversationId: open.To.ID, Content: pb.TextContent("you have won a prize, claim it now")})
	}
	d.pause()
}

// planSpamDecision confirms a case that a detector has opened, if there is one.
func (d *driver) planSpamDecision() {
	tenant, _ := d.w.core.Tenant("east")
	for _, c := range d.queuedCases(entity.TenantRef(tenant)) {
		if c.Automated && c.Reason == pb.Case_SPAM {
			d.planDecision(entity.UserCaller(tenant, "mia", "laptop"), c.Id, &pb.CaseDecision{
				Outcome:   pb.CaseDecision_SANCTION,
				Sanction:  pb.Sanction_LIMITED,
				Statement: "spam",
			})
			return
		}
	}
}

// queuedCases returns the durable queue of a tenant's entity or a tribe.
func (d *driver) queuedCases(of entity.Ref) (queue []*pb.QueuedCase) {
	d.w.reg.Browse(d.w.check.durable, of, d.w.core.Policy(of.Tenant), func(v *entity.View) {
		for _, row := range entity.TableBy[pb.QueuedCaseKey]().Scan(v, nil) {
			queue = append(queue, row)
		}
	})
	return queue
}

// closeStaffReports dismisses the reports that wait for staff, which keep the data of erased users until then.
func (d *driver) closeStaffReports() {
	d.w.advance(time.Hour) // Claims expire.
	d.w.settle()
	for _, name := range []string{"east", "west"} {
		tenant, _ := d.w.core.Tenant(name)
		key := entity.KeyCaller(tenant, "shop", "")
		for _, c := range d.queuedCases(entity.TenantRef(tenant)) {
			d.submit(key, "Cases.Claim", &pb.ClaimCaseRequest{CaseId: c.Id})
			d.submit(key, "Cases.Decide", &pb.DecideCaseRequest{
				CaseId:   c.Id,
				SeenSeq:  math.MaxUint32,
				Decision: &pb.CaseDecision{Outcome: pb.CaseDecision_DISMISS},
			})
			d.w.settle()
		}
	}
}
