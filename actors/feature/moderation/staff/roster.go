package staff

import (
	"slices"
	"strings"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/trust"
)

// roster is stored on the tenant's entity, next to the staff queues.
var roster = entity.TableBy[pb.StaffRosterEntryKey]()

func getRoster(v *entity.View, _ *pb.StaffRosterRequest) (*pb.ListStaffResponse, error) {
	resp := &pb.ListStaffResponse{}
	for _, member := range roster.Scan(v, nil) {
		resp.Members = append(resp.Members, member)
	}
	slices.SortFunc(resp.Members, func(a, b *pb.StaffRosterEntry) int { return strings.Compare(a.UserId, b.UserId) })
	return resp, nil
}

func updateRoster(tx *entity.Tx, req *pb.UpdateStaffRosterRequest) (*pb.UpdateStaffRosterResponse, error) {
	if key := (pb.StaffRosterEntryKey{User: tx.Person(req.Member.GetUserId()).Number}); len(req.Member.GetRoles()) == 0 {
		roster.Delete(tx, key)
	} else {
		roster.Put(tx, key, req.Member)
	}
	return &pb.UpdateStaffRosterResponse{}, nil
}

// beforeForgetOwner records that an erased user has left the staff. The erasure itself deletes their row.
func beforeForgetOwner(tx *entity.Tx, req *pb.ForgetOwnerRequest) error {
	if roster.Has(tx, pb.StaffRosterEntryKey{User: req.User}) {
		trust.RecordAudit(tx, &pb.AuditEntry{Action: "staff.remove", Subject: req.User, Detail: "account erased"})
	}
	return nil
}

// beforeUpdateStaffQueue alerts the queue's staff, except for the user that the case is about and the user who
// caused the alert.
func beforeUpdateStaffQueue(tx *entity.Tx, req *pb.UpdateStaffQueueRequest) error {
	c := req.New
	reason := alertReason(req.Old, req.New)
	if reason == pb.StaffAlerted_REASON_UNSPECIFIED {
		return nil
	}
	for _, member := range roster.Scan(tx, nil) {
		if id := member.UserId; slices.Contains(member.Roles, c.Queue) && trust.AboutHash(tx, id) != c.About && id != tx.Caller().User {
			tx.Tell(tx.Person(id).Ref(), &pb.AlertStaffRequest{Alert: &pb.StaffAlerted{CaseId: c.Id, Queue: c.Queue, Reason: reason}})
		}
	}
	return nil
}

// alertReason returns why a change from old to c needs attention, if it does. Either may be nil.
func alertReason(old, c *pb.QueuedCase) pb.StaffAlerted_Reason {
	switch {
	case c.GetSevere() && !old.GetSevere():
		return pb.StaffAlerted_SEVERE
	case c.GetNeedsApproval() && !old.GetNeedsApproval():
		return pb.StaffAlerted_NEEDS_APPROVAL
	case c.GetAlert() <= old.GetAlert():
		return pb.StaffAlerted_REASON_UNSPECIFIED
	case c.Alert == pb.CaseDeadlineAlert_DUE_SOON:
		return pb.StaffAlerted_DUE_SOON
	default:
		return pb.StaffAlerted_OVERDUE
	}
}

// alert runs on a user. It checks their role again, because the roster can be stale.
func alert(tx *entity.Tx, req *pb.AlertStaffRequest) (*pb.AlertStaffResponse, error) {
	if slices.Contains(members.Edit(tx).Roles, req.Alert.GetQueue()) {
		tx.Emit(req.Alert)
	}
	return &pb.AlertStaffResponse{}, nil
}
