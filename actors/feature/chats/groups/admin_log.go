package groups

import (
	"slices"
	"strconv"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

func adminLog(v *entity.View, req *pb.AdminLogRequest) (*pb.AdminLogResponse, error) {
	if _, err := requireRight(v, pb.Right_SEE_LOG); err != nil {
		return nil, err
	}
	before, limit, err := entity.ParsePage(v, req.Cursor, req.Limit)
	if err != nil {
		return nil, err
	}
	if len(req.Kinds) > len(pb.AdminLogEntry_What_name) {
		return nil, entity.ErrFieldInvalid.With("kinds", "must not contain duplicates")
	}
	acts, cursor := conversation.AdminLog(v, before, limit, func(act *pb.AdminLogEntry) bool {
		return (len(req.Kinds) == 0 || slices.Contains(req.Kinds, act.What)) && (req.UserId == "" || req.UserId == act.By || req.UserId == act.UserId)
	})
	return &pb.AdminLogResponse{Acts: acts, Cursor: cursor}, nil
}

func auditReply(tx *entity.Tx, req *pb.AuditReplyRequest) (*pb.AuditReplyResponse, error) {
	conversation.AuditReply(tx, req.Act)
	return &pb.AuditReplyResponse{}, nil
}

func purgeLog(tx *entity.Tx, _ *pb.PurgeAdminLogRequest) (*pb.PurgeAdminLogResponse, error) {
	conversation.PurgeAdminLog(tx)
	return &pb.PurgeAdminLogResponse{}, nil
}

// audited is a hook that records another feature's event in the admin log.
func audited[E proto.Message](tx *entity.Tx, event E) error {
	act := &pb.AdminLogEntry{What: pb.AdminLogEntry_SETTING_CHANGED}
	switch e := any(event).(type) {
	case *pb.Pinned:
		act.What = pb.AdminLogEntry_PINNED
		act.Seq = e.Seq
	case *pb.Unpinned:
		act.What = pb.AdminLogEntry_UNPINNED
		act.Seq = e.Seq
	case *pb.ProtectionChanged:
		act.Name = "protected"
		act.To = strconv.FormatBool(e.Protected)
	case *pb.ChannelChanged:
		act.Name = "signatures"
		act.To = strconv.FormatBool(e.Signatures)
		if e.CommentsChanged {
			act.Name = "comments"
			act.To = strconv.FormatBool(e.Comments)
		}
	case *pb.AutoDeleteChanged:
		act.Name = "auto_delete_seconds"
		act.To = strconv.FormatUint(uint64(e.Seconds), 10)
	}
	conversation.Audit(tx, act)
	return nil
}
