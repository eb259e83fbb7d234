package conversation

import (
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// SetPhoto replaces the photo of a group or channel with an image that the caller uploaded, or removes it
// if ref is empty. The file is exempt from file_ttl while it is the photo.
func SetPhoto(tx *entity.Tx, ref string) error {
	if ref == Of(tx).Photo {
		return nil
	}
	DropPhoto(tx)
	if ref == "" {
		return nil
	}
	if !IsFile(ref) {
		return entity.ErrFieldInvalid.With("photo", "must be the ref of an image that you uploaded to this server")
	}
	if _, err := AcceptContent(tx, &pb.Content{Type: &pb.Content_Image{Image: &pb.Image{Media: &pb.Media{Ref: ref}}}}, nil); err != nil {
		return err
	}
	me, _ := Member(tx, tx.Caller().User)
	info := Info.Edit(tx)
	info.Photo = ref
	info.PhotoBy = me.GetNumber()
	Info.Put(tx, info)
	tx.Continue(&pb.ReserveFilesRequest{Cover: ref})
	return nil
}

// DropPhoto removes the conversation's photo, if any. The file is deleted unless it has another use.
func DropPhoto(tx *entity.Tx) {
	if Of(tx).GetPhoto() == "" {
		return
	}
	info := Info.Edit(tx)
	tx.Continue(&pb.ReserveFilesRequest{Cover: info.Photo, Ended: true})
	info.Photo = ""
	info.PhotoBy = 0
	Info.Put(tx, info)
}

// MayFetchPhoto reports whether the caller may download ref as the conversation's photo. Refs cannot be
// guessed, and this one is returned only with the conversation's name, so knowing it is sufficient.
func MayFetchPhoto(v entity.Viewer, ref string) bool {
	return ref != "" && ref == Of(v).GetPhoto() && !v.Caller().IsAnonymous()
}
