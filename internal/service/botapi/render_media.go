package botapi

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"mime"
	"path"
	"strconv"
	"strings"

	"kith.example/actors/conversation"
	"kith.example/actors/pb"
	"kith.example/internal/media"
	"kith.example/internal/service/files"
)

// stickerSide is the nominal size of a sticker, in pixels. Messages do not store the real one.
const stickerSide = 512

// renderMedia renders a message with files. For an album, it renders one item, and gives the caption to the first.
func (v *view) renderMedia(out *Message, conversationID uint64, m *pb.BotMessage, item uint32) {
	items := splitAlbum(m.Sent.Content)
	if int(item) >= len(items) { // An edit has removed the item.
		return
	}
	if len(items) > 1 {
		out.MediaGroupID = v.r.globalID(conversationID, m.Seq)
	}
	if caption := m.Sent.Content.Caption(); item == 0 && caption != nil {
		out.Caption = caption.Text
		out.CaptionEntities = v.entities(caption.Text, caption.Entities)
	}
	if file := mediaOf(items[item]); conversation.IsFile(file.GetRef()) || conversation.IsBuiltinSticker(file.GetRef()) {
		v.r.renderFile(out, fileID{ref: file.Ref, conversation: conversationID, seq: m.Seq}, items[item])
	}
}

func (r *request) renderFile(out *Message, id fileID, c *pb.Content) {
	file := mediaOf(c)
	document := Document{FileInfo: r.fileInfo(id, file.Bytes), MimeType: file.Mime}
	switch t := c.Type.(type) {
	case *pb.Content_Image:
		if t.Image.Animation {
			out.Animation = &Video{Document: document, Width: t.Image.Width, Height: t.Image.Height}
		} else {
			out.Photo = r.photoSizes(id, t.Image)
		}
	case *pb.Content_Video:
		if conversation.IsFile(t.Video.Poster.GetMedia().GetRef()) {
			document.Thumbnail = &r.photoSizes(id, t.Video.Poster)[0]
		}
		out.Video = &Video{Document: document, Width: t.Video.Width, Height: t.Video.Height, Duration: wholeSeconds(t.Video.DurationMs)}
		if t.Video.Animation {
			out.Animation = out.Video
			out.Video = nil
		}
	case *pb.Content_Voice:
		out.Voice = &Audio{Document: document, Duration: wholeSeconds(t.Voice.DurationMs)}
	case *pb.Content_File:
		document.FileName = t.File.Name
		document.MimeType = documentType(t.File)
		// Unlike bots, users do not choose between music and documents.
		if tags := t.File.Audio; tags != nil || strings.HasPrefix(file.Mime, "audio/") && out.From != nil && !out.From.IsBot {
			out.Audio = &Audio{Document: document, Duration: wholeSeconds(tags.GetDurationMs()), Title: tags.GetTitle(), Performer: tags.GetPerformer()}
		} else {
			out.Document = &document
		}
	case *pb.Content_Sticker:
		out.Sticker = &Sticker{
			FileInfo: document.FileInfo,
			Type:     "regular",
			Width:    stickerSide,
			Height:   stickerSide,
			Emoji:    t.Sticker.Emoji,
			SetName:  t.Sticker.Pack,
		}
	}
	if out.Animation != nil { // Telegram sets both fields.
		out.Document = &document
	}
}

// photoSizes returns an image's thumbnails and the image itself, smallest first.
func (r *request) photoSizes(place fileID, image *pb.Image) (sizes []PhotoSize) {
	id := place.with(image.Media)
	longest := max(image.Width, image.Height)
	addThumbnail := func(size files.Size, side uint32) {
		id.size = size
		if longest > side {
			scale := func(n uint32) uint32 { return max(1, (n*side+longest/2)/longest) }
			sizes = append(sizes, PhotoSize{r.fileInfo(id, 0), scale(image.Width), scale(image.Height)})
		}
	}
	addThumbnail(files.Small, media.SmallSide)
	addThumbnail(files.Medium, media.MediumSide)
	id.size = files.Original
	return append(sizes, PhotoSize{r.fileInfo(id, image.Media.Bytes), image.Width, image.Height})
}

// documentType returns a file's media type. The server detects only images, audio and video, so the type of any
// other file comes from its name.
func documentType(file *pb.File) string {
	if file.Media.Mime != "application/octet-stream" {
		return file.Media.Mime
	}
	byName, _, _ := strings.Cut(mime.TypeByExtension(path.Ext(file.Name)), ";")
	return cmp.Or(byName, file.Media.Mime)
}

func wholeSeconds(ms uint32) int64 { return (int64(ms) + 999) / 1000 }

// splitAlbum returns the items of an album, or else c itself.
func splitAlbum(c *pb.Content) (items []*pb.Content) {
	if c.GetAlbum() == nil {
		return []*pb.Content{c}
	}
	for _, item := range c.GetAlbum().Items {
		items = append(items, conversation.ContentOf(item))
	}
	return items
}

// mediaOf returns the main file of c, or nil.
func mediaOf(c *pb.Content) *pb.Media {
	return cmp.Or(c.GetImage().GetMedia(), c.GetVideo().GetMedia(), c.GetVoice().GetMedia(), c.GetFile().GetMedia(), c.GetSticker().GetMedia())
}

// globalID identifies a poll or album across chats. Like Telegram's, it fits a signed 64-bit integer.
func (r *request) globalID(conversationID, seq uint64) string {
	sum := r.Registry.KeyedHash(r.bot.caller.Tenant, "bot message ids", fmt.Sprint(conversationID, seq))
	return strconv.FormatUint(binary.BigEndian.Uint64(sum)>>1, 10)
}

// renderContact sets user_id only if the number is verified, because bots sign users in by comparing it with the
// sender's ID.
func renderContact(m *pb.BotMessage) *Contact {
	card := m.Sent.Content.GetContact()
	out := &Contact{PhoneNumber: card.GetPhone(), FirstName: card.GetName()}
	if m.OwnContact {
		out.UserID = int64(m.Author)
	}
	return out
}
