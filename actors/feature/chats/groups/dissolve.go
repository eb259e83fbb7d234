package groups

import (
	"kith/actors/conversation"
	"kith/actors/entity"
	"kith/actors/pb"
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

// abandon dissolves a conversation that has lost its owner. Nobody asked to delete it, so its history stays.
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

// reviewOldData runs on every conversation after an upgrade. Earlier builds erased nothing when a conversation was
// dissolved or lost its last reader.
func reviewOldData(tx *entity.Tx) {
	if isUnfinished(conversation.Of(tx)) {
		tx.Continue(&pb.DisbandRequest{})
	}
	conversation.ReviewReaders(tx)
	conversation.ReviewCleared(tx)
}

// isUnfinished reports whether an earlier build dissolved the conversation.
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
// earlier builds did not record. They deleted the posts of a tribe in any case, and those of a channel if
// erasure deletes messages.
func mayHaveLostOwner(tx *entity.Tx, info *pb.Conversation) bool {
	switch {
	case info.Erased == 0 && info.ParentId == 0, info.Type == pb.Conversation_TRIBE:
		return false
	case info.Type == pb.Conversation_CHANNEL:
		return !conversation.EraseMessages.Of(tx) && conversation.Name(tx, 1) == ""
	}
	looked := 0
	for _, row := range conversation.Numbers.Scan(tx, nil) {
		if couldHaveInherited(tx, info, row.UserId) {
			return false
		}
		looked++
		if looked == maxSuccessorsScanned/2 {
			return false // A group of this size has a successor.
		}
	}
	return true
}

// couldHaveInherited reports whether a user was a member when the group was dissolved, and qualified as its next owner.
func couldHaveInherited(tx *entity.Tx, info *pb.Conversation, userID string) bool {
	m, _ := conversation.Member(tx, userID)
	if n := len(m.GetReadable()); n == 0 || m.Readable[n-1].Through != info.DissolvedAt || entity.IsAutomated(userID) {
		return false
	}
	marker, _ := conversation.Markers.Get(tx, pb.ReadMarkerKey{Member: m.Number})
	return !m.Added || marker.GetWrote() != 0 || !showsRoles(tx)
}
