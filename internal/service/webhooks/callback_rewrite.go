package webhooks

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"

	"kith.example/actors/conversation"
	"kith.example/actors/pb"
)

// A decodedPayload is a payload in the form that makes a request comparable with its response.
type decodedPayload struct {
	Bodies []map[string]any
	Ext    json.RawMessage
}

var errMalformedPayload = errors.New(`the response's "payload" does not have the format of the request's`)

// rewrite translates a returned payload into replacements for a message's text or caption, and for its ext. It returns
// none if nothing changes, because many endpoints echo the payload. It returns an error for any other change, because
// the original would have what the endpoint wanted to remove.
func rewrite(original *pb.Content, sent any, returned []byte) (texts []*pb.CheckedText, err error) {
	var before, after decodedPayload
	encoded, err := json.Marshal(sent)
	if cmp.Or(err, json.Unmarshal(encoded, &before), json.Unmarshal(returned, &after)) != nil {
		return nil, errMalformedPayload
	}
	switch text, err := changedText(before.Bodies, after.Bodies); {
	case err != nil:
		return nil, err
	case text != nil && (textPath(original) == "" || conversation.IsPoll(original)):
		return nil, errors.New("this type of message has no text or caption to rewrite")
	case text != nil:
		texts = append(texts, &pb.CheckedText{Field: textPath(original), Text: *text})
	}
	if bytes.HasPrefix(after.Ext, []byte("{")) && !reflect.DeepEqual(objectOf(after.Ext), objectOf([]byte(original.Ext))) {
		texts = append(texts, &pb.CheckedText{Field: "ext", Text: string(bytes.ToValidUTF8(after.Ext, nil))})
	}
	return texts, nil
}

// textPath returns the path of c's text or caption, or "" if it can have neither.
func textPath(c *pb.Content) string {
	switch m := c.ProtoReflect(); {
	case c.GetText() != nil:
		return "text.text"
	case c.Caption() != nil:
		return string(m.WhichOneof(m.Descriptor().Oneofs().ByName("type")).Name()) + ".caption"
	}
	return ""
}

// withReplacements returns c, whose paths start with prefix, with the current values of the fields that a callback can
// rewrite.
func withReplacements(c *pb.Content, prefix string, replaced []*pb.CheckedText) *pb.Content {
	c = c.CloneVT()
	for _, t := range replaced {
		switch {
		case t.Field == prefix+"ext":
			c.Ext = t.Text
		case t.Field != prefix+textPath(c):
		case c.GetText() != nil:
			c.GetText().Text = t.Text
		default:
			c.SetCaption(&pb.Text{Text: t.Text})
		}
	}
	return c
}

// changedText returns the new "msg" of the first body, or nil if it is unchanged. It returns an error if anything else
// differs. Omitted fields count as unchanged, and a single "txt" body stands for the text of any message.
func changedText(before, after []map[string]any) (*string, error) {
	if len(after) == 0 {
		return nil, nil
	}
	isOnlyText := len(after) == 1 && stringOf(after[0]["type"]) == "txt"
	if len(after) != len(before) && !isOnlyText {
		return nil, errors.New("a rewrite cannot add or remove bodies")
	}
	for i, body := range after {
		for _, name := range slices.Sorted(maps.Keys(body)) {
			old, wasSent := before[i][name]
			isRewritable := i == 0 && name == "msg" || isOnlyText && name == "type"
			if wasSent && !isRewritable && body[name] != nil && !reflect.DeepEqual(old, body[name]) {
				return nil, fmt.Errorf(`a rewrite can change only "msg" and "ext", not %q`, name)
			}
		}
	}
	switch text := after[0]["msg"].(type) {
	case nil:
		return nil, nil
	case string:
		if text == stringOf(before[0]["msg"]) {
			return nil, nil
		}
		return &text, nil
	}
	return nil, errMalformedPayload
}

// stringOf returns value if it is a string, and otherwise "".
func stringOf(value any) string {
	text, _ := value.(string)
	return text
}

func objectOf(text []byte) map[string]any {
	fields := map[string]any{}
	_ = json.Unmarshal(text, &fields) // Empty text is an empty object.
	return fields
}
