package groups

import (
	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// changePhoto sets or removes the photo, and notifies the members.
func changePhoto(tx *entity.Tx, ref string) error {
	switch info := conversation.Of(tx); {
	case ref == info.Photo:
		return nil
	case info.Type == pb.Conversation_TRIBE:
		return entity.ErrFieldInvalid.With("photo", "is not supported in tribes; set a cover with Tribes.Change")
	}
	if err := conversation.SetPhoto(tx, ref); err != nil {
		return err
	}
	kind := pb.GroupActivity_PHOTO_CHANGED
	if ref == "" {
		kind = pb.GroupActivity_PHOTO_REMOVED
	}
	conversation.Audit(tx, &pb.AdminLogEntry{What: pb.AdminLogEntry_SETTING_CHANGED, Name: "photo"})
	conversation.RecordActivity(tx, tx.Emit(&pb.GroupPhotoChanged{}), kind, tx.Caller().User)
	return nil
}
