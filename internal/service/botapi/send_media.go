package botapi

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"kith.example/actors/pb"
	"kith.example/internal/media"
)

const (
	// maxMediaGroup limits the items of sendMediaGroup, as in Telegram.
	maxMediaGroup = 10
	// maxAccuracyMeters limits horizontal_accuracy, as in Telegram.
	maxAccuracyMeters = 1500
)

// captionParams are the parameters that set a caption.
type captionParams struct {
	Caption         *string         `json:"caption"`
	ParseMode       string          `json:"parse_mode"`
	CaptionEntities []MessageEntity `json:"caption_entities"`
}

// caption returns the formatted caption, or nil if there is none.
func (r *request) caption(p *captionParams) (*pb.Text, error) {
	if p.Caption == nil || strings.TrimSpace(*p.Caption) == "" {
		return nil, nil
	}
	return r.formatText(*p.Caption, p.ParseMode, p.CaptionEntities)
}

// mediaParams describe a file. Each kind of file uses only some of them.
type mediaParams struct {
	captionParams
	Width     int32     `json:"width"`
	Height    int32     `json:"height"`
	Duration  int32     `json:"duration"` // in seconds
	Title     string    `json:"title"`
	Performer string    `json:"performer"`
	Emoji     string    `json:"emoji"`
	Thumbnail inputFile `json:"thumbnail"`
	Thumb     inputFile `json:"thumb"` // the predecessor of Thumbnail
}

type sendFileParams struct {
	sendParams
	mediaParams
	Photo     inputFile `json:"photo"`
	Video     inputFile `json:"video"`
	Animation inputFile `json:"animation"`
	Audio     inputFile `json:"audio"`
	Voice     inputFile `json:"voice"`
	Document  inputFile `json:"document"`
	Sticker   inputFile `json:"sticker"`
}

// sendFile returns the handler of sendPhoto, sendVideo and so on.
func sendFile(kind mediaKind) func(*request, *sendFileParams) (*Message, error) {
	return func(r *request, p *sendFileParams) (*Message, error) {
		o, err := r.prepareSend(&p.sendParams)
		if err != nil {
			return nil, err
		}
		file := map[mediaKind]inputFile{
			kindPhoto: p.Photo, kindVideo: p.Video, kindAnimation: p.Animation, kindAudio: p.Audio,
			kindVoice: p.Voice, kindDocument: p.Document, kindSticker: p.Sticker,
		}[kind]
		a, err := r.prepareAttachment(kind, file, &p.mediaParams)
		if err != nil {
			return nil, err
		}
		return o.sendAttachment(a)
	}
}

// prepareAttachment imports a file, and adds its caption and the other parameters.
func (r *request) prepareAttachment(kind mediaKind, file inputFile, p *mediaParams) (attachment, error) {
	caption, err := r.caption(&p.captionParams)
	if err != nil {
		return attachment{}, err
	}
	a, err := r.importFile(r.bot.caller, kind, file)
	if err != nil {
		return attachment{}, err
	}
	a.content.SetCaption(caption)
	setProperties(a.content, media.Properties{
		Width: uint32(max(0, p.Width)), Height: uint32(max(0, p.Height)), Duration: time.Duration(p.Duration) * time.Second,
	})
	if tags := a.content.GetFile().GetAudio(); tags != nil {
		tags.Title = cmp.Or(p.Title, tags.Title)
		tags.Performer = cmp.Or(p.Performer, tags.Performer)
	}
	if sticker := a.content.GetSticker(); sticker != nil {
		sticker.Emoji = cmp.Or(sticker.Emoji, p.Emoji)
	}
	if video, thumbnail := a.content.GetVideo(), cmp.Or(p.Thumbnail.upload, p.Thumb.upload); video != nil && thumbnail != nil {
		poster, err := r.storeFile(r.bot.caller, kindPhoto, thumbnail)
		if err != nil {
			return attachment{}, err
		}
		video.Poster = poster.GetImage()
	}
	return a, nil
}

type sendMediaGroupParams struct {
	sendParams
	Media []struct {
		mediaParams
		Type  mediaKind `json:"type"`
		Media inputFile `json:"media"`
	} `json:"media"`
}

// sendMediaGroup sends one message per item, because bots expect each to have its own ID and caption. It stores
// all files first, so that a bad file sends nothing.
func sendMediaGroup(r *request, p *sendMediaGroupParams) ([]*Message, error) {
	switch {
	case len(p.Media) == 0:
		return nil, badRequest("there are no messages to send")
	case len(p.Media) > maxMediaGroup:
		return nil, badRequest("too many messages to send as an album")
	}
	p.ReplyMarkup = nil
	o, err := r.prepareSend(&p.sendParams)
	if err != nil {
		return nil, err
	}
	r.chargeMessages(o.chat, len(p.Media)-1)
	items := make([]attachment, len(p.Media))
	for i, item := range p.Media {
		if !slices.Contains([]mediaKind{kindPhoto, kindVideo, kindAudio, kindDocument}, item.Type) {
			return nil, badRequest("can't parse InputMedia: type %q can't be used in sendMediaGroup", item.Type)
		}
		if items[i], err = r.prepareAttachment(item.Type, item.Media, &item.mediaParams); err != nil {
			return nil, err
		}
	}
	return o.sendGroup(items)
}

func (o *outgoing) sendGroup(items []attachment) (sent []*Message, err error) {
	for i, item := range items {
		m, err := o.sendAttachment(item)
		switch {
		case err != nil && i == 0:
			return nil, err
		case err != nil: // Never 429, because a retry would repeat the earlier items.
			return nil, badRequest("failed to send message #%d with the error message %q", i+1, translateError(err).description)
		}
		sent = append(sent, m)
		m.MediaGroupID = o.r.globalID(o.chat.conversation, uint64(sent[0].MessageID))
		// The group quotes a message and plays a sound only once.
		o.reply = nil
		o.silent = true
	}
	return sent, nil
}

type editMessageCaptionParams struct {
	editParams
	captionParams
}

func editMessageCaption(r *request, p *editMessageCaptionParams) (any, error) {
	return r.edit(&p.editParams, func(old *pb.Content) (*pb.Content, error) {
		if old.Caption() == nil {
			return nil, badRequest("there is no caption in the message to edit")
		}
		caption, err := r.caption(&p.captionParams)
		content := old.CloneVT()
		content.SetCaption(caption)
		return content, err
	})
}

type sendLocationParams struct {
	sendParams
	Latitude           *float64 `json:"latitude"`
	Longitude          *float64 `json:"longitude"`
	HorizontalAccuracy float64  `json:"horizontal_accuracy"`
	LivePeriod         int64    `json:"live_period"`
}

func sendLocation(r *request, p *sendLocationParams) (*Message, error) {
	switch {
	case p.Latitude == nil:
		return nil, badRequest("latitude is empty")
	case p.Longitude == nil:
		return nil, badRequest("longitude is empty")
	case p.LivePeriod != 0:
		return nil, unsupported("live_period")
	}
	o, err := r.prepareSend(&p.sendParams)
	if err != nil {
		return nil, err
	}
	point := &pb.Location{Latitude: *p.Latitude, Longitude: *p.Longitude, AccuracyM: uint32(min(max(0, p.HorizontalAccuracy), maxAccuracyMeters))}
	return o.send(&pb.Content{Type: &pb.Content_Location{Location: point}})
}
