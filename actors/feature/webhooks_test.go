package feature_test

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"kith/actors/entity"
	"kith/actors/feature"
	"kith/actors/pb"
)

// The README lists the types of events that webhooks send.
func TestTheREADMEListsWhatWebhooksSend(t *testing.T) {
	reg, err := entity.New(feature.All...)
	if err != nil {
		t.Fatal(err)
	}
	var sent []string
	for _, e := range reg.Follower("webhooks").Events {
		words := regexp.MustCompile("([a-z])([A-Z])").ReplaceAllString(string(e.ProtoReflect().Descriptor().Name()), "$1.$2")
		sent = append(sent, strings.ToLower(words))
	}
	readme, err := os.ReadFile("../../README.md")
	if err != nil {
		t.Fatal(err)
	}
	_, list, _ := strings.Cut(string(readme), "with the event as clients receive it. The types are")
	list, _, _ = strings.Cut(list, "To receive them")
	var listed []string
	for _, name := range regexp.MustCompile("`([a-z.]+)`").FindAllStringSubmatch(list, -1) {
		listed = append(listed, name[1])
	}
	if !slices.Equal(sent, listed) {
		t.Errorf("webhooks send %q, and the README says %q", sent, listed)
	}
	guide, err := os.ReadFile("../../docs/webhooks.md")
	for _, name := range sent {
		if !strings.Contains(string(guide), "`"+name+"`") {
			t.Errorf("the guide does not have %s (%v)", name, err)
		}
	}
}

// The back end can warn whoever stays away, and learns when they are gone. Without a webhook the id is not kept.
func TestAWebhookHearsOfIdleAccounts(t *testing.T) {
	const month = 30 * 24 * time.Hour
	for _, followed := range []bool{true, false} {
		s, ann := newServer(t), caller(1, "annabel")
		s.Outside("Accounts.Record", &pb.RecordErasureResponse{Followed: followed})
		s.limit("account_idle_kept", month)
		s.callInside(ann, "Devices.Connect", &pb.ConnectDeviceRequest{})
		for _, want := range []string{"account.idle annabel", "account.erased annabel"} {
			s.moveTime(month * 6 / 10)
			var shown []string
			for seq := range uint64(10) {
				if got := s.callInside(ann, "Webhooks.ShowAccount", &pb.ShowAccountWebhookRequest{Seq: seq}).Reply.(*pb.ShowWebhookResponse); got.Event != nil {
					shown = append(shown, got.Type+" "+got.UserId)
				}
			}
			if got := strings.Join(shown, ", "); followed && got != want {
				t.Errorf("the webhook gets %q, want %q", got, want)
			}
		}
		if rows := s.rowsWith("annabel"); (rows > 0) != followed {
			t.Errorf("with a webhook: %v; %d rows have the id", followed, rows)
		}
	}
}
