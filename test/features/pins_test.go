package features_test

import (
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/pb"
)

func TestPins_LargestMessagesCanBeListed(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	team, who := s.createGroupOfSize(1)
	for range 20 {
		content := &pb.Content{Type: &pb.Content_Custom{Custom: &pb.Custom{Type: "x", Data: strings.Repeat("x", 20<<10)}}}
		seq := do[*pb.SendResponse](s, who[0], "Messages.Send", &pb.SendRequest{ConversationId: team, Content: content}).Seq
		do[*pb.PinResponse](s, who[0], "Pins.Pin", &pb.PinRequest{ConversationId: team, Seq: seq})
	}
	pins := 0
	for before, more := uint64(0), true; more; {
		page := do[*pb.ListPinsResponse](s, who[0], "Pins.List", &pb.ListPinsRequest{ConversationId: team, Before: before})
		if proto.Size(page) > 128<<10 {
			t.Fatalf("a page has %d bytes", proto.Size(page))
		}
		pins = pins + len(page.Pins)
		more = page.More
		before = page.Pins[len(page.Pins)-1].Message.Seq
	}
	if pins != 20 {
		t.Errorf("the pages have %d pins, want 20", pins)
	}
}
