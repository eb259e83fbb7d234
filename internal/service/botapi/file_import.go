package botapi

import (
	"io"
	"math"
	"reflect"
	"strings"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/internal/media"
)

// A mediaKind is a way to send a file. Its value is the name of Telegram's parameter.
type mediaKind string

const (
	kindPhoto     mediaKind = "photo"
	kindVideo     mediaKind = "video"
	kindAnimation mediaKind = "animation"
	kindAudio     mediaKind = "audio"
	kindVoice     mediaKind = "voice"
	kindDocument  mediaKind = "document"
	kindSticker   mediaKind = "sticker"
)

// maxProbes limits the concurrent calls of media.Probe, each of which can use 30 MB.
const maxProbes = 2

var errWrongFile = badRequest("wrong file identifier/HTTP URL specified")

// An attachment is a stored file that is ready to send.
type attachment struct {
	content *pb.Content
	source  *pb.FileSource // the message that a file_id came from, or nil
}

// importFile returns a file as content without a caption. An upload or URL becomes a new file of owner, which
// expires unless it is sent. A file_id keeps its owner.
func (r *request) importFile(owner entity.Caller, kind mediaKind, file inputFile) (a attachment, err error) {
	switch {
	case file.upload != nil:
		a.content, err = r.storeFile(owner, kind, file.upload)
	case file.ref == "":
		err = badRequest("there is no %s in the request", kind)
	case isFileURL(file.ref):
		a.content, err = r.storeURL(owner, kind, file.ref)
	default:
		a, err = r.reuseFile(kind, file.ref)
	}
	markKind(a.content, kind)
	return a, err
}

func (r *request) storeURL(owner entity.Caller, kind mediaKind, address string) (*pb.Content, error) {
	temp, err := r.newSpool()
	if err != nil {
		return nil, err
	}
	defer temp.close()
	file, err := r.fetchFile(temp, address)
	if err != nil {
		return nil, err
	}
	content, err := r.storeFile(owner, kind, file)
	if hasReason(err, "invalid_image") {
		return nil, badRequest("wrong type of the web page content")
	}
	return content, err
}

// storeFile passes a file to the file service, which applies quotas, strips metadata and starts the scan.
func (r *request) storeFile(owner entity.Caller, kind mediaKind, file *upload) (*pb.Content, error) {
	put := func(original bool) (string, *pb.FileMetadata, error) {
		req := &pb.BeginFileRequest{Name: strings.ToValidUTF8(file.name, ""), Bytes: uint64(file.Size()), Original: original}
		if kind == kindPhoto || kind == kindSticker {
			req.Mime = "image/*"
		}
		return r.Files.Put(owner, req, io.NewSectionReader(file, 0, file.Size()))
	}
	ref, stored, err := put(false)
	if kind == kindDocument && hasReason(err, "metadata_not_removable", "invalid_image", "too_many_pixels") {
		ref, stored, err = put(true) // A document can have any format.
	}
	if err != nil {
		return nil, err
	}
	content := newFileContent(kind, ref, stored.Kind)
	if kind != kindDocument && isPlayable(stored.Kind) {
		release, err := r.probes.Acquire(r.ctx, r.bot.party())
		if err != nil {
			return nil, err
		}
		defer release()
		setProperties(content, media.Probe(file, file.Size()))
	}
	return content, nil
}

// reuseFile resolves a file_id. It takes the duration, poster and tags from the file's message.
// That message becomes the file_source, so the new message is tracked like a forwarded copy, and deletion, timers
// and content protection need no rules of their own.
func (r *request) reuseFile(kind mediaKind, text string) (attachment, error) {
	id, err := r.parseFileID(text)
	switch {
	case err != nil, conversation.IsBuiltinSticker(id.ref) && kind != kindSticker:
		return attachment{}, errWrongFile
	case id.seq == 0:
		return attachment{}, unsupported("sending a profile photo by file_id")
	}
	file, err := r.findFile(id)
	if err != nil {
		return attachment{}, err
	}
	original, err := r.readMessage(chatRef{conversation: id.conversation}, id.seq)
	if err != nil && !isNotFound(err) {
		return attachment{}, err
	}
	content := newFileContent(kind, id.ref, file.Kind)
	for _, item := range splitAlbum(original.GetSent().GetContent()) {
		if mediaOf(item).GetRef() == id.ref && reflect.TypeOf(item.Type) == reflect.TypeOf(content.Type) {
			content = item.CloneVT()
			content.SetCaption(nil)
		}
	}
	return attachment{content, &pb.FileSource{ConversationId: id.conversation, Seq: id.seq}}, nil
}

// newFileContent returns the content for a file of the detected format. As in Telegram, a video or recording
// that clients cannot play becomes a document.
func newFileContent(kind mediaKind, ref string, detected pb.FileMetadata_Kind) *pb.Content {
	switch file := (&pb.Media{Ref: ref}); {
	case kind == kindSticker:
		return &pb.Content{Type: &pb.Content_Sticker{Sticker: &pb.Sticker{Media: file}}}
	case kind == kindPhoto, kind == kindAnimation && detected == pb.FileMetadata_IMAGE:
		return &pb.Content{Type: &pb.Content_Image{Image: &pb.Image{Media: file}}}
	case (kind == kindVideo || kind == kindAnimation) && detected == pb.FileMetadata_VIDEO:
		return &pb.Content{Type: &pb.Content_Video{Video: &pb.Video{Media: file}}}
	case kind == kindVoice && isPlayable(detected):
		return &pb.Content{Type: &pb.Content_Voice{Voice: &pb.Voice{Media: file}}}
	case kind == kindAudio:
		return &pb.Content{Type: &pb.Content_File{File: &pb.File{Media: file, Audio: &pb.AudioTags{}}}}
	default:
		return &pb.Content{Type: &pb.Content_File{File: &pb.File{Media: file}}}
	}
}

func isPlayable(detected pb.FileMetadata_Kind) bool {
	return detected == pb.FileMetadata_AUDIO || detected == pb.FileMetadata_VIDEO
}

// markKind records in c, which may be nil, whether it is an animation or music.
func markKind(c *pb.Content, kind mediaKind) {
	switch t := c.GetType().(type) {
	case *pb.Content_Image:
		t.Image.Animation = kind == kindAnimation
	case *pb.Content_Video:
		t.Video.Animation = kind == kindAnimation
	case *pb.Content_File:
		if kind != kindAudio {
			t.File.Audio = nil
		} else if t.File.Audio == nil {
			t.File.Audio = &pb.AudioTags{}
		}
	}
}

// setProperties copies the known fields of p to c.
func setProperties(c *pb.Content, p media.Properties) {
	if video := c.GetVideo(); video != nil && p.Width > 0 && p.Height > 0 {
		video.Width, video.Height = p.Width, p.Height
	}
	switch ms := uint32(min(p.Duration.Milliseconds(), math.MaxUint32)); {
	case p.Duration <= 0:
	case c.GetVideo() != nil:
		c.GetVideo().DurationMs = ms
	case c.GetVoice() != nil:
		c.GetVoice().DurationMs = ms
	case c.GetFile().GetAudio() != nil:
		c.GetFile().Audio.DurationMs = ms
	}
}
