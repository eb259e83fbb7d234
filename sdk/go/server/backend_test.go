package server

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http/httptest"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	kith "kith.example/sdk/go"
	"kith.example/sdk/go/api"
)

const (
	tokenSecret   = "0123456789abcdef0123456789abcdef\n"
	webhookSecret = "whsec_bmV3IG5ldyBuZXcgbmV3IG5ldyBuZXcgbmV3IQ=="
)

func TestClient_RunsChatInsideAProduct(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	unread := make(chan *Webhook, 1)
	backend := startServer(t, WebhookHandlers{
		OnCheck: func(_ context.Context, check *api.MessageCheckData) (*api.MessageCheckResult, error) {
			if check.ServerKey {
				return nil, nil
			}
			for _, text := range check.Texts {
				text.Text = strings.ReplaceAll(text.Text, "555-0100", "[hidden]")
			}
			return &api.MessageCheckResult{Texts: check.Texts}, nil
		},
		OnEvent: func(_ context.Context, hook *Webhook) error {
			if hook.Type == "messages.unread" && len(unread) == 0 {
				unread <- hook
			}
			return nil
		},
	})

	_, err := backend.UpsertUsers(ctx, &api.CreateUserRequest{UserId: "mia"}, &api.CreateUserRequest{UserId: "léo"})
	must(t, err)
	if _, err := backend.UpsertUsers(ctx, &api.CreateUserRequest{UserId: "sam", LastName: new("Only")}); codeOf(err) != kith.CodeInvalid {
		t.Errorf("a user without a first name: %v, want invalid", err)
	}
	details := &api.ChatDetails{ExternalId: new("booking:1"), CustomType: new("booking")}
	group, err := Call(ctx, backend, api.GroupsCreate, &api.CreateGroupRequest{Name: "Piano", UserIds: []string{"mia", "léo"}, Details: details})
	must(t, err)
	id := group.ConversationId
	var members []string
	for page, err := range Pages(ctx, backend.AsUser("léo"), api.GroupsMembers, &api.GroupMembersRequest{ConversationId: id, Limit: 1}) {
		must(t, err)
		for _, member := range page.Members {
			members = append(members, member.UserId)
		}
	}
	if len(members) != 2 || members[0] == members[1] {
		t.Errorf("members = %q, want mia and léo", members)
	}

	mia := open(ctx, t, backend, "mia")
	_, err = kith.Call(ctx, mia, api.MessagesSend, &api.SendRequest{ConversationId: id, Content: kith.Text("Call 555-0100")})
	must(t, err)
	select {
	case hook := <-unread:
		last := EventBody(hook.Body.(*api.MessagesUnread).Last).(*api.MessageSent)
		got := fmt.Sprint(hook.Event.UserId, " ", hook.Event.In.ExternalId, " ", last.Content.GetText().GetText())
		if want := "léo booking:1 Call [hidden]"; got != want {
			t.Errorf("unread = %q, want %q", got, want)
		}
	case <-ctx.Done():
		t.Fatal("messages.unread did not arrive")
	}

	leo := open(ctx, t, backend, "léo")
	await(ctx, t, leo.UnreadCountByType(), func(counts map[string]int) bool { return counts["booking"] == 1 })
	change := &api.ChatDetails{CustomType: new("support"), Metadata: new("refund")}
	_, err = Call(ctx, backend, api.GroupsChange, &api.ChangeGroupRequest{ConversationId: id, Details: change})
	must(t, err)
	await(ctx, t, leo.ChatsOfType("support"), func(chats []kith.Chat) bool {
		return len(chats) == 1 && chats[0].ExternalID == "booking:1" && chats[0].Metadata == "refund"
	})
	if chats, counts := leo.ChatsOfType("booking").Get(), leo.UnreadCountByType().Get(); len(chats) != 0 || len(counts) != 1 || counts["support"] != 1 {
		t.Errorf("bookings = %v and unread = %v, want none, and 1 for support", chats, counts)
	}
}

// startServer starts the binary in TEST_KITH_BIN with a webhook, and returns a client with a server key.
func startServer(t *testing.T, handlers WebhookHandlers) *Client {
	binary := os.Getenv("TEST_KITH_BIN")
	if binary == "" {
		t.Skip("TEST_KITH_BIN is not set; run make test")
	}
	receiver := httptest.NewServer((&Client{WebhookSecret: webhookSecret}).WebhookHandler(handlers))
	t.Cleanup(receiver.Close)
	dir := t.TempDir()
	must(t, os.WriteFile(filepath.Join(dir, "token.secret"), []byte(tokenSecret), 0o600))
	must(t, os.WriteFile(filepath.Join(dir, "kith.toml"), fmt.Appendf(nil, `
		log.level = "error"
		listen = { ws = "127.0.0.1:0", internal = "127.0.0.1:0" }
		storage.min_free_bytes = 0
		[tenants.main]
		profile = "embedded"
		keys.hs256 = "token.secret"
		policy.unread_webhook_delay = "1s"
		webhook = { url = %q, secret = %q, check = "refuse", insecure_http = true, insecure_private_addresses = true }`,
		receiver.URL, webhookSecret), 0o600))
	command := func(args ...string) *exec.Cmd {
		cmd := exec.CommandContext(t.Context(), binary, args...)
		cmd.Dir = dir
		cmd.Stderr = t.Output()
		return cmd
	}
	serve := command("serve", "-c", "kith.toml", "--json")
	stdout, err := serve.StdoutPipe()
	must(t, err)
	must(t, serve.Start())
	t.Cleanup(func() { _ = serve.Wait() }) // The process is killed when the test ends.
	var urls struct{ HTTP, Internal string }
	must(t, json.NewDecoder(stdout).Decode(&urls))
	internal, err := url.Parse(urls.Internal)
	must(t, err)
	key, err := command("key", "create", "test", "--scope=users,read,moderate", "--addr="+internal.Host).Output()
	must(t, err)
	return &Client{URL: urls.HTTP, Key: string(key), SigningKey: tokenSecret}
}

func open(ctx context.Context, t *testing.T, backend *Client, user string) *kith.Client {
	token, err := backend.CreateToken(user, "phone", TokenOptions{})
	must(t, err)
	c, err := kith.Open(ctx, kith.Options{URL: backend.URL, Token: token})
	must(t, err)
	t.Cleanup(func() { must(t, c.Close()) })
	await(ctx, t, c.Status(), func(s kith.Status) bool { return s == kith.Online })
	return c
}

func await[T any](ctx context.Context, t *testing.T, o kith.Observable[T], ready func(T) bool) {
	t.Helper()
	for value := range o.Watch(ctx) {
		if ready(value) {
			return
		}
	}
	t.Fatalf("the value stayed %v", o.Get())
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
