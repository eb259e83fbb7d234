package webhooks

import (
	"encoding/json"
	"testing"

	"google.golang.org/protobuf/encoding/prototext"
	"google.golang.org/protobuf/proto"

	"kith.example/actors/pb"
	"kith.example/internal/service/easemob/payload"
)

func TestRewrite_AppliesOrRefusesEveryChange(t *testing.T) {
	const (
		photo    = `image{media{ref:"a"} width:2 caption:"call 0123" caption_entities{type:"bold" length:4}}`
		album    = `album{items{image{media{ref:"a"}}} items{image{media{ref:"b"}}} caption:"call 0123"}`
		file     = `file{media{ref:"a"} name:"0123.pdf" caption:"call 0123"}`
		location = `location{latitude:1.5 name:"call 0123"}`
		refused  = ""
	)
	parse := func(text string) *pb.Content {
		c := &pb.Content{}
		if err := prototext.Unmarshal([]byte(text), c); err != nil {
			t.Fatal(err)
		}
		return c
	}
	for _, c := range []struct{ original, returned, want string }{
		{photo, `{"bodies":[{"type":"img","msg":"call *"}]}`, `image{media{ref:"a"} width:2 caption:"call *"}`},
		{photo, `{"bodies":[{"type":"txt","msg":"call *"}]}`, `image{media{ref:"a"} width:2 caption:"call *"}`},
		{photo, `{"bodies":[{"msg":""}]}`, `image{media{ref:"a"} width:2}`},
		{photo, `{"ext":{"a":1}}`, photo + ` ext:'{"a":1}'`},
		{photo, `{"bodies":[{"url":"blurred"}]}`, refused},
		{photo, `{"bodies":[{"msg":1}]}`, refused},
		{album, `{"bodies":[{"type":"txt","msg":"*"}]}`, `album{items{image{media{ref:"a"}}} items{image{media{ref:"b"}}} caption:"*"}`},
		{album, `{"bodies":[{"type":"img"}]}`, refused},
		{file, `{"bodies":[{"msg":"*"}]}`, `file{media{ref:"a"} name:"0123.pdf" caption:"*"}`},
		{file, `{"bodies":[{"msg":"*","filename":"*.pdf"}]}`, refused},
		{location, `{"bodies":[{"type":"txt","msg":"*"}]}`, refused},
		{location, `{"bodies":[{"addr":"*"}]}`, refused},
		{`text{text:"q" entities{type:"poll" length:1}}`, `{"bodies":[{"msg":"*"}]}`, refused},
		{`contact{name:"Ann" phone:"0123"}`, `{"bodies":[{"v2:customExts":{"name":"Ann"}}]}`, refused},
	} {
		original := parse(c.original)
		sent := payload.Of(original, "")
		texts, err := rewrite(original, sent, []byte(c.returned))
		got := withReplacements(original, "", texts)
		if (err != nil) != (c.want == refused) || err == nil && !proto.Equal(got, parse(c.want)) {
			t.Errorf("rewrite(%s, %s) = %v, %v, want %q", c.original, c.returned, got, err, c.want)
		}
		echo, _ := json.Marshal(sent) // A Payload always encodes.
		if got, err := rewrite(original, sent, echo); got != nil || err != nil {
			t.Errorf("an echo of %s = %v, %v, want no change", c.original, got, err)
		}
	}
}
