package groups

import (
	"cmp"
	"slices"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// importGroup implements Imports.Group.
func importGroup(tx *entity.Tx, req *pb.ImportGroupRequest) (*pb.ImportChatResponse, error) {
	if err := cmp.Or(conversation.RequireImporter(tx), validateImport(tx, req)); err != nil {
		return nil, err
	}
	resp := &pb.ImportChatResponse{ConversationId: tx.Self().ID, Created: !conversation.Info.Has(tx)}
	if resp.Created {
		if err := createImported(tx, req); err != nil {
			return nil, err
		}
	}
	if _, err := conversation.RequireMember(tx); err != nil || conversation.Of(tx).Members == 0 {
		return nil, errImportTargetDeleted
	}
	newcomers := slices.DeleteFunc(slices.Clone(req.MemberIds), func(id string) bool {
		m, _ := conversation.Member(tx, id)
		return m != nil
	})
	if len(newcomers) > 0 && !conversation.AcceptsImports(&tx.View) { // The members may since have written what a newcomer must not read.
		return nil, conversation.ErrImportRequiresNewChat
	}
	if err := requireNoBlocks(tx, newcomers); err != nil {
		return nil, err
	}
	if req.HistoryHidden && len(newcomers) > 0 {
		if err := hideHistory(tx); err != nil {
			return nil, err
		}
	}
	_, err := addDirectly(tx, newcomers)
	return resp, err
}

// hideHistory turns on history_hidden. It returns an error for a public group.
func hideHistory(tx *entity.Tx) error {
	old := conversation.Of(tx)
	if old.HistoryHidden {
		return nil
	}
	info := conversation.Info.Edit(tx)
	info.HistoryHidden = true
	if err := conversation.Validate(tx.Policy(), info); err != nil {
		return err
	}
	saveSettings(tx, old, info)
	return nil
}

// requireNoBlocks returns an error if one of the users has blocked the owner.
func requireNoBlocks(tx *entity.Tx, users []string) error {
	var asks []*pb.PersonStatusRequest
	owner := conversation.Owner(tx)
	for _, id := range users {
		if !entity.ValidUserID(id) {
			return entity.ErrInvalidUserID.With("member_ids")
		}
		asks = append(asks, &pb.PersonStatusRequest{UserId: id, Towards: owner})
	}
	for i, answer := range entity.AskAll[*pb.PersonStatusResponse](tx, asks) {
		if answer.Reply.GetBlocks() { // addDirectly reports the users who do not exist.
			return conversation.ErrUserNotAddable.With(users[i])
		}
	}
	return nil
}

func validateImport(tx *entity.Tx, req *pb.ImportGroupRequest) error {
	switch isTenant, most := tx.Caller().IsTenant(), conversation.MaxInvites.Of(tx); {
	case isTenant && !entity.ValidUserID(req.OwnerId):
		return entity.ErrInvalidUserID.With("owner_id")
	case !isTenant && req.OwnerId != "" && req.OwnerId != tx.Caller().User:
		return entity.ErrFieldInvalid.With("owner_id", "requires a server key")
	case !isTenant && len(req.MemberIds) > 0:
		return entity.ErrFieldInvalid.With("member_ids", "requires a server key")
	case !isTenant && req.Channel:
		return entity.ErrFieldInvalid.With("channel", "requires a server key")
	case req.HistoryHidden && (req.Channel || conversation.HidesMembers(tx)):
		return entity.ErrFieldInvalid.With("history_hidden", "is not supported in channels")
	case len(req.MemberIds) > most:
		return entity.ErrTooManyItems.With("member_ids", most)
	}
	return conversation.ValidateSourceID("source_id", req.SourceId)
}

// createImported creates the group or channel on behalf of its owner.
func createImported(tx *entity.Tx, req *pb.ImportGroupRequest) (err error) {
	owner := tx.Caller()
	if owner.IsTenant() {
		if _, err := entity.Ask[*pb.CheckImportedUserResponse](tx, &pb.CheckImportedUserRequest{UserId: req.OwnerId}); err != nil {
			return err
		}
		owner = tx.Person(req.OwnerId)
	}
	tx.As(owner, func() {
		if req.Channel {
			err = createImportedChannel(tx, req)
		} else {
			_, err = create(tx, &pb.CreateGroupRequest{Name: req.Name, Announcement: req.Description, HistoryHidden: req.HistoryHidden})
		}
	})
	return err
}

func createImportedChannel(tx *entity.Tx, req *pb.ImportGroupRequest) error {
	info := conversation.NewChannel(tx, req.Name, req.Description)
	if err := conversation.Validate(tx.Policy(), info); err != nil {
		return err
	}
	conversation.Info.Put(tx, info)
	_, err := conversation.AddMembers(tx, &pb.ChannelCreated{Name: req.Name}, pb.Role_OWNER, tx.Caller().User)
	return err
}
