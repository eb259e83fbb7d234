package conversation

import (
	"testing"

	"google.golang.org/protobuf/encoding/prototext"
	"google.golang.org/protobuf/proto"

	"kith.example/actors/pb"
)

func TestRewriteText_MovesOrRemovesEntities(t *testing.T) {
	parse := func(text string) *pb.Text {
		parsed := &pb.Text{}
		if err := prototext.Unmarshal([]byte(text), parsed); err != nil {
			t.Fatal(err)
		}
		return parsed
	}
	for name, c := range map[string]struct{ before, want string }{
		"before and after": {
			`text:"hi 12345 @bo" entities{type:"bold" length:2} entities{type:"mention" offset:9 length:3 value:"bo"}`,
			`text:"hi * @bo" entities{type:"bold" length:2} entities{type:"mention" offset:5 length:3 value:"bo"}`,
		},
		"between two changes": {
			`text:"12345 @bo 😀 @bo 67890" entities{type:"mention" offset:13 length:3 value:"bo"}`,
			`text:"🙈 @bo 😀 @bo 🙈" entities{type:"mention" offset:10 length:3 value:"bo"}`,
		},
		"around":            {`text:"a 12345 b" entities{type:"spoiler" offset:2 length:7}`, `text:"a * b" entities{type:"spoiler" offset:2 length:3}`},
		"partly changed":    {`text:"a 12345 b" entities{type:"bold" length:4}`, `text:"a * b"`},
		"removed":           {`text:"a 12345 b" entities{type:"bold" offset:2 length:5}`, `text:"a  b"`},
		"same first byte":   {`text:"я ж" entities{type:"bold" length:1}`, `text:"ю ж" entities{type:"bold" length:1}`},
		"half a character":  {`text:"😀 123" entities{type:"bold" offset:1 length:1}`, `text:"😀 *"`},
		"label of a link":   {`text:"a 123" entities{type:"link" offset:2 length:3 value:"tel:0"}`, `text:"a *"`},
		"label of a user":   {`text:"@bo123" entities{type:"mention" length:6 value:"bo"}`, `text:"@bo*"`},
		"target":            {`text:"go 电话7700 900" entities{type:"link" length:2 value:"https://wa.example/44-77-00"}`, `text:"go 电话*"`},
		"preview's URL":     {`text:"a.example/12" preview{url:"https://a.example/12"}`, `text:"a.example/*"`},
		"preview's title":   {`text:"a.example 12345" preview{url:"https://a.example" title:"1 2345"}`, `text:"a.example *"`},
		"unrelated preview": {`text:"a.example 12345" preview{url:"https://a.example"}`, `text:"a.example *" preview{url:"https://a.example"}`},
		"unrelated link": {
			`text:"go 12345" entities{type:"link" length:2 value:"https://a.example"}`,
			`text:"go *" entities{type:"link" length:2 value:"https://a.example"}`,
		},
	} {
		got, want := parse(c.before), parse(c.want)
		RewriteText(got, want.Text)
		if !proto.Equal(got, want) {
			t.Errorf("%s: got %v, want %v", name, got, want)
		}
	}
}
