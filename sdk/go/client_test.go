package kith

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"testing"

	"kith.example/sdk/go/api"
)

func TestReconnect_ResumesTLSSession(t *testing.T) {
	ctx := testContext(t)
	resumed := make(chan bool)
	server := httptest.NewTLSServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		select {
		case resumed <- r.TLS.DidResume:
		case <-r.Context().Done():
		}
	}))
	defer server.Close()
	const token = "e30.eyJzdWIiOiJhbm4ifQ.unsigned" // {"sub":"ann"}
	c, err := Open(ctx, Options{URL: server.URL, Token: token, TLS: server.Client().Transport.(*http.Transport).TLSClientConfig})
	must(t, err)
	<-resumed // The server refuses the upgrade, so the client connects again.
	if !<-resumed {
		t.Error("the second connection made a full handshake")
	}
	must(t, c.Close())
}

func TestEvents_ReplaysMissedEventsOnce(t *testing.T) {
	t.Run("from a sync", func(t *testing.T) { testMissedEvents(t, false, 1) })
	t.Run("with RecoverEvents", func(t *testing.T) { testMissedEvents(t, true, syncEvents+1) })
}

func testMissedEvents(t *testing.T, recoverEvents bool, missed int) {
	url, token := startServer(t)
	ctx := testContext(t)
	bob := openOnline(t, url, token("bob"))
	ann, err := Open(ctx, Options{URL: url, Token: token("ann"), RecoverEvents: recoverEvents})
	must(t, err)
	t.Cleanup(func() { must(t, ann.Close()) })
	await(t, ann.Status(), func(s Status) bool { return s == Online })
	_, err = ann.OpenDirect(ctx, "bob")
	must(t, err)
	chat, err := bob.OpenDirect(ctx, "ann")
	must(t, err)
	await(t, ann.Chats(), func(chats []Chat) bool { return len(chats) == 1 })
	events := ann.Events(ctx)
	var want []string
	send := func(text string) {
		want = append(want, text)
		_, err := Call(ctx, bob, api.MessagesSend, &api.SendRequest{ConversationId: chat, Content: Text(text)})
		must(t, err)
	}

	send("before")
	ann.SetForeground(false)
	await(t, ann.Status(), func(s Status) bool { return s == Connecting })
	for i := range missed {
		send(fmt.Sprint("missed ", i))
	}
	ann.SetForeground(true)
	await(t, ann.Status(), func(s Status) bool { return s == Online })
	send("after")

	var got []string
	for e, err := range events {
		must(t, err)
		if m := messageOf(e); m != nil {
			got = append(got, m.Text)
		}
		if slices.Contains(got, "after") {
			break
		}
	}
	if !slices.Equal(got, want) {
		t.Errorf("messages = %q, want %q", got, want)
	}
}

func TestOpen_UserIDSeparatesOutboxesBeforeAnyToken(t *testing.T) {
	storage := &MemoryStorage{}
	for _, step := range []struct {
		user   string
		queued int
	}{{"ann", 0}, {"bob", 0}, {"ann", 1}} {
		c, err := Open(t.Context(), Options{URL: "http://127.0.0.1:1", Storage: storage, UserID: step.user, GetToken: hangingToken})
		must(t, err)
		if n := len(c.Outbox().Items().Get()); n != step.queued || c.UserID() != step.user {
			t.Errorf("opened as %q with %d items, want %+v", c.UserID(), n, step)
		}
		_, err = c.Send(1, "Hello")
		must(t, err)
		must(t, c.Close())
	}
}

func hangingToken(ctx context.Context) (string, error) {
	<-ctx.Done()
	return "", ctx.Err()
}

func await[T any](t *testing.T, o Observable[T], ready func(T) bool) {
	t.Helper()
	for value := range o.Watch(testContext(t)) {
		if ready(value) {
			return
		}
	}
	t.Fatalf("the value stayed %v; connection error: %v", o.Get(), o.client.ConnectionError())
}
