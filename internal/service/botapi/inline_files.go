package botapi

import (
	"errors"
	"io"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/internal/media"
	"kith.example/internal/service/files"
)

// maxThumbnailBytes limits a thumbnail, which is held in memory.
const maxThumbnailBytes = 1 << 20

func (h inlineHandler) prepare(user entity.Caller, sealed []byte) (*pb.InlineMessage, error) {
	r, token, err := h.openInlineToken(user, sealed)
	if err != nil {
		return nil, err
	}
	if token.Kind != "" {
		content, err := r.copyFile(user, mediaKind(token.Kind), token.File)
		if err != nil {
			return nil, replaceAPIError(err, errInlineFileUnavailable)
		}
		placeholder := token.Message.Content
		content.SetCaption(placeholder.Caption())
		if tags, given := content.GetFile().GetAudio(), placeholder.GetFile().Audio; tags != nil {
			tags.Title = given.GetTitle()
			tags.Performer = given.GetPerformer()
		}
		token.Message.Content = content
	}
	return callAs[*pb.InlineMessage](h.Service, user, &pb.SignInlineMessageRequest{Message: token.Message})
}

// copyFile stores the file of a URL or file_id for a user, so that the user's message outlives the bot.
// Stickers from packs need no copy.
func (r *request) copyFile(user entity.Caller, kind mediaKind, ref string) (*pb.Content, error) {
	if kind == kindSticker {
		a, err := r.reuseFile(kind, ref)
		if sticker := a.content.GetSticker(); err != nil || sticker.Pack != "" || conversation.IsBuiltinSticker(sticker.Media.Ref) {
			return a.content, err
		}
	}
	temp, err := r.newSpool()
	if err != nil {
		return nil, err
	}
	defer temp.close()
	file, err := r.loadFile(temp, ref, r.parseFileID)
	if err != nil {
		return nil, err
	}
	a, err := r.importFile(user, kind, inputFile{upload: file})
	return a.content, err
}

func (h inlineHandler) thumbnail(user entity.Caller, sealed []byte) (*pb.InlineThumbnailResponse, error) {
	r, token, err := h.openInlineToken(user, sealed)
	if err != nil {
		return nil, err
	}
	resp, err := r.loadThumbnail(token.File)
	return resp, replaceAPIError(err, errInlineFileUnavailable)
}

func (r *request) loadThumbnail(ref string) (*pb.InlineThumbnailResponse, error) {
	temp, err := r.newSpool()
	if err != nil {
		return nil, err
	}
	defer temp.close()
	file, err := r.loadFile(temp, ref, r.thumbnailID)
	if err != nil {
		return nil, err
	}
	kind, mime := media.Sniff(file, file.Size())
	if kind != media.Image || file.Size() > maxThumbnailBytes {
		return nil, errInlineFileUnavailable
	}
	image, err := io.ReadAll(file)
	return &pb.InlineThumbnailResponse{Image: image, Mime: mime}, err
}

// thumbnailID returns the ID of the smallest version of an image, or of a video's poster.
func (r *request) thumbnailID(text string) (fileID, error) {
	id, err := r.parseFileID(text)
	if err != nil {
		return id, err
	}
	original, _ := r.readMessage(chatRef{conversation: id.conversation}, id.seq) // An image needs no message.
	if poster := original.GetSent().GetContent().GetVideo().GetPoster(); poster != nil {
		id = id.with(poster.Media)
	}
	id.size = files.Small
	return id, nil
}

// loadFile copies the file of a URL or file_id into a spool. parse selects the file that a file_id stands for.
func (r *request) loadFile(to *spool, ref string, parse func(string) (fileID, error)) (*upload, error) {
	if isFileURL(ref) {
		return r.fetchFile(to, ref)
	}
	id, err := parse(ref)
	if err != nil {
		return nil, err
	}
	f, err := r.findFile(id)
	if err != nil {
		return nil, err
	}
	if id.size != files.Original && f.Kind != pb.FileMetadata_IMAGE { // Only images have smaller versions.
		return nil, errFileUnavailable
	}
	content, err := to.add(io.NewSectionReader(f.ReaderAt(), 0, f.Bytes))
	return &upload{SectionReader: content, name: f.Name}, err
}

// replaceAPIError returns native if err is in Telegram's format, which users must not receive. Otherwise, it
// returns err.
func replaceAPIError(err error, native *entity.Error) error {
	if _, ok := errors.AsType[*apiError](err); ok {
		return native
	}
	return err
}
