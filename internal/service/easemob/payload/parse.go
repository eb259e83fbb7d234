// Package payload converts between native message content and Easemob's message bodies and IDs. See the pages
// message_single and message_historical of Easemob's server documentation.
package payload

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"path"
	"strconv"
	"strings"

	"kith.example/actors/conversation"
	"kith.example/actors/pb"
)

// wrappedPrefix starts the type of Custom content whose data is a whole Easemob body. A customEvent cannot
// contain a colon.
const wrappedPrefix = "easemob:"

// A Body is the JSON object of one message, such as {"type": "txt", "msg": "Hello"}.
type Body map[string]any

// UnmarshalJSON implements json.Unmarshaler. It preserves the digits of large numbers.
func (b *Body) UnmarshalJSON(data []byte) error {
	d := json.NewDecoder(bytes.NewReader(data))
	d.UseNumber()
	return d.Decode((*map[string]any)(b))
}

// String returns a string or number field as text, or "" for any other value.
func (b Body) String(key string) string {
	switch v := b[key].(type) {
	case string:
		return v
	case json.Number:
		return v.String()
	}
	return ""
}

// scaled returns a numeric field multiplied by factor, or 0 if it is missing or out of range.
func (b Body) scaled(key string, factor float64) uint32 {
	if n, err := strconv.ParseFloat(b.String(key), 64); err == nil && n > 0 && n*factor <= math.MaxUint32 {
		return uint32(n * factor)
	}
	return 0
}

// Content converts a body of the given type, such as "txt". Its errors are meant for the API's caller.
func (b Body) Content(kind string) (*pb.Content, error) {
	switch kind {
	case "txt":
		if b.String("msg") == "" {
			return nil, errors.New("param msg can't be empty")
		}
		return pb.TextContent(b.String("msg")), nil
	case "img", "audio", "video", "file":
		return b.attachment(kind)
	case "loc":
		lat, latErr := strconv.ParseFloat(b.String("lat"), 64)
		lng, lngErr := strconv.ParseFloat(b.String("lng"), 64)
		if latErr != nil || lngErr != nil {
			return nil, errors.New("params lat and lng must be numbers")
		}
		return &pb.Content{Type: &pb.Content_Location{Location: &pb.Location{Latitude: lat, Longitude: lng, Name: b.String("addr")}}}, nil
	case "cmd":
		return b.Wrap(kind), nil
	case "custom":
		custom := &pb.Custom{Type: cmp.Or(b.String("customEvent"), kind), Data: encode(b.customExts())}
		return &pb.Content{Type: &pb.Content_Custom{Custom: custom}}, nil
	}
	return nil, fmt.Errorf("message type %.32q is not supported", kind)
}

// Wrap returns Custom content that contains the whole body, for a type with no native form.
func (b Body) Wrap(kind string) *pb.Content {
	fields := Body{}
	for key, value := range b {
		if key != "type" && value != nil { // The Java SDK sends the fields of every type.
			fields[key] = value
		}
	}
	return &pb.Content{Type: &pb.Content_Custom{Custom: &pb.Custom{Type: wrappedPrefix + kind, Data: encode(fields), Quiet: kind == "cmd"}}}
}

// customExts accepts an object, or the older form: an array of objects.
func (b Body) customExts() Body {
	parts, _ := b["customExts"].([]any)
	all := Body{}
	for _, part := range append([]any{b["customExts"], b["v2:customExts"]}, parts...) {
		fields, _ := part.(map[string]any)
		for key, value := range fields {
			all[key] = value
		}
	}
	return all
}

func (b Body) attachment(kind string) (*pb.Content, error) {
	media := &pb.Media{Ref: refOf(cmp.Or(b.String("url"), b.String("uuid"))), Bytes: uint64(b.scaled("file_length", 1))}
	if media.Ref == "" {
		return nil, errors.New("param url can't be empty")
	}
	size, _ := b["size"].(map[string]any)
	width, height := Body(size).scaled("width", 1), Body(size).scaled("height", 1)
	duration := cmp.Or(b.scaled("length", 1000), b.scaled("Length", 1000)) // The documentation has both.
	switch kind {
	case "img":
		return &pb.Content{Type: &pb.Content_Image{Image: &pb.Image{Media: media, Width: width, Height: height}}}, nil
	case "audio":
		return &pb.Content{Type: &pb.Content_Voice{Voice: &pb.Voice{Media: media, DurationMs: duration}}}, nil
	case "video":
		video := &pb.Video{Media: media, Width: width, Height: height, DurationMs: duration}
		if thumb := refOf(cmp.Or(b.String("thumb"), b.String("thumb_uuid"))); thumb != "" {
			video.Poster = &pb.Image{Media: &pb.Media{Ref: thumb}}
		}
		return &pb.Content{Type: &pb.Content_Video{Video: video}}, nil
	}
	return &pb.Content{Type: &pb.Content_File{File: &pb.File{Media: media, Name: b.String("filename")}}}, nil
}

// refOf returns the ref in a chatfiles URL. It returns a uuid or another server's URL unchanged.
func refOf(address string) string {
	location, _, _ := strings.Cut(address, "?")
	if dir, ref := path.Split(location); strings.HasSuffix(dir, "/chatfiles/") && conversation.IsFile(ref) {
		return ref
	}
	return address
}

func encode(b Body) string {
	var text strings.Builder
	e := json.NewEncoder(&text)
	e.SetEscapeHTML(false)
	_ = e.Encode(b) // The values were decoded from JSON.
	return strings.TrimSpace(text.String())
}
