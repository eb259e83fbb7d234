package groups

import (
	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

func dissolve(tx *entity.Tx, _ *pb.DissolveRequest) (*pb.DissolveResponse, error) {
	_, me, err := require(tx)
	if err != nil {
		return nil, err
	}
	if err := conversation.RequireOwner(me); err != nil {
		return nil, err
	}
	disband(tx, &pb.GroupDissolved{})
	reviewInvitations(tx, me)
	return &pb.DissolveResponse{}, nil
}

// abandon dissolves a conversation that nobody asked to delete, so its history stays.
func abandon(tx *entity.Tx) { disband(tx, &pb.GroupDissolved{Abandoned: true}) }

// disband dissolves the conversation immediately, and updates the member rows in batches afterward.
func disband(tx *entity.Tx, said *pb.GroupDissolved) {
	conversation.Dissolve(tx, said)
	tx.Continue(&pb.DissolvePageRequest{})
	if !said.Abandoned {
		conversation.Delete(tx)
	}
}

func dissolvePage(tx *entity.Tx, req *pb.DissolvePageRequest) (*pb.DissolvePageResponse, error) {
	if last, more := conversation.ClosePage(tx, req.After); more {
		tx.Continue(&pb.DissolvePageRequest{After: last})
	}
	return &pb.DissolvePageResponse{}, nil
}

// reviewOldData runs on every conversation after an upgrade. Older data can still hold the messages of a conversation
// that was dissolved or lost its last reader.
func reviewOldData(tx *entity.Tx) {
	if isUnfinished(conversation.Of(tx)) {
		tx.Continue(&pb.DisbandRequest{})
	}
	conversation.ReviewReaders(tx)
	conversation.ReviewCleared(tx)
}

// isUnfinished reports whether the conversation is stored as dissolved, but as neither deleted nor abandoned.
func isUnfinished(info *pb.Conversation) bool {
	return conversation.IsManaged(info) && info.DissolvedAt != 0 && !info.Deleted && !info.Abandoned
}

// finishOldDissolution deletes such a conversation, unless nobody may have asked for that. Members of a dissolved tribe
// were told that they would keep the history of its groups.
func finishOldDissolution(tx *entity.Tx) {
	info := conversation.Info.Edit(tx)
	if mayHaveLostOwner(tx, info) || info.ParentId != 0 && conversation.ParentTribeStatus(tx, entity.AdminID).GetDissolved() {
		info.Abandoned = true
		conversation.Info.Put(tx, info)
		conversation.ReviewReaders(tx)
		return
	}
	conversation.Delete(tx)
	tx.Continue(&pb.DropScheduledRequest{})
}

// mayHaveLostOwner reports whether an erasure or an exit from a tribe could have dissolved the conversation, which
// such a row does not record. A tribe's posts are already deleted in any case, and a channel's if erasure
// deletes messages.
func mayHaveLostOwner(tx *entity.Tx, info *pb.Conversation) bool {
	switch {
	case info.Erased == 0 && info.ParentId == 0, info.Type == pb.Conversation_TRIBE:
		return false
	case info.Type == pb.Conversation_CHANNEL:
		return !conversation.EraseMessages.Of(tx) && conversation.Name(tx, 1) == ""
	}
	last := tx.Event(info.DissolvedAt)
	if last == nil || last.By == "" { // The event has expired, or its author was erased.
		return true
	}
	return info.ParentId != 0 && !couldHaveInherited(tx, last.By)
}

// couldHaveInherited reports whether a member of a tribe's group would have become its owner. If so, that member did not
// dissolve the group by leaving the tribe, or by removing the owner from it.
func couldHaveInherited(tx *entity.Tx, userID string) bool {
	if conversation.ParentTribeStatus(tx, userID).GetRole() == pb.Role_ROLE_UNSPECIFIED {
		return false
	}
	m, _ := conversation.Member(tx, userID)
	marker, _ := conversation.Markers.Get(tx, pb.ReadMarkerKey{Member: m.GetNumber()})
	if m.GetAdded() && marker.GetWrote() == 0 {
		return false
	}
	return len(conversation.Blockers(tx, []string{userID}, conversation.Name(tx, 1), false)) == 0
}
