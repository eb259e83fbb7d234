package payload

import (
	"cmp"
	"encoding/json"
	"maps"
	"path"
	"slices"
	"strings"

	"kith.example/actors/conversation"
	"kith.example/actors/pb"
)

// A Payload is a message as callbacks and history files contain it.
type Payload struct {
	Bodies []Body          `json:"bodies"`
	Ext    json.RawMessage `json:"ext"`
	From   string          `json:"from,omitempty"`
	To     string          `json:"to,omitempty"`
}

// Of converts native content. filesURL is the prefix of file URLs, and ends with "/chatfiles/". There is one
// body, except for an album, which has one per item. A caption becomes the first body's "msg".
func Of(c *pb.Content, filesURL string) Payload {
	p := Payload{Ext: json.RawMessage(cmp.Or(c.GetExt(), "{}"))}
	r := renderer{filesURL}
	for _, item := range c.GetAlbum().GetItems() {
		if image := item.GetImage(); image != nil {
			p.Bodies = append(p.Bodies, r.image(image))
		} else {
			p.Bodies = append(p.Bodies, r.video(item.GetVideo()))
		}
	}
	if len(p.Bodies) == 0 {
		p.Bodies = []Body{r.body(c)}
	}
	if text := conversation.PlainText(c); text != "" {
		p.Bodies[0]["msg"] = text
	}
	return p
}

type renderer struct{ filesURL string }

func (r renderer) body(c *pb.Content) Body {
	switch t := c.GetType().(type) {
	case *pb.Content_Text, *pb.Content_Post:
		return Body{"type": "txt", "msg": ""}
	case *pb.Content_Link:
		return Body{"type": "txt", "msg": t.Link.GetUrl()}
	case *pb.Content_Image:
		return r.image(t.Image)
	case *pb.Content_Sticker:
		return r.file("img", t.Sticker.GetMedia(), "")
	case *pb.Content_Video:
		return r.video(t.Video)
	case *pb.Content_Voice:
		b := r.file("audio", t.Voice.GetMedia(), "")
		b["length"] = seconds(t.Voice.GetDurationMs())
		return b
	case *pb.Content_File:
		return r.file("file", t.File.GetMedia(), t.File.GetName())
	case *pb.Content_Location:
		return Body{"type": "loc", "lat": t.Location.GetLatitude(), "lng": t.Location.GetLongitude(), "addr": t.Location.GetName()}
	case *pb.Content_Contact:
		return customBody("kith/contact", Body{"name": t.Contact.GetName(), "phone": t.Contact.GetPhone(), "user_id": t.Contact.GetUserId()})
	case *pb.Content_Custom:
		return renderCustom(t.Custom)
	case nil:
		return customBody("kith/unknown", Body{})
	}
	m := c.ProtoReflect()
	return customBody("kith/"+string(m.WhichOneof(m.Descriptor().Oneofs().ByName("type")).Name()), Body{})
}

func renderCustom(c *pb.Custom) Body {
	var fields Body
	if json.Unmarshal([]byte(c.GetData()), &fields) != nil || fields == nil {
		fields = Body{"data": c.GetData()}
	}
	switch kind, wrapped := strings.CutPrefix(c.GetType(), wrappedPrefix); {
	case wrapped && slices.Contains([]string{"cmd", "img", "audio", "video", "file", "loc"}, kind):
		fields["type"] = kind
		return fields
	case c.GetQuiet():
		return Body{"type": "cmd", "action": c.GetType(), "param": fields}
	}
	return customBody(c.GetType(), fields)
}

func customBody(event string, fields Body) Body {
	list := []Body{}
	for _, key := range slices.Sorted(maps.Keys(fields)) {
		list = append(list, Body{key: fields[key]})
	}
	return Body{"type": "custom", "customEvent": event, "customExts": list, "v2:customExts": fields}
}

func (r renderer) image(image *pb.Image) Body {
	b := r.file("img", image.GetMedia(), "")
	b["size"] = Body{"width": image.GetWidth(), "height": image.GetHeight()}
	return b
}

func (r renderer) video(video *pb.Video) Body {
	b := r.file("video", video.GetMedia(), "")
	b["size"] = Body{"width": video.GetWidth(), "height": video.GetHeight()}
	b["length"] = seconds(video.GetDurationMs())
	if poster := video.GetPoster(); poster != nil {
		b["thumb"] = r.url(poster.Media)
	}
	return b
}

// file derives a missing name from the media type, because only documents store their names.
func (r renderer) file(kind string, media *pb.Media, name string) Body {
	if _, subtype := path.Split(media.GetMime()); name == "" {
		name = strings.TrimSuffix(kind+"."+subtype, ".")
	}
	return Body{"type": kind, "url": r.url(media), "filename": name, "file_length": media.GetBytes()}
}

func (r renderer) url(media *pb.Media) string {
	if conversation.IsFile(media.GetRef()) {
		return r.filesURL + media.Ref
	}
	return media.GetRef()
}

// seconds rounds up, so that a short recording does not appear empty.
func seconds(ms uint32) uint64 { return (uint64(ms) + 999) / 1000 }
