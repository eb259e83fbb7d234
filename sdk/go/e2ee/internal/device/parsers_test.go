package device

import (
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"
)

const (
	testRef = `kith-encrypted-0123456789abcdef0123456789abcdef`
	testKey = `{"key":"AGE-SECRET-KEY-1` + "QQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQ" + `","sha256":"AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA=","bytes":1}`
)

func messageWith(content string) string {
	return `{"type":"message","id":"a","files":{"` + testRef + `":` + testKey + `},"content":` + content + `}`
}

func linkTo(url string) string {
	return messageWith(`{"text":{"text":"link","entities":[{"type":"link","length":4,"value":"` + url + `"}]}}`)
}

var payloads = map[string]bool{
	messageWith(`{"text":{"text":"hello"}}`):                                        true,
	messageWith(`{"text":{"text":"half \ud83d"}}`):                                  true,
	messageWith(`{"hologram":{}}`):                                                  true,
	messageWith(`{"image":{"media":{"ref":"` + testRef + `","mime":"image/png"}}}`): true,
	linkTo("https://example.com/100%"):                                              true,
	linkTo("mailto:ann@example.com"):                                                true,
	`{"type":"reaction","id":"a","target":"b","emojis":["👍🏽","1️⃣","❤️","👨‍👩‍👧"]}`: true,

	linkTo("javascript:alert(1)"):       false,
	linkTo("https:///path"):             false,
	messageWith(`{"text":{"text":""}}`): false,
	messageWith(`{"text":{"text":"` + strings.Repeat("😀", maxText/2+1) + `"}}`):                                          false,
	messageWith(`{"text":{"text":"ab","entities":[{"type":"bold","offset":1,"length":4294967295}]}}`):                    false,
	messageWith(`{"text":{"text":"abc","entities":[{"type":"bold","length":2},{"type":"code","offset":1,"length":2}]}}`): false,
	messageWith(`{"text":{"text":"a"},"location":{}}`):                                                                   false,
	messageWith(`{"image":{"media":{"ref":"` + testRef + `","mime":"image/svg+xml"}}}`):                                  false,
	messageWith(`{"image":{"media":{"ref":"a-file-on-the-server"}}}`):                                                    false,
	messageWith(`{"location":{"latitude":91}}`):                                                                          false,
	`{"type":"message","id":"a","content":{"file":{"media":{"ref":"` + testRef + `"}}}}`:                                 false,
	`{"type":"message","id":"a","content":{"text":{"text":"shown"}},"content":{"text":{"text":"reported"}}}`:             false,
	`{"type":"message","content":{"text":{"text":"no ID"}}}`:                                                             false,
	`{"type":"reaction","id":"a","target":"b","emojis":["text"]}`:                                                        false,
	`{"type":"timer","id":"a","seconds":4000000000}`:                                                                     false,
}

func TestParsePayload_AppliesContentRules(t *testing.T) {
	for payload, want := range payloads {
		if got := parsePayload([]byte(payload)) != nil; got != want {
			t.Errorf("%.200s: valid = %v, want %v", payload, got, want)
		}
	}
}

func TestApply_AcceptsOnlyTheAuthorsLatestEdit(t *testing.T) {
	editTo := func(content string) *payload {
		return parsePayload([]byte(`{"type":"edit","id":"e","target":"a","content":` + content + `}`))
	}
	message := &row{Seq: 1, By: "ann", Payload: "{}"}
	for _, c := range []struct {
		change *row
		edit   *payload
		want   bool
	}{
		{&row{Seq: 5, By: "bob"}, editTo(`{"text":{"text":"forged"}}`), false},
		{&row{Seq: 5, By: "ann"}, editTo(`{"file":{"media":{"ref":"` + testRef + `"}}}`), false},
		{&row{Seq: 4, By: "ann"}, editTo(`{"text":{"text":"latest"}}`), true},
		{&row{Seq: 3, By: "ann"}, editTo(`{"text":{"text":"earlier"}}`), false},
	} {
		if got := message.apply(c.change, c.edit); got != c.want {
			t.Errorf("applying %s by %s = %v, want %v", c.edit.Content, c.change.By, got, c.want)
		}
	}
}

// A payload that is accepted can be stored, and is accepted again in its cleaned form.
func FuzzParsePayload(f *testing.F) {
	for payload := range payloads {
		f.Add([]byte(payload))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		p := parsePayload(data)
		if p == nil || !p.hasContent() {
			return
		}
		again := proto.CloneOf(p.content)
		encodeProto(p.content)
		if !cleanContent(again) || !proto.Equal(again, p.content) {
			t.Errorf("%v became %v", p.content, again)
		}
	})
}

func FuzzParsePart(f *testing.F) {
	f.Add([]byte(`{"format":"kith-files-1","items":[{"chat":1,"id":"a","bytes":2,"piece":{"ref":"r","total":2}}]}` + "\nab"))
	f.Add([]byte(`{"format":"kith-history-1","chats":[{"id":1,"rows":[null,{"seq":1.5,"payload":` + string(encodeJSON(messageWith("{}"))) + `}]}]}`))
	f.Fuzz(func(t *testing.T, data []byte) {
		p, err := parsePart(data)
		if err != nil {
			return
		}
		for _, e := range p.entries {
			if e.row == nil && len(e.data) != e.Bytes {
				t.Errorf("a piece has %d of %d bytes", len(e.data), e.Bytes)
			}
		}
	})
}

// Nobody can sign for an identity that the fuzzer does not hold.
func FuzzVerifyDevice(f *testing.F) {
	f.Add([]byte(`{"user_id":"` + matrixUser("ann") + `","device_id":"a","keys":{"ed25519:a":"AA"},"signatures":{"` + matrixUser("ann") + `":{"ed25519:a":"AA"}}}`))
	owner, _ := parseSigningKey(strings.Repeat("B", 42) + "A")
	f.Fuzz(func(t *testing.T, object []byte) {
		_, isDevice := verifyDevice("ann", identity{owner.public(), owner.public()}, object)
		if _, isIdentity := verifyIdentity("ann", string(object), string(object)); isDevice || isIdentity {
			t.Errorf("%s is accepted", object)
		}
	})
}
