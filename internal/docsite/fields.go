package docsite

import (
	"cmp"
	"fmt"
	"strings"

	"google.golang.org/protobuf/reflect/protoreflect"
)

// conventionalFields describes fields that have no comment in their .proto file, by name and type. Each description
// must be true for every such field, so names with several meanings, such as `name` and `id`, are absent.
var conventionalFields = map[string]string{
	"request_id string": "An idempotency key of up to 64 bytes. Use a new value for each command, and reuse it for retries. " +
		"Over HTTP, you can send the Idempotency-Key header instead.",
	"cursor string": "An opaque position in the list. Omit it to get the first page, and pass a response's cursor to get the next page.",
	"limit integer": "The maximum number of items in a page. The server may return fewer.",

	"conversation_id integer":  "The ID of the conversation.",
	"conversation_ids integer": "The IDs of the conversations.",
	"tribe_id integer":         "The conversation ID of the tribe.",
	"user_id string":           "The ID of the user, which is the `sub` claim of their tokens.",
	"user_ids string":          "The IDs of the users. A user's ID is the `sub` claim of their tokens.",
	"bot_id string":            "The user ID of the bot, which starts with `bot~`.",
	"device_id string":         "The ID of the device, which is the `device` claim of its tokens.",
	"seq integer":              "The sequence number of the message or event in its log.",
	"seqs integer":             "The sequence numbers of the messages in their conversation.",
	"call_id integer":          "The ID of the voice or video call.",
	"campaign_id integer":      "The ID of the ad campaign.",
	"case_id integer":          "The ID of the case. See the Cases service.",
	"folder_id integer":        "The ID of the chat folder.",
	"link_id integer":          "The ID of the invite link.",
	"order_id string":          "The ID of the order, which is one attempt to pay an invoice.",
	"role_id integer":          "The ID of the custom role.",
	"sanction_id integer":      "The ID of the sanction.",

	"access_token string": "The user's token, for the Authorization header and for WebSocket connections.",
	"bytes integer":       "The size in bytes.",
	"duration_ms integer": "The duration in milliseconds.",
	"height integer":      "The height in pixels.",
	"width integer":       "The width in pixels.",
	"latitude number":     "The latitude in degrees, from -90 to 90.",
	"longitude number":    "The longitude in degrees, from -180 to 180.",
	"mime string":         "The media type, such as `image/jpeg`.",
	"os string":           "The device's operating system.",
	"ref string":          "The reference that identifies an uploaded file.",
}

// fieldComment describes a field by its own comment, or else by convention, or else by its type.
func (s *site) fieldComment(f protoreflect.FieldDescriptor) string {
	comment := cmp.Or(s.comment(f), conventionalFields[string(f.Name())+" "+elementType(f)], s.typeSummary(f))
	one := f.ContainingOneof()
	if one == nil || one.IsSynthetic() {
		return comment
	}
	return strings.TrimSpace(fmt.Sprintf("Part of the oneof *%s*: at most one of its fields can be set. %s", one.Name(), comment))
}

// typeSummary returns the first sentence about a field's message or enum type, or "".
func (s *site) typeSummary(f protoreflect.FieldDescriptor) string {
	d := fieldTypeDescriptor(f)
	switch {
	case d == nil:
		return ""
	case f.IsList():
		return firstSentence(s.comments[d.FullName()]) // Keep the subject, because the sentence describes one item.
	}
	return firstSentence(s.comment(d))
}

// elementType returns the name of a field's type, or of its items' type for a list, such as "integer" or "Content".
func elementType(f protoreflect.FieldDescriptor) string {
	d := fieldTypeDescriptor(f)
	if d != nil {
		return typeName(d)
	}
	name, _ := scalar(f.Kind())
	return name
}
