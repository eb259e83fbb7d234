package conversation

import (
	"cmp"
	"slices"
	"strings"
	"time"
	"unicode"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/policy"
)

// FileTTL is counted from the beginning of the upload.
var FileTTL = policy.NewDuration("file_ttl", policy.Unlimited, policy.Setting[time.Duration]{Min: 24 * time.Hour, Max: policy.Unlimited,
	Profiles: map[string]time.Duration{"easemob": 7 * 24 * time.Hour},
	About:    "is how long a file is kept at most, although messages carry it. Avatars and covers of tribes stay. easemob: 7 d, as in Easemob."})

const (
	// FilePrefix begins the refs of files that were uploaded to this server.
	FilePrefix = "kith-"
	// maxAlbum bounds the items of an album. 10, as in Telegram.
	maxAlbum = 10
	// maxPostItems bounds the images and videos of a post: three rows of three.
	maxPostItems = 9
	// maxWaveform bounds the loudnesses of a voice message: more than a screen has room for.
	maxWaveform = 256
	// maxFileNameBytes bounds the name of a file, as most file systems do.
	maxFileNameBytes = 255
)

// IsFile reports whether a ref names a file on this server. Other refs belong to the app.
func IsFile(ref string) bool { return strings.HasPrefix(ref, FilePrefix) }

// AcceptContent is ValidateContent for what a client sends. Its files must be the caller's own, or those of the
// content that it replaces, if there is one. What it says about them is replaced by what the server knows.
// A content without new files asks nobody.
func AcceptContent(tx *entity.Tx, c, replaced *pb.Content) (*pb.Content, error) {
	if err := ValidateContent(tx, c); err != nil {
		return nil, err
	}
	refs := Files(c)
	if len(refs) == 0 || tx.IsTell() { // It was accepted when it was scheduled.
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

// describeFiles returns what is known about files, by their refs. A caption can be changed also when the file is
// gone, or belongs to another admin of a channel.
func describeFiles(tx *entity.Tx, refs []string, replaced *pb.Content) (map[string]*pb.OwnFile, error) {
	known := map[string]*pb.OwnFile{}
	for _, s := range fileSlots(replaced) {
		if IsFile(s.media.GetRef()) {
			known[s.media.Ref] = s.file()
		}
	}
	switch refs = slices.DeleteFunc(refs, func(ref string) bool { return known[ref] != nil }); {
	case len(refs) == 0:
		return known, nil
	case tx.Caller().IsTenant():
		return nil, entity.Errorf(entity.Denied, "files belong to people: name one in the header Kith-User")
	}
	own, err := entity.Ask[*pb.DescribeFilesResponse](tx, &pb.DescribeFilesRequest{Refs: refs})
	for i, f := range own.GetFiles() {
		known[refs[i]] = f
	}
	return known, err
}

// Files returns the refs of the files on this server that a content carries, each once.
func Files(c *pb.Content) (refs []string) {
	for _, s := range fileSlots(c) {
		if ref := s.media.GetRef(); IsFile(ref) && !slices.Contains(refs, ref) {
			refs = append(refs, ref)
		}
	}
	return refs
}

// ReserveFiles keeps the files of a message that is not sent yet, or lets them go.
func ReserveFiles(tx *entity.Tx, refs []string, ended bool) {
	if len(refs) > 0 {
		tx.Continue(&pb.ReserveFilesRequest{Refs: refs, Ended: ended})
	}
}

// RequireFileAccess is RequireReader without those who were removed. They keep the words that their devices
// have got anyway, but not the chance to fetch all that they have never opened.
func RequireFileAccess(v entity.Viewer) (*pb.Member, error) {
	me, err := RequireReader(v)
	if me.GetExpelled() {
		return nil, entity.Errorf(entity.Denied, "you were removed from this conversation, so you can only read its old texts")
	}
	return me, err
}

// MessageForDownload returns a message whose files the caller may fetch. Of a post they need not be a member, and me is nil.
func MessageForDownload(v *entity.View, seq uint64) (me *pb.Member, message *pb.MessageSent, err error) {
	if HasPosts(v) {
		if _, post, err := Post(v, seq); err == nil && !post.Content.GetImage().GetOnce() {
			return nil, post, nil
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
	in    entity.Message
}

func fileSlots(c *pb.Content) []fileSlot {
	switch t := c.GetType().(type) {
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

// visualSlots returns the slots of an image or of a video.
func visualSlots(image *pb.Image, video *pb.Video) []fileSlot {
	if video == nil {
		return []fileSlot{{image.GetMedia(), image}}
	}
	return []fileSlot{{video.GetPoster().GetMedia(), video.Poster}, {video.Media, video}}
}

// fill writes what is known about a file into its slot, unless it is of the wrong kind.
func (s fileSlot) fill(f *pb.OwnFile) error {
	facts := f.Metadata
	s.media.Mime, s.media.Bytes = facts.Mime, facts.Bytes
	switch in := s.in.(type) {
	case *pb.File:
		in.Name = SanitizeFileName(cmp.Or(in.Name, f.Name))
		return nil
	case *pb.Voice: // Browsers record sound in the formats of videos.
		return requireKind(facts.Kind == pb.FileMetadata_AUDIO || facts.Kind == pb.FileMetadata_VIDEO, "sound")
	case *pb.Video:
		if in.Width == 0 || in.Height == 0 {
			in.Width, in.Height = in.Poster.GetWidth(), in.Poster.GetHeight()
		}
		return requireKind(facts.Kind == pb.FileMetadata_VIDEO, "film")
	case *pb.Image:
		if in.Width, in.Height, in.Blur = facts.Width, facts.Height, facts.Blur; in.Once {
			in.Blur = nil
		}
	}
	return requireKind(facts.Kind == pb.FileMetadata_IMAGE, "picture")
}

// file is the reverse of fill.
func (s fileSlot) file() *pb.OwnFile {
	f := &pb.OwnFile{Metadata: &pb.FileMetadata{Kind: pb.FileMetadata_IMAGE, Mime: s.media.Mime, Bytes: s.media.Bytes}}
	switch in := s.in.(type) {
	case *pb.File:
		f.Metadata.Kind, f.Name = pb.FileMetadata_DOCUMENT, in.Name
	case *pb.Voice:
		f.Metadata.Kind = pb.FileMetadata_AUDIO
	case *pb.Video:
		f.Metadata.Kind = pb.FileMetadata_VIDEO
	case *pb.Image:
		f.Metadata.Width, f.Metadata.Height, f.Metadata.Blur = in.Width, in.Height, in.Blur
	}
	return f
}

func requireKind(is bool, noun string) error {
	if !is {
		return entity.Errorf(entity.Invalid, "this file is not a %s; send it as a document", noun)
	}
	return nil
}

// SanitizeFileName returns a name that is safe to save a file under: without folders, and without the invisible
// characters that make "photo\u202egpj.exe" look like an image. A long one loses its beginning.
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

func validateImage(p *policy.Policy, image *pb.Image) error {
	if image.GetOnce() && !IsFile(image.Media.GetRef()) {
		return entity.Errorf(entity.Invalid, "only a picture that was uploaded to this server can open once")
	}
	return firstError(validateMedia(image.GetMedia()), validateCaption(p, image.GetCaption()))
}

// validatePart checks an image that is a part of something else.
func validatePart(image *pb.Image) error {
	if image.Once || image.Caption != "" {
		return entity.Errorf(entity.Invalid, "a poster or a picture of an album has no caption, and cannot open once")
	}
	return validateMedia(image.Media)
}

func validateVideo(p *policy.Policy, video *pb.Video) error {
	if video.GetPoster() != nil {
		if err := validatePart(video.Poster); err != nil {
			return err
		}
	}
	return firstError(validateMedia(video.GetMedia()), validateCaption(p, video.GetCaption()))
}

func validateVoice(voice *pb.Voice) error {
	if len(voice.GetWaveform()) > maxWaveform {
		return entity.Errorf(entity.TooLarge, "a waveform has at most %d values", maxWaveform)
	}
	return validateMedia(voice.GetMedia())
}

func validateAlbum(p *policy.Policy, album *pb.Album) error {
	if n := len(album.GetItems()); n < 2 || n > maxAlbum {
		return entity.Errorf(entity.Invalid, "an album has 2 to %d pictures or films", maxAlbum)
	}
	return firstError(validateItems(p, album.Items), validateCaption(p, album.Caption))
}

func validateItems(p *policy.Policy, items []*pb.Album_Item) error {
	for _, item := range items {
		err := validateVideo(p, item.GetVideo())
		if image := item.GetImage(); image != nil {
			err = validatePart(image)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func validateMedia(m *pb.Media) error { return nonEmpty(m.GetRef(), "the medium needs a ref") }
