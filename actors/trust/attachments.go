package trust

import (
	"slices"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

// A case's copies of attachments do not count toward their owner's quota, so these limits are low.
const (
	// MaxAttachmentBytes fits a photo from a phone, or a scanned letter.
	MaxAttachmentBytes = 10 << 20
	// maxAttachments limits the attachments of one entry.
	maxAttachments = 5
)

// Attachments returns the caller's uploads with the given refs as the attachments of an entry. It runs on a case or on
// the caller.
func Attachments(v entity.Viewer, refs []string) (attachments []*pb.Content, err error) {
	if len(refs) > maxAttachments {
		return nil, entity.ErrTooManyItems.With("attachments", maxAttachments)
	}
	files, err := describeUploads(v, refs)
	if err != nil {
		return nil, err
	}
	for i, f := range files {
		switch {
		case f.GetMetadata() == nil || slices.Contains(refs[:i], refs[i]):
			return nil, entity.ErrFieldInvalid.With("attachments", "must be distinct files that you have uploaded completely")
		case f.Metadata.Bytes > MaxAttachmentBytes:
			return nil, ErrAttachmentTooLarge.With(MaxAttachmentBytes >> 20)
		}
		attachments = append(attachments, UploadContent(refs[i], f))
	}
	return attachments, nil
}

// describeUploads returns one file for each ref. On the caller's entity, an unknown ref gives nil.
func describeUploads(v entity.Viewer, refs []string) (files []*pb.OwnFile, _ error) {
	if len(refs) > 0 && v.Self() != v.Caller().Ref() {
		own, err := entity.Ask[*pb.DescribeFilesResponse](v, &pb.DescribeFilesRequest{Refs: refs})
		return own.GetFiles(), err
	}
	for _, ref := range refs {
		files = append(files, OwnUpload(v, ref))
	}
	return files, nil
}

// OwnUpload returns the file of this entity's user with the given ref, or nil.
func OwnUpload(v entity.Viewer, ref string) *pb.OwnFile {
	owner, id := conversation.ParseFileRef(v, ref)
	if owner != v.Self().ID {
		return nil
	}
	f, _ := user.Files.Get(v, pb.OwnFileKey{Id: id})
	return f
}

// UploadContent returns a complete upload as an image or a document.
func UploadContent(ref string, f *pb.OwnFile) *pb.Content {
	meta := f.Metadata
	media := &pb.Media{Ref: ref, Mime: meta.Mime, Bytes: meta.Bytes}
	if meta.Kind == pb.FileMetadata_IMAGE {
		return &pb.Content{Type: &pb.Content_Image{Image: &pb.Image{Media: media, Width: meta.Width, Height: meta.Height}}}
	}
	return &pb.Content{Type: &pb.Content_File{File: &pb.File{Media: media, Name: f.Name}}}
}

// Contents returns the parts of an entry that can refer to files: its evidence, which may be nil, and its attachments.
func Contents(entry *pb.CaseEntry) []*pb.Content {
	return append([]*pb.Content{entry.Evidence.GetContent()}, entry.Attachments...)
}
