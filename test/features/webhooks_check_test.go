package features_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/encoding/prototext"
	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// maskWith makes the tenant's backend replace the number 900123 in every text.
func (p *pushFixture) maskWith(mask string) {
	p.SetExternalHandler("Webhooks.Check", func(req proto.Message) proto.Message {
		resp := &pb.CheckMessageResponse{}
		for _, t := range req.(*pb.CheckMessageRequest).Texts {
			resp.Texts = append(resp.Texts, &pb.CheckedText{Field: t.Field, Text: strings.ReplaceAll(t.Text, "900123", mask)})
		}
		return resp
	})
}

// try makes a call whose request is in the text format.
func (p *pushFixture) try(c entity.Caller, method, request string, args ...any) (proto.Message, *entity.Error) {
	p.T.Helper()
	req := p.Registry.ByName(method).New()
	if err := prototext.Unmarshal(fmt.Appendf(nil, request, args...), req); err != nil {
		p.T.Fatal(err)
	}
	if c.Key() == "" {
		c.Device = "tablet" // Try would reuse the request IDs of the fixture's phones.
	}
	return p.Try(c, method, req)
}

func (p *pushFixture) lastSent(chat uint64) *pb.MessageSent {
	p.T.Helper()
	events := p.run("bob", "Messages.History", "conversation_id: %d", chat).(*pb.HistoryResponse).Events
	sent := &pb.MessageSent{}
	if err := sent.UnmarshalVT(events[len(events)-1].Body); err != nil {
		p.T.Fatal(err)
	}
	return sent
}

func TestWebhooks_RewriteReachesEveryKindOfText(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t, "checked", true)
	tribe := p.createJoinedTribe()
	photo := p.uploadImage(caller(1, "ann")).GetImage().Media.Ref
	edited := p.say("ann", p.group, "see a.example")
	album := p.run("ann", "Albums.Create", `conversation_id: %d title: "Trip"`, tribe).(*pb.CreateAlbumResponse).Seq
	soon := p.Now().Add(time.Hour).UnixMilli()
	names := strings.NewReplacer("$group", fmt.Sprint("conversation_id: ", p.group), "$tribe", fmt.Sprint("conversation_id: ", tribe),
		"$photo", fmt.Sprintf("media {ref: %q}", photo), "$edited", fmt.Sprint(edited), "$album", fmt.Sprint(album), "$soon", fmt.Sprint(soon))
	for i, c := range []struct{ method, request string }{
		{"Messages.Send", `$group content {text {text: "call 900123"}}`},
		{"Messages.Send", `$group content {image {$photo caption: "call 900123" caption_entities {type: "bold" length: 4}}}`},
		{"Messages.Send", `$group content {file {$photo name: "900123.jpg"}}`},
		{"Messages.Send", `$group content {album {items {image {$photo}} items {image {$photo}} caption: "900123"}}`},
		{"Messages.Send", `$group content {location {name: "900123"}}`},
		{"Messages.Send", `$group content {contact {name: "Ann" phone: "900123"}}`},
		{"Messages.Send", `$group content {link {url: "https://a.example" title: "900123"}}`},
		{"Messages.Send", `$group content {custom {type: "card" data: "900123"} ext: '{"a":"900123"}'}`},
		{"Messages.Send", `$tribe content {post {text {text: "900123"}}}`},
		{"Previews.Set", `$group seq: $edited preview {url: "https://a.example" title: "900123"}`},
		{"Messages.Edit", `$group seq: $edited content {text {text: "900123"}}`},
		{"Timers.Schedule", `$group at: $soon content {text {text: "900123"}}`},
		{"Polls.Create", `$group question: "900123?" options: "a" options: "900123" quiz {option: 1 explanation: "900123"}`},
		{"Albums.Change", `$tribe seq: $album title: "900123"`},
		{"Albums.Add", `$tribe seq: $album items {image {$photo caption: "900123"}}`},
		{"Reactions.React", `$group seq: $edited emoji: "900123"`},
		{"Groups.Create", `name: "900123" details {description: "900123"}`},
		{"Tribes.Change", `$tribe description: "900123" tags {tags: "900123"}`},
		{"Profiles.Change", `last_name: "900123" bio: "900123"`},
	} {
		mask := fmt.Sprintf("masked%dx", i)
		p.maskWith(mask)
		if _, err := p.try(caller(1, "ann"), c.method, "%s", names.Replace(c.request)); err != nil {
			t.Errorf("%s %s: %v", c.method, c.request, err)
		} else if p.AnyRowHas([]byte("900123")) || !p.AnyRowHas([]byte(mask)) {
			t.Fatalf("%s %s has stored the original, or not the rewrite", c.method, c.request)
		}
	}
	p.verify("after the rewrites")
}

func TestWebhooks_RewriteAgreesEverywhere(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t, "checked", true)
	p.maskWith("*")
	p.run("ann", "Profiles.Change", `last_name: "900123"`)
	const request = `conversation_id: %d request_id: "once" content {text {text: "900123 @bob here 900123 a.example/900123"
		entities {type: "mention" offset: 7 length: 4 value: "bob"} entities {type: "link" offset: 12 length: 4 value: "https://wa.example/900123"}
		preview {url: "https://a.example/900123"}}}`
	first := p.run("ann", "Messages.Send", request, p.group).(*pb.SendResponse)
	want := pb.TextContent("* @bob here * a.example/*", &pb.TextEntity{Type: "mention", Offset: 2, Length: 4, Value: "bob"})
	if got := p.lastSent(p.group).Content; !first.Rewritten || !proto.Equal(got, want) {
		t.Errorf("rewritten = %t, content = %v, want %v", first.Rewritten, got, want)
	}
	p.want("after the rewrite", "Garden|Ann *: * @bob here * a.example/*")

	p.SetExternalReply("Webhooks.Check", &pb.CheckMessageResponse{Refused: true})
	if again := p.run("ann", "Messages.Send", request, p.group); !proto.Equal(again, first) || len(p.texts(caller(1, "bob"), p.group)) != 1 {
		t.Errorf("a retry returns %v, want %v and no second message", again, first)
	}

	p.maskWith("*")
	p.run("ann", "Messages.Send", `conversation_id: %d content {text {text: "a" entities {type: "link" length: 1 value: "tel:900123"}}}`, p.group)
	if got := p.lastSent(p.group).Content; !proto.Equal(got, pb.TextContent("a")) {
		t.Errorf("a link whose target was masked is %v, want only its label", got)
	}
	if p.run("ann", "Messages.Send", `conversation_id: %d content {text {text: "fine"}}`, p.group).(*pb.SendResponse).Rewritten {
		t.Error("an echo counts as a rewrite")
	}
}

// These texts are not in the request that publishes them.
func TestWebhooks_RewriteCoversStoredText(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t, "checked", true)
	old := p.say("ann", p.direct, "call 900123")
	p.run("ann", "Timers.Schedule", `conversation_id: %d at: %d content {text {text: "later 900123"}}`, p.group, p.Now().Add(time.Minute).UnixMilli())
	ref := p.run("ann", "Files.Begin", `request_id: "f" bytes: 9 name: "900123.txt"`).(*pb.BeginFileResponse).Ref
	facts := &pb.FileMetadata{Kind: pb.FileMetadata_DOCUMENT, Mime: "text/plain", Bytes: 9}
	p.CallInternal(caller(1, "ann"), "Files.Finish", &pb.FinishFileRequest{Ref: ref, Hash: []byte(ref), Metadata: facts})
	p.maskWith("x")
	p.run("ann", "Messages.Forward", "conversation_id: %d seqs: %d to_conversation_id: %d", p.direct, old, p.group)
	p.WaitAndSettle(time.Minute)
	if got := p.texts(caller(1, "bob"), p.group); !slices.Equal(got, []string{"call x", "later x"}) {
		t.Errorf("the group has %q", got)
	}
	p.run("ann", "Messages.Send", "conversation_id: %d content {file {media {ref: %q}}}", p.group, ref)
	if got := p.lastSent(p.group).Content.GetFile().GetName(); got != "x.txt" {
		t.Errorf("the name from the upload is %q, want x.txt", got)
	}
}

func TestWebhooks_UnfitRewriteFails(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t, "checked", true) // The check is not required.
	old := p.say("ann", p.direct, "old")
	send := fmt.Sprintf(`conversation_id: %d content {text {text: "900123"}}`, p.group)
	long := strings.Repeat("a", 5000)
	for _, c := range []struct{ method, request, field, text string }{
		{"Messages.Send", send, "content.text.text", long},
		{"Messages.Send", send, "content.text.text", ""},
		{"Messages.Send", send, "content.ext", "not JSON"},
		{"Messages.Send", send, "content.image.caption", "*"},
		{"Messages.Send", send, "request_id", "*"},
		{"Messages.Forward", fmt.Sprintf("conversation_id: %d seqs: %d to_conversation_id: %d", p.direct, old, p.group), "messages[0].text.text", long},
		{"Profiles.Change", `first_name: "900123"`, "first_name", long},
		{"Profiles.ClaimName", `username: "ann900123"`, "username", "someone_else"},
	} {
		p.SetExternalReply("Webhooks.Check", &pb.CheckMessageResponse{Texts: []*pb.CheckedText{{Field: c.field, Text: c.text}}})
		if _, err := p.try(caller(1, "ann"), c.method, "%s", c.request); err == nil || err.Reason != "message_rewrite_invalid" {
			t.Errorf("%s with a new %s: %v, want message_rewrite_invalid", c.method, c.field, err)
		}
	}
	if p.AnyRowHas([]byte("900123")) || len(p.texts(caller(1, "bob"), p.group)) > 0 {
		t.Error("a failed call has stored something")
	}
}

// A restore would otherwise publish the original.
func TestWebhooks_RestoreRepeatsTheRewrite(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t, "checked", true)
	tribe := p.createJoinedTribe()
	p.maskWith("*")
	call, refusal := p.Registry.NewInternalCall(caller(1, "ann"), &pb.ChangeTribeRequest{ConversationId: tribe, Description: new("900123")})
	if refusal != nil {
		t.Fatal(refusal)
	}
	out, err := p.Call(call)
	if err != nil || len(out.Revocations) != 1 || out.Revocations[0].Req.(*pb.ChangeTribeRequest).GetDescription() != "*" {
		t.Errorf("a restore would repeat %v (%v), want the rewritten request", out.Revocations, err)
	}
}

func TestWebhooks_CommandThatChangesNothingIsNotChecked(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t, "checked", true)
	id := p.book(booking("booking:1", "", "", "ann"))
	p.SetExternalReply("Webhooks.Check", &pb.CheckMessageResponse{Busy: true})
	if again := p.book(booking("booking:1", "", "", "ann")); again != id {
		t.Errorf("the second call returns %d, want %d", again, id)
	}
	if _, err := p.Try(backend, "Groups.Create", booking("booking:2", "", "", "ann")); err == nil {
		t.Error("a new group was not checked")
	}
}

// Callbacks do not see a scheduled message again when it is due.
func TestWebhooks_CallbacksSeeUploadNameOfScheduledFile(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t, "checked", true)
	ref := p.run("ann", "Files.Begin", `request_id: "f" bytes: 9 name: "900123.txt"`).(*pb.BeginFileResponse).Ref
	facts := &pb.FileMetadata{Kind: pb.FileMetadata_DOCUMENT, Mime: "text/plain", Bytes: 9}
	p.CallInternal(caller(1, "ann"), "Files.Finish", &pb.FinishFileRequest{Ref: ref, Hash: []byte(ref), Metadata: facts})
	p.SetExternalHandler("Webhooks.Check", func(req proto.Message) proto.Message {
		check := req.(*pb.CheckMessageRequest)
		return &pb.CheckMessageResponse{Refused: check.Callback != nil && check.Content.GetFile().GetName() == "900123.txt"}
	})
	_, err := p.try(caller(1, "ann"), "Timers.Schedule", "conversation_id: %d at: %d content {file {media {ref: %q}}}",
		p.group, p.Now().Add(time.Minute).UnixMilli(), ref)
	if err == nil || err.Reason != "message_rejected" {
		t.Errorf("Schedule = %v, want message_rejected", err)
	}
}
