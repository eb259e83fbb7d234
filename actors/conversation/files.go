package conversation

import (
	"cmp"
	"slices"
	"strings"
	"time"
	"unicode"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
)

// FileTTL is the maximum lifetime of a file, measured from the start of its upload.
var FileTTL = policy.NewDuration("file_ttl", policy.Unlimited, policy.Setting[time.Duration]{Min: 24 * time.Hour, Max: policy.Unlimited,
	Profiles: map[string]time.Duration{"easemob": 7 * 24 * time.Hour},
	About: "is the maximum time that a file is stored, even if messages still refer to it. Avatars, group photos, tribe covers and vault files are exempt." +
		" The easemob profile matches Easemob's 7 days."})

const (
	// FilePrefix is the prefix of refs to files uploaded to this server.
	FilePrefix = "kith-"
	// fileRefPurpose selects the key that encrypts refs.
	fileRefPurpose = "file refs"
	// maxAlbumItems limits the items in an album message, matching Telegram.
	maxAlbumItems = 10
	// maxPostItems limits a post's images and videos to a 3×3 grid.
	maxPostItems = 9
	// maxWaveform limits the samples in a voice message's waveform. It is more than a screen can display.
	maxWaveform = 256
	// maxFileNameBytes matches the name length limit of most file systems.
	maxFileNameBytes = 255
	// maxAudioTagChars limits a title or performer, which clients show in place of a file name.
	maxAudioTagChars = 255
)

// IsFile reports whether a ref names a file on this server. Other refs belong to the app.
func IsFile(ref string) bool { return strings.HasPrefix(ref, FilePrefix) }

// FileRef returns the ref of a user's file. It does not reveal the owner, so readers cannot identify the
// author of an unsigned post.
func FileRef(v entity.Viewer, owner, id uint64) string {
	return FilePrefix + entity.SealID(v, fileRefPurpose, owner, id)
}

// ParseFileRef is the inverse of FileRef. It returns a zero owner if ref is invalid.
func ParseFileRef(v entity.Viewer, ref string) (owner, id uint64) {
	if !IsFile(ref) {
		return 0, 0
	}
	return entity.UnsealID(v, fileRefPurpose, ref[len(FilePrefix):])
}

// AcceptContent validates client-supplied content and returns it with the server's file metadata in place
// of the client's. Each file must belong to the caller or appear in replaced, which is the previous
// content of an edited message, the content of a FileSource, or nil. A server key can also send the files of
// entity.AdminID. It queries the owner's entity only if there are new files.
func AcceptContent(tx *entity.Tx, c, replaced *pb.Content) (*pb.Content, error) {
	if err := ValidateContent(tx, c); err != nil {
		return nil, err
	}
	switch {
	case tx.IsTell(): // A scheduled message was already checked when it was scheduled.
		return c, nil
	case c.GetSticker() != nil:
		return acceptSticker(tx, c, replaced)
	}
	return acceptFiles(tx, c, replaced)
}

func acceptFiles(tx *entity.Tx, c, replaced *pb.Content) (*pb.Content, error) {
	refs := Files(c)
	if len(refs) == 0 {
		return c, nil
	}
	known, err := describeFiles(tx, refs, replaced)
	if err != nil {
		return nil, err
	}
	c = c.CloneVT()
	for _, s := range fileSlots(c) {
		if f := known[s.media.GetRef()]; f != nil {
			if err := s.fill(f); err != nil {
				return nil, err
			}
		}
	}
	return c, ValidateContent(tx, c)
}

// describeFiles returns file metadata by ref. It reuses the metadata in replaced, so that a caption can be
// edited even if the file has been deleted or belongs to another channel admin.
func describeFiles(tx *entity.Tx, refs []string, replaced *pb.Content) (map[string]*pb.OwnFile, error) {
	known := map[string]*pb.OwnFile{}
	for _, s := range fileSlots(replaced) {
		if IsFile(s.media.GetRef()) {
			known[s.media.Ref] = s.file()
		}
	}
	refs = slices.DeleteFunc(refs, func(ref string) bool { return known[ref] != nil })
	var query proto.Message = &pb.DescribeFilesRequest{Refs: refs}
	switch {
	case len(refs) == 0:
		return known, nil
	case tx.Caller().Key() != "" && isAppFile(tx, refs[0]):
		query = &pb.DescribeAppFilesRequest{UserId: entity.AdminID, Refs: refs}
	case tx.Caller().IsTenant():
		return nil, errAttachmentRequiresUser
	}
	own, err := entity.Ask[*pb.DescribeFilesResponse](tx, query)
	for i, f := range own.GetFiles() {
		known[refs[i]] = f
	}
	return known, err
}

func isAppFile(v entity.Viewer, ref string) bool {
	owner, _ := ParseFileRef(v, ref)
	return owner == entity.UserNumber(v.Self().Tenant, entity.AdminID)
}

// Files returns the distinct refs in c that point to files on this server.
func Files(c *pb.Content) (refs []string) {
	for _, s := range fileSlots(c) {
		if ref := s.media.GetRef(); IsFile(ref) && !slices.Contains(refs, ref) {
			refs = append(refs, ref)
		}
	}
	return refs
}

// MediaRefs returns all refs in c, including those that the app defines.
func MediaRefs(c *pb.Content) (refs []string) {
	for _, s := range fileSlots(c) {
		if ref := s.media.GetRef(); ref != "" {
			refs = append(refs, ref)
		}
	}
	return refs
}

// ReserveFiles prevents the files of an unsent message from being deleted. If ended is set, it releases
// the reservation.
func ReserveFiles(tx *entity.Tx, refs []string, ended bool) {
	if len(refs) > 0 {
		tx.Continue(&pb.ReserveFilesRequest{Refs: refs, Ended: ended})
	}
}

// RequireFileAccess is like RequireReader, but rejects members who were removed. They can still read text,
// which their devices already received, but can no longer download files.
func RequireFileAccess(v entity.Viewer) (*pb.Member, error) {
	me, err := RequireReader(v)
	if me.GetExpelled() {
		return nil, errRemovedFromChat
	}
	return me, err
}

// MessageForDownload returns the message at seq if the caller may download its files. Posts and the messages
// of a public chat do not require membership, and me may be nil for them.
func MessageForDownload(v *entity.View, seq uint64) (me *pb.Member, message *pb.MessageSent, err error) {
	if HasPosts(v) {
		if _, post, err := PostOrPlaceholder(v, seq); err == nil && !post.Content.GetImage().GetOnce() {
			return nil, post, nil
		}
	}
	if IsVisitor(v) {
		if _, sent, err := MessageWithin(v, seq, visitorScope(v, &pb.Member{})); err == nil && !sent.Content.GetImage().GetOnce() {
			return nil, sent, nil
		}
	}
	if me, err = RequireFileAccess(v); err == nil {
		_, message, err = Message(v, seq)
	}
	return me, message, err
}

// fileSlot is a field of a message's content that holds a file.
type fileSlot struct {
	media *pb.Media
	in    proto.Message
}

func fileSlots(c *pb.Content) []fileSlot {
	switch t := c.GetType().(type) {
	case *pb.Content_Text:
		if link := t.Text.GetPreview(); link != nil {
			return []fileSlot{{link.Media, link}}
		}
	case *pb.Content_Image:
		return visualSlots(t.Image, nil)
	case *pb.Content_Video:
		return visualSlots(nil, t.Video)
	case *pb.Content_Voice:
		return []fileSlot{{t.Voice.GetMedia(), t.Voice}}
	case *pb.Content_File:
		return []fileSlot{{t.File.GetMedia(), t.File}}
	case *pb.Content_Sticker:
		return []fileSlot{{t.Sticker.GetMedia(), t.Sticker}}
	case *pb.Content_Link:
		return []fileSlot{{t.Link.GetMedia(), t.Link}}
	case *pb.Content_Invoice:
		if photo := t.Invoice.GetPhoto(); photo != nil {
			return visualSlots(photo, nil)
		}
	case *pb.Content_Album:
		return slotsOfItems(t.Album.GetItems())
	case *pb.Content_Post:
		return append(slotsOfItems(t.Post.GetItems()), fileSlot{t.Post.GetLink().GetMedia(), t.Post.GetLink()})
	}
	return nil
}

func slotsOfItems(items []*pb.Album_Item) (all []fileSlot) {
	for _, item := range items {
		all = append(all, visualSlots(item.GetImage(), item.GetVideo())...)
	}
	return all
}

func visualSlots(image *pb.Image, video *pb.Video) []fileSlot {
	if video == nil {
		return []fileSlot{{image.GetMedia(), image}}
	}
	return []fileSlot{{video.GetPoster().GetMedia(), video.Poster}, {video.Media, video}}
}

// fill copies f's metadata into the slot. It returns an error if the file type does not match the slot.
func (s fileSlot) fill(f *pb.OwnFile) error {
	facts := f.Metadata
	s.media.Mime = facts.Mime
	s.media.Bytes = facts.Bytes
	switch in := s.in.(type) {
	case *pb.File:
		in.Name = SanitizeFileName(cmp.Or(in.Name, f.Name))
		return nil
	case *pb.Link:
		in.Width = facts.Width
		in.Height = facts.Height
		in.Blur = facts.Blur
	case *pb.Voice: // Browsers record audio in video containers.
		return requireKind(facts.Kind == pb.FileMetadata_AUDIO || facts.Kind == pb.FileMetadata_VIDEO, "audio")
	case *pb.Video:
		if in.Width == 0 || in.Height == 0 {
			in.Width = in.Poster.GetWidth()
			in.Height = in.Poster.GetHeight()
		}
		return requireKind(facts.Kind == pb.FileMetadata_VIDEO, "video")
	case *pb.Image:
		in.Width = facts.Width
		in.Height = facts.Height
		in.Blur = facts.Blur
		if in.Once {
			in.Blur = nil
		}
	}
	return requireKind(facts.Kind == pb.FileMetadata_IMAGE, "image")
}

// file reconstructs the metadata that fill stored in the slot.
func (s fileSlot) file() *pb.OwnFile {
	f := &pb.OwnFile{Metadata: &pb.FileMetadata{Kind: pb.FileMetadata_IMAGE, Mime: s.media.Mime, Bytes: s.media.Bytes}}
	switch in := s.in.(type) {
	case *pb.File:
		f.Metadata.Kind = pb.FileMetadata_DOCUMENT
		f.Name = in.Name
	case *pb.Link:
		f.Metadata.Width = in.Width
		f.Metadata.Height = in.Height
		f.Metadata.Blur = in.Blur
	case *pb.Voice:
		f.Metadata.Kind = pb.FileMetadata_AUDIO
	case *pb.Video:
		f.Metadata.Kind = pb.FileMetadata_VIDEO
	case *pb.Image:
		f.Metadata.Width = in.Width
		f.Metadata.Height = in.Height
		f.Metadata.Blur = in.Blur
	}
	return f
}

// ScrubFile removes from c what describes the file ref: its name, tags, waveform and blurred preview. It reports
// whether c changed.
func ScrubFile(c *pb.Content, ref string) bool {
	size := c.SizeVT()
	for _, s := range fileSlots(c) {
		if s.media.GetRef() != ref {
			continue
		}
		switch in := s.in.(type) {
		case *pb.File:
			in.Name = ""
			in.Audio = nil
		case *pb.Link:
			in.Blur = nil
		case *pb.Voice:
			in.Waveform = nil
		case *pb.Image:
			in.Blur = nil
		case *pb.Video:
			if in.Poster != nil {
				in.Poster.Blur = nil
			}
		}
	}
	return c.SizeVT() != size
}

func requireKind(is bool, kind string) error {
	if !is {
		return ErrFileTypeMismatch.With(kind)
	}
	return nil
}

// SanitizeFileName returns a name that is safe to save a file under. It strips directories and the
// invisible characters that make "photo\u202egpj.exe" look like an image. Long names are truncated from
// the front, which preserves the extension.
func SanitizeFileName(name string) string {
	name = strings.Map(func(r rune) rune {
		if unicode.IsControl(r) || unicode.Is(unicode.Bidi_Control, r) {
			return -1
		}
		return r
	}, name[strings.LastIndexAny(name, `/\`)+1:])
	name = strings.ToValidUTF8(name[max(0, len(name)-maxFileNameBytes):], "")
	return cmp.Or(strings.Trim(name, ". "), "file")
}

func validateImage(v entity.Viewer, image *pb.Image) error {
	if image.GetOnce() && !IsFile(image.Media.GetRef()) {
		return entity.ErrFieldInvalid.With("image.once", "requires an image that was uploaded to this server")
	}
	return firstError(validateMedia(image.GetMedia()), validateCaption(v, image))
}

// validateEmbeddedImage validates an image that is used as a video poster or an album item.
func validateEmbeddedImage(image *pb.Image) error {
	if image.Once || image.Caption != "" || len(image.CaptionEntities) > 0 {
		return errInvalidEmbeddedImage
	}
	return validateMedia(image.Media)
}

func validateVideo(v entity.Viewer, video *pb.Video) error {
	if video.GetPoster() != nil {
		if err := validateEmbeddedImage(video.Poster); err != nil {
			return err
		}
	}
	return firstError(validateMedia(video.GetMedia()), validateCaption(v, video))
}

func validateVoice(v entity.Viewer, voice *pb.Voice) error {
	if len(voice.GetWaveform()) > maxWaveform {
		return entity.ErrTooManyItems.With("voice.waveform", maxWaveform)
	}
	return firstError(validateMedia(voice.GetMedia()), validateCaption(v, voice))
}

func validateFile(v entity.Viewer, file *pb.File) error {
	return firstError(validateMedia(file.GetMedia()), validateCaption(v, file),
		ValidateTextField("file.audio.title", file.GetAudio().GetTitle(), maxAudioTagChars),
		ValidateTextField("file.audio.performer", file.GetAudio().GetPerformer(), maxAudioTagChars))
}

func validateAlbum(v entity.Viewer, album *pb.Album) error {
	if n := len(album.GetItems()); n < 2 || n > maxAlbumItems {
		return errInvalidAlbumSize.With(maxAlbumItems)
	}
	return firstError(validateItems(v, album.Items), validateCaption(v, album))
}

func validateItems(v entity.Viewer, items []*pb.Album_Item) error {
	for _, item := range items {
		err := validateVideo(v, item.GetVideo())
		if image := item.GetImage(); image != nil {
			err = validateEmbeddedImage(image)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func validateMedia(m *pb.Media) error { return nonEmpty(m.GetRef(), "media.ref") }
