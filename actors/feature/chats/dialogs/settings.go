package dialogs

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

// require returns an error unless the caller has a dialog for the conversation. It also rejects a caller
// whose user number collides with this user's.
func require(tx *entity.Tx, id uint64) error {
	d, ok := user.Dialogs.Get(tx, pb.DialogKey{Conversation: id})
	if user.RequireSelf(tx) != nil || !ok || d.Left {
		return conversation.ErrNotFound
	}
	return nil
}

// change applies how to a dialog's settings and emits DialogChanged. The event omits the settings, to keep
// draft text out of the log.
func change(tx *entity.Tx, id uint64, how func(*pb.DialogSettings)) {
	key := pb.DialogKey{Conversation: id}
	row := user.Dialogs.Edit(tx, key)
	settings := &pb.DialogSettings{}
	if row.Settings != nil {
		settings = row.Settings.CloneVT()
	}
	before := settings.CloneVT()
	how(settings)
	if proto.Equal(before, settings) {
		return
	}
	row.Settings = settings
	if proto.Equal(settings, &pb.DialogSettings{}) {
		row.Settings = nil
	}
	user.Dialogs.Put(tx, key, row)
	tx.Emit(&pb.DialogChanged{ConversationId: id})
}

func setPinned(tx *entity.Tx, req *pb.SetPinnedRequest) (*pb.SetPinnedResponse, error) {
	if err := require(tx, req.ConversationId); err != nil {
		return nil, err
	}
	if d, _ := user.Dialogs.Get(tx, pb.DialogKey{Conversation: req.ConversationId}); req.Place > 0 && d.GetSettings().GetHidden() {
		return nil, errHiddenDialogNotPinnable
	}
	row, _ := pinned.Get(tx)
	isPinned := slices.Contains(row.GetConversationIds(), req.ConversationId)
	if most := user.Limit(tx, maxPinnedDialogs); req.Place > 0 && !isPinned && len(row.GetConversationIds()) >= most {
		return nil, errTooManyPinnedDialogs.With(most)
	}
	setPinPosition(tx, req.ConversationId, req.Place)
	return &pb.SetPinnedResponse{}, nil
}

// setPinPosition moves a dialog to a 1-based pin position, clamped to the end of the list. Position 0
// unpins it.
func setPinPosition(tx *entity.Tx, id uint64, at uint32) {
	row := pinned.Edit(tx)
	before := slices.Clone(row.ConversationIds)
	row.ConversationIds = slices.DeleteFunc(row.ConversationIds, func(other uint64) bool { return other == id })
	if at > 0 {
		row.ConversationIds = slices.Insert(row.ConversationIds, min(int(at)-1, len(row.ConversationIds)), id)
	}
	if slices.Equal(before, row.ConversationIds) {
		return
	}
	pinned.Put(tx, row)
	if at == 0 {
		change(tx, id, func(s *pb.DialogSettings) { s.Pinned = 0 })
	}
	for i, other := range row.ConversationIds {
		change(tx, other, func(s *pb.DialogSettings) { s.Pinned = uint32(i) + 1 })
	}
}

func setMuted(tx *entity.Tx, req *pb.SetMutedRequest) (*pb.SetMutedResponse, error) {
	switch err := require(tx, req.ConversationId); {
	case err != nil:
		return nil, err
	case req.Until < 0:
		return nil, entity.ErrFieldInvalid.With("until", "must be a time in Unix milliseconds, or 0")
	}
	change(tx, req.ConversationId, func(s *pb.DialogSettings) { s.MutedUntil = req.Until })
	return &pb.SetMutedResponse{}, nil
}

func setArchived(tx *entity.Tx, req *pb.SetArchivedRequest) (*pb.SetArchivedResponse, error) {
	if err := require(tx, req.ConversationId); err != nil {
		return nil, err
	}
	change(tx, req.ConversationId, func(s *pb.DialogSettings) { s.Archived = req.Archived })
	return &pb.SetArchivedResponse{}, nil
}

// setHidden also unpins the dialog, so that an invisible dialog does not occupy a pin slot.
func setHidden(tx *entity.Tx, req *pb.SetHiddenRequest) (*pb.SetHiddenResponse, error) {
	if err := require(tx, req.ConversationId); err != nil {
		return nil, err
	}
	if req.Hidden {
		setPinPosition(tx, req.ConversationId, 0)
	}
	change(tx, req.ConversationId, func(s *pb.DialogSettings) { s.Hidden = req.Hidden })
	return &pb.SetHiddenResponse{}, nil
}

func setDraft(tx *entity.Tx, req *pb.SetDraftRequest) (*pb.SetDraftResponse, error) {
	if err := require(tx, req.ConversationId); err != nil {
		return nil, err
	}
	if err := conversation.ValidateDraft(tx, req.Text, req.Entities); err != nil {
		return nil, err
	}
	change(tx, req.ConversationId, func(s *pb.DialogSettings) {
		if req.Text == "" && req.ReplySeq == 0 {
			s.Draft = nil
			return
		}
		next := &pb.Draft{Text: req.Text, ReplySeq: req.ReplySeq, Entities: req.Entities, At: s.Draft.GetAt()}
		if !proto.Equal(next, s.Draft) {
			next.At = tx.Now().UnixMilli()
			s.Draft = next
		}
	})
	return &pb.SetDraftResponse{}, nil
}

func markUnread(tx *entity.Tx, req *pb.MarkUnreadRequest) (*pb.MarkUnreadResponse, error) {
	if err := require(tx, req.ConversationId); err != nil {
		return nil, err
	}
	change(tx, req.ConversationId, func(s *pb.DialogSettings) { s.UnreadMark = req.Unread })
	return &pb.MarkUnreadResponse{}, nil
}
