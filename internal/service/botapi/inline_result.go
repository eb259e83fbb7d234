package botapi

import (
	"cmp"
	"net/url"
	"slices"
	"strings"

	"kith.example/actors/pb"
)

// An inlineResult has the fields of all supported types of InlineQueryResult. The type "photo" stands for both
// InlineQueryResultPhoto and InlineQueryResultCachedPhoto, and so on.
type inlineResult struct {
	placeOrContact
	captionParams
	Type         string               `json:"type"`
	ID           string               `json:"id"`
	Description  string               `json:"description"`
	URL          string               `json:"url"`
	Performer    string               `json:"performer"`
	MimeType     string               `json:"mime_type"`
	ThumbnailURL string               `json:"thumbnail_url"`
	ThumbURL     string               `json:"thumb_url"` // the predecessor of ThumbnailURL
	ReplyMarkup  *replyMarkup         `json:"reply_markup"`
	Content      *inputMessageContent `json:"input_message_content"`

	PhotoURL       string `json:"photo_url"`
	PhotoFileID    string `json:"photo_file_id"`
	GIFURL         string `json:"gif_url"`
	GIFFileID      string `json:"gif_file_id"`
	MPEG4URL       string `json:"mpeg4_url"`
	MPEG4FileID    string `json:"mpeg4_file_id"`
	VideoURL       string `json:"video_url"`
	VideoFileID    string `json:"video_file_id"`
	AudioURL       string `json:"audio_url"`
	AudioFileID    string `json:"audio_file_id"`
	VoiceURL       string `json:"voice_url"`
	VoiceFileID    string `json:"voice_file_id"`
	DocumentURL    string `json:"document_url"`
	DocumentFileID string `json:"document_file_id"`
	StickerFileID  string `json:"sticker_file_id"`
}

// An inputMessageContent is sent in place of a result's own content.
type inputMessageContent struct {
	placeOrContact
	MessageText *string         `json:"message_text"`
	ParseMode   string          `json:"parse_mode"`
	Entities    []MessageEntity `json:"entities"`
}

// placeOrContact has the fields of a location, venue or contact.
type placeOrContact struct {
	Title       string   `json:"title"`
	Address     string   `json:"address"`
	Latitude    *float64 `json:"latitude"`
	Longitude   *float64 `json:"longitude"`
	LivePeriod  int64    `json:"live_period"`
	PhoneNumber string   `json:"phone_number"`
	FirstName   string   `json:"first_name"`
	LastName    string   `json:"last_name"`
}

// resultToken returns the message of a result. It fetches no file, because the user sends at most one result.
func (r *request) resultToken(p *inlineResult) (*pb.InlineToken, error) {
	markup, err := p.ReplyMarkup.nativeInline()
	if err != nil {
		return nil, err
	}
	m := &pb.InlineMessage{Via: &pb.ViaBot{BotId: r.bot.caller.User, Markup: markup}}
	token := &pb.InlineToken{Message: m}
	switch kind, file := p.file(); {
	case kind == "" && !slices.Contains([]string{"article", "location", "venue", "contact"}, p.Type):
		err = unsupported("the inline result type \"" + p.Type + "\"")
	case p.Content != nil && p.Content.MessageText != nil:
		m.Content, err = r.textContent(&textParams{Text: *p.Content.MessageText, ParseMode: p.Content.ParseMode, Entities: p.Content.Entities})
	case p.Content != nil:
		m.Content, err = p.Content.content()
	case p.Type == "article", p.MimeType == "text/html":
		err = badRequest("can't parse inline query result: input_message_content is required")
	case kind == "":
		m.Content, err = p.content()
	default:
		token.Kind = string(kind)
		token.File = file
		m.Content, err = r.filePlaceholder(p, file)
	}
	return token, err
}

// file returns the URL or file_id of a result. kind is empty for a type without a file.
func (p *inlineResult) file() (kind mediaKind, file string) {
	switch p.Type {
	case "photo":
		return kindPhoto, cmp.Or(p.PhotoURL, p.PhotoFileID)
	case "gif":
		return kindAnimation, cmp.Or(p.GIFURL, p.GIFFileID)
	case "mpeg4_gif":
		return kindAnimation, cmp.Or(p.MPEG4URL, p.MPEG4FileID)
	case "video":
		return kindVideo, cmp.Or(p.VideoURL, p.VideoFileID)
	case "audio":
		return kindAudio, cmp.Or(p.AudioURL, p.AudioFileID)
	case "voice":
		return kindVoice, cmp.Or(p.VoiceURL, p.VoiceFileID)
	case "document":
		return kindDocument, cmp.Or(p.DocumentURL, p.DocumentFileID)
	case "sticker":
		return kindSticker, p.StickerFileID
	}
	return "", ""
}

// filePlaceholder checks a URL or file_id, and returns content that holds the result's caption and audio tags.
func (r *request) filePlaceholder(p *inlineResult, file string) (*pb.Content, error) {
	if isFileURL(file) {
		if u, err := url.Parse(file); err != nil || !r.mayFetch(u) {
			return nil, errInsecureURL
		}
	} else if _, err := r.parseFileID(file); err != nil {
		return nil, errWrongFile
	}
	content := newFileContent(kindDocument, "placeholder", pb.FileMetadata_DOCUMENT)
	if p.Type == "audio" {
		content.GetFile().Audio = &pb.AudioTags{Title: p.Title, Performer: p.Performer}
	}
	caption, err := r.caption(&p.captionParams)
	content.SetCaption(caption)
	return content, err
}

func (p *placeOrContact) content() (*pb.Content, error) {
	switch {
	case p.LivePeriod != 0:
		return nil, unsupported("live_period")
	case p.Latitude != nil && p.Longitude != nil:
		point := &pb.Location{Latitude: *p.Latitude, Longitude: *p.Longitude, Name: strings.Trim(p.Title+", "+p.Address, ", ")}
		return &pb.Content{Type: &pb.Content_Location{Location: point}}, nil
	case p.PhoneNumber != "":
		return &pb.Content{Type: &pb.Content_Contact{Contact: &pb.Contact{Name: p.contactName(), Phone: p.PhoneNumber}}}, nil
	}
	return nil, unsupported("inline content other than a text, file, location, venue or contact")
}

func (p *placeOrContact) contactName() string {
	return strings.TrimSpace(p.FirstName + " " + p.LastName)
}
