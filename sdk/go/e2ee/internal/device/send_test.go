package device

import (
	"strings"
	"testing"

	"kith.example/sdk/go/api"
)

func TestSend_LeavesRequestUnchanged(t *testing.T) {
	d, err := Open(storeWith(t, 0, 0))
	if err != nil {
		t.Fatal(err)
	}
	d.state.Status = Ready
	chat := d.addLocalChat(&Chat{Peer: "bob", Secret: &secretState{Started: true}})
	ref := refPrefix + strings.Repeat("a", 32)
	key := FileKey{Key: "AGE-SECRET-KEY-1" + strings.Repeat("A", 58), SHA256: make([]byte, 32)}
	d.putFile(&storedFile{Ref: ref, Key: key, IsKept: true, Properties: Properties{Width: 30, Height: 60}})

	image := &api.Image{Media: &api.Media{Ref: ref}}
	resp, err := d.Send(&api.SendRequest{ConversationId: chat.ID, RequestId: "id", Content: &api.Content{Type: &api.Content_Image{Image: image}}})
	if err != nil {
		t.Fatal(err)
	}
	if sent := chat.row(resp.Seq).content().GetImage(); sent.GetWidth() != 30 || image.Width != 0 {
		t.Errorf("the message has the width %d and the request %d, want 30 and 0", sent.GetWidth(), image.Width)
	}
}
