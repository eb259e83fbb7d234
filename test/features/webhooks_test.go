package features_test

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/feature"
	"kith.example/actors/pb"
)

func TestWebhooks_GuideListsAllEvents(t *testing.T) {
	t.Parallel()
	reg, err := entity.New(feature.All...)
	if err != nil {
		t.Fatal(err)
	}
	var sent []string
	for _, e := range reg.Consumer("webhooks").Events {
		words := regexp.MustCompile("([a-z])([A-Z])").ReplaceAllString(string(e.ProtoReflect().Descriptor().Name()), "$1.$2")
		sent = append(sent, strings.ToLower(words))
	}
	guide, err := os.ReadFile("../../docs/backend.md")
	if err != nil {
		t.Fatal(err)
	}
	var listed []string
	for _, row := range regexp.MustCompile(`(?m)^\|[^|]*`).FindAllString(string(guide), -1) {
		listed = append(listed, regexp.MustCompile(`[a-z]+(\.[a-z]+)+`).FindAllString(row, -1)...)
	}
	slices.Sort(sent)
	slices.Sort(listed)
	if !slices.Equal(sent, listed) {
		t.Errorf("webhooks send %q, and the guide says %q", sent, listed)
	}
}

// Webhooks notify the backend when an account is idle and when it is erased. Without a webhook, the erased user's ID is
// not kept.
func TestWebhooks_ReportIdleAccounts(t *testing.T) {
	t.Parallel()
	const month = 30 * 24 * time.Hour
	for _, followed := range []bool{true, false} {
		s := newServer(t)
		ann := caller(1, "annabel")
		s.SetExternalReply("Accounts.RecordErasure", &pb.RecordErasureResponse{Followed: followed})
		s.SetLimit("idle_account_ttl", month)
		s.CallInternal(ann, "Devices.Connect", &pb.ConnectDeviceRequest{})
		for _, want := range []string{"account.idle annabel", "account.erased annabel"} {
			if err := s.RunUntil(s.Now().Add(month * 6 / 10)); err != nil {
				t.Fatal(err)
			}
			var shown []string
			for seq := range uint64(10) {
				if got := s.CallInternal(ann, "Webhooks.ShowAccount",
					&pb.ShowAccountWebhookRequest{Seq: seq}).Reply.(*pb.ShowWebhookResponse); got.Event != nil {
					shown = append(shown, got.Type+" "+got.UserId)
				}
			}
			if got := strings.Join(shown, ", "); followed && got != want {
				t.Errorf("the webhook gets %q, want %q", got, want)
			}
		}
		const joinAndLeave = 2 // Events of the service chat that delivered the warnings. They expire later.
		if rows := s.CountRowsWith("annabel"); (rows > joinAndLeave) != followed {
			t.Errorf("with a webhook: %v; %d rows have the id", followed, rows)
		}
	}
}

func TestWebhooks_PostHasLocationAndAudience(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	tribe := p.createJoinedTribe()
	want := func(when string, in, seq uint64, setting string) {
		t.Helper()
		got := p.webhookPayload(in, seq).GetSetting()
		if said := fmt.Sprint(got.GetType(), got.GetParentId() == tribe, got.GetPost(), got.GetReaders()); said != setting {
			t.Errorf("%s: the webhook learns %s, want %s", when, said, setting)
		}
	}
	post := func(readers string) uint64 {
		return p.run("ann", "Messages.Send", `conversation_id: %d content {text {text: "hi"}} readers {kind: %s}`, tribe, readers).(*pb.SendResponse).Seq
	}
	public, private := post("PUBLIC"), post("ONLY_ME")
	want("a public post", tribe, public, "TRIBE false 0 PUBLIC")
	want("a private one", tribe, private, "TRIBE false 0 ONLY_ME")
	thread := p.run("bob", "Comments.Open", "conversation_id: %d seq: %d", tribe, public).(*pb.OpenThreadResponse).ConversationId
	comment := p.say("bob", thread, "nice")
	want("a comment", thread, comment, fmt.Sprint("THREAD true ", public, " PUBLIC"))
	p.run("ann", "Tribes.Change", "conversation_id: %d visibility: HIDDEN", tribe)
	want("in a tribe that is hidden now", tribe, public, "TRIBE false 0 MEMBERS")
	want("its comment", thread, comment, fmt.Sprint("THREAD true ", public, " MEMBERS"))
}

func (p *pushFixture) webhookPayload(in, seq uint64) *pb.ShowWebhookResponse {
	return doAsServer[*pb.ShowWebhookResponse](p.server, entity.Caller{Tenant: 1}, &pb.ShowWebhookRequest{ConversationId: in, Seq: seq})
}

func TestWebhooks_OmitQuoteWithNarrowerAudience(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	tribe := p.createJoinedTribe()
	group := p.group
	for in, readers := range map[uint64]string{tribe: "readers {kind: PUBLIC}", group: ""} {
		reply := p.run("ann", "Messages.Send", `conversation_id: %d content {text {text: "yes"}} reply {seq: %d} %s`, in,
			p.say("ann", in, "tulips"), readers).(*pb.SendResponse).Seq
		if body := string(p.webhookPayload(in, reply).Event.Body); strings.Contains(body, "tulips") != (in == group) || !strings.Contains(body, "yes") {
			t.Errorf("a reply with %q is delivered as %q", readers, body)
		}
	}
}

func TestWebhooks_EditListsExcludedUsers(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	chat := p.OpenDirect(caller(1, "ann"), caller(1, "bob"))
	p.run("bob", "Privacy.Block", `user_id: "ann"`)
	unheard := p.say("ann", chat, "one")
	p.run("bob", "Privacy.Unblock", `user_id: "ann"`)
	edit := p.say("ann", chat, "two") + 1
	p.run("ann", "Messages.Edit", `conversation_id: %d seq: %d content {text {text: "three"}}`, chat, unheard)
	if got := p.webhookPayload(chat, edit); got.Type != "message.edited" || !slices.Equal(got.HiddenFrom, []string{"bob"}) {
		t.Errorf("%s is hidden from %q, want from bob", got.Type, got.HiddenFrom)
	}
}
