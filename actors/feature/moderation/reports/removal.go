package reports

import (
	"fmt"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/trust"
	"kith.example/actors/user"
)

// maxLoggedChars truncates a statement in the admin log to the length of other moderation reasons.
const maxLoggedChars = 500

// isRemovable reports whether the case is about stored content that no earlier decision has removed.
func isRemovable(_ entity.Viewer, c *pb.Case) bool {
	return c.Subject.GetSeq() != 0 && c.Outcome != pb.CaseDecision_REMOVE
}

// applyRemoval runs on the case. It deletes the reported content, and tells its author why.
func applyRemoval(tx *entity.Tx, c *pb.Case, d *pb.CaseDecision) error {
	tenant := tx.Self().Tenant
	if c.TribeId != 0 {
		tx.Tell(entity.Conversation(tenant, c.TribeId), &pb.LogRemovalRequest{UserId: c.About, Statement: fmt.Sprintf("%.*s", maxLoggedChars, d.Statement)})
	}
	tx.Tell(entity.Conversation(tenant, c.Subject.ConversationId), &pb.RemoveReportedRequest{Seq: c.Subject.Seq, ItemId: c.Subject.ItemId})
	trust.Impose(tx, c, &pb.Sanction{Kind: pb.Sanction_REMOVED, Statement: d.Statement})
	return nil
}

func remove(tx *entity.Tx, req *pb.RemoveReportedRequest) (*pb.RemoveReportedResponse, error) {
	if req.ItemId == 0 {
		conversation.RevokeAsServer(tx, req.Seq)
	}
	return &pb.RemoveReportedResponse{}, nil
}

// logRemoval ignores removals by staff, which are in the audit log. Dismissals are never logged, because they
// would show moderators that they had been reported.
func logRemoval(tx *entity.Tx, req *pb.LogRemovalRequest) (*pb.LogRemovalResponse, error) {
	if trust.RequireTribeModerator(tx) == nil {
		author, _ := conversation.Member(tx, req.UserId) // It is nil if they have been erased.
		conversation.AuditAsCaller(tx, &pb.AdminLogEntry{What: pb.AdminLogEntry_REPORT_DECIDED, UserId: author.GetUserId(), Name: req.Statement})
	}
	return &pb.LogRemovalResponse{}, nil
}

// beforeRevoke tells the author when a moderator deletes their post or comment outside a case. If the deletion
// fails, this is rolled back with it. Only moderators can give a reason; otherwise any member could use it to
// message a user who blocked them.
func beforeRevoke(tx *entity.Tx, req *pb.RevokeRequest) error {
	moderates := moderatesPosts(tx)
	if req.Reason != "" {
		if !moderates {
			return entity.ErrFieldInvalid.With("reason", "can be set only by a tribe moderator who deletes a post or comment")
		}
		if err := user.ValidateReason(req.Reason); err != nil {
			return err
		}
	}
	if !moderates || !conversation.MessageExists(tx, req.Seq) || tx.Event(req.Seq).By == tx.Caller().User {
		return nil
	}
	c := &pb.Case{About: tx.Event(req.Seq).By, Subject: trust.MessageSubject(tx, req.Seq), TribeId: conversation.TribeOf(tx)}
	trust.Impose(tx, c, &pb.Sanction{Kind: pb.Sanction_REMOVED, Statement: req.Reason})
	return nil
}

// moderatesPosts reports whether the conversation holds posts or comments, and the caller is their tribe's
// moderator or a server key.
func moderatesPosts(v entity.Viewer) bool {
	switch {
	case conversation.HasPosts(v):
		return v.Caller().IsTenant() || trust.RequireTribeModerator(v) == nil
	case !conversation.IsThread(v) || conversation.IsChatThread(v):
		return false
	case v.Caller().IsTenant():
		return true
	}
	access := conversation.ParentPostAccess(v, v.Caller().User)
	return access.GetModerates() && !access.Page
}
