package device

import (
	"cmp"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/json/jsontext"
	"slices"
	"strings"
	"unicode"

	"google.golang.org/protobuf/proto"

	"kith.example/sdk/go/api"
)

const (
	maxPayloadBytes = 20 << 10
	maxIDBytes      = 64
	maxReactions    = 20
	maxEmojiUnits   = 32
	maxPassBytes    = 64
	maxTimerSeconds = 366 * 86_400
	// maxTargets limits the messages in one `delete` payload or repair request.
	maxTargets = 100
)

var errPayloadTooLarge = newError("too_large", "payload_too_large", "an encrypted message is limited to 20 KiB")

// A payload has the fields of all payload types. See docs/encryption-protocol.md.
type payload struct {
	Type       string             `json:"type"`
	ID         string             `json:"id"`
	Content    jsontext.Value     `json:"content,omitzero"`
	ReplyTo    string             `json:"reply_to,omitzero"`
	Forwarded  bool               `json:"forwarded,omitzero"`
	Files      map[string]FileKey `json:"files,omitempty"`
	Target     string             `json:"target,omitzero"`
	Emojis     []string           `json:"emojis,omitzero"`
	At         int64              `json:"at,omitzero"`
	TTLSeconds uint32             `json:"ttl_seconds,omitzero"`
	Pass       []byte             `json:"pass,omitzero"`
	Through    uint64             `json:"through,omitzero"`
	Seconds    uint32             `json:"seconds,omitzero"`
	Targets    []string           `json:"targets,omitzero"`

	content *api.Content // the decoded Content
}

func (p *payload) hasContent() bool { return p.Type == "message" || p.Type == "edit" }

// isChange reports whether a payload changes an earlier message.
func (p *payload) isChange() bool { return p.Type == "edit" || p.Type == "reaction" }

// parsePayload returns nil if a payload is invalid.
func parsePayload(data []byte) *payload {
	p := &payload{}
	if len(data) > maxPayloadBytes || !parseJSON(data, p) || !p.hasValidFields() {
		return nil
	}
	if !p.hasContent() {
		return p
	}
	p.content = &api.Content{}
	if p.Content.Kind() != '{' || unmarshalAPI(p.Content, p.content) != nil || !cleanContent(p.content) {
		return nil
	}
	lacksKey := func(ref string) bool { return !p.Files[ref].isValid() }
	if p.Type == "message" && slices.ContainsFunc(refsOf(p.content), lacksKey) {
		return nil
	}
	return p
}

func (p *payload) hasValidFields() bool {
	return p.ID != "" && max(len(p.ID), len(p.Target), len(p.ReplyTo)) <= maxIDBytes &&
		(p.Target != "" || !p.isChange()) &&
		len(p.Emojis) <= maxReactions && !slices.ContainsFunc(p.Emojis, isNotEmoji) &&
		max(p.TTLSeconds, p.Seconds) <= maxTimerSeconds &&
		len(p.Pass) <= maxPassBytes && p.At >= 0
}

// emojiRunes covers Unicode's properties Emoji, Emoji_Component and Extended_Pictographic, and a few symbols beside them.
var emojiRunes = &unicode.RangeTable{
	R16: []unicode.Range16{
		{Lo: 0xa9, Hi: 0xae, Stride: 5},
		{Lo: 0x200d, Hi: 0x200d, Stride: 1},
		{Lo: 0x203c, Hi: 0x2049, Stride: 13},
		{Lo: 0x20e3, Hi: 0x20e3, Stride: 1},
		{Lo: 0x2122, Hi: 0x2139, Stride: 23},
		{Lo: 0x2194, Hi: 0x21aa, Stride: 1},
		{Lo: 0x231a, Hi: 0x23fa, Stride: 1},
		{Lo: 0x24c2, Hi: 0x24c2, Stride: 1},
		{Lo: 0x25aa, Hi: 0x27bf, Stride: 1},
		{Lo: 0x2934, Hi: 0x2935, Stride: 1},
		{Lo: 0x2b05, Hi: 0x2b55, Stride: 1},
		{Lo: 0x3030, Hi: 0x303d, Stride: 13},
		{Lo: 0x3297, Hi: 0x3299, Stride: 2},
		{Lo: 0xfe0f, Hi: 0xfe0f, Stride: 1},
	},
	R32: []unicode.Range32{
		{Lo: 0x1f000, Hi: 0x1fffd, Stride: 1},
		{Lo: 0xe0020, Hi: 0xe007f, Stride: 1},
	},
}

func isNotEmoji(text string) bool {
	symbols := strings.Trim(text, "0123456789#*") // These start a keycap.
	return symbols == "" || utf16Len(text) > maxEmojiUnits || strings.ContainsFunc(symbols, func(r rune) bool { return !unicode.Is(emojiRunes, r) })
}

// encode returns a new payload as JSON. It fails if recipients would reject the payload, or could not show it.
func (p *payload) encode() (data []byte, err error) {
	p.ID = cmp.Or(p.ID, rand.Text())
	if p.hasContent() {
		p.content = proto.CloneOf(p.content)
		if err := checkOwnContent(p.content); err != nil {
			return nil, err
		}
		if p.Content, err = marshalAPI(p.content); err != nil {
			return nil, ErrUnsupported
		}
	}
	data = encodeJSON(p)
	if len(data) > maxPayloadBytes {
		return nil, errPayloadTooLarge
	}
	if parsePayload(data) == nil {
		return nil, ErrUnsupported
	}
	return data, nil
}

// An opening is a payload together with the key of its commitment.
type opening struct {
	Payload string `json:"payload"`
	Key     []byte `json:"key"`
}

func (o opening) commitment() []byte {
	mac := hmac.New(sha256.New, o.Key)
	mac.Write([]byte(o.Payload))
	return mac.Sum(nil)
}

func (o opening) matches(commitment []byte) bool {
	return len(o.Key) == sha256.Size && hmac.Equal(o.commitment(), commitment)
}
