package kith

import (
	"bytes"
	"context"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"kith.example/sdk/go/api"
	"kith.example/sdk/go/e2ee/engine"
	"kith.example/sdk/go/e2ee/enginepb"
)

// The conformance suite tests encrypted chats. These tests cover what its driver protocol lacks.

// encryptionIn is like e2ee.Sealed, which imports this package.
func encryptionIn(directory string, keyByte byte) *EncryptionOptions {
	return &EncryptionOptions{
		Directory: directory,
		Key:       bytes.Repeat([]byte{keyByte}, storeKeyBytes),
		NewEngine: func() Engine { return engine.New() },
	}
}

func openReady(t *testing.T, opts Options) *Client {
	c, err := Open(t.Context(), opts)
	must(t, err)
	t.Cleanup(func() { must(t, c.Close()) })
	await(t, c.Encryption().Device(), func(d *enginepb.DeviceStatus) bool { return d.State == enginepb.DeviceStatus_READY })
	await(t, c.Status(), func(s Status) bool { return s == Online })
	return c
}

func TestOpen_RefusesEncryptionStoreInUse(t *testing.T) {
	url, token := startServer(t)
	opts := Options{URL: url, Token: token("ann"), Encryption: encryptionIn(t.TempDir(), 1)}
	openReady(t, opts)
	if _, err := Open(t.Context(), opts); !hasCode(err, CodeStorage) || !hasReason(err, reasonStoreInUse) {
		t.Errorf("the second Open = %v, want %s", err, reasonStoreInUse)
	}
}

func TestOpen_FailsClosedWithWrongStoreKey(t *testing.T) {
	url, token := startServer(t)
	ctx := testContext(t)
	directory := t.TempDir()
	opts := Options{URL: url, Token: token("ann"), Encryption: encryptionIn(directory, 1)}
	must(t, openReady(t, opts).Close())

	reported := make(chan *Error, 10)
	opts.Encryption = encryptionIn(directory, 2)
	opts.OnError = func(err *Error) {
		select {
		case reported <- err:
		default:
		}
	}
	c, err := Open(ctx, opts)
	must(t, err)
	if _, err := c.OpenDirect(ctx, "bob"); !hasReason(err, "wrong_store_key") {
		t.Fatalf("OpenDirect = %v, want wrong_store_key", err)
	}
	if err := <-reported; err.Reason != "wrong_store_key" {
		t.Errorf("OnError got %v, want wrong_store_key", err)
	}
	must(t, c.SignOut(ctx))
	if left, _ := os.ReadDir(directory); len(left) > 0 {
		t.Errorf("SignOut left %v", left)
	}
}

func TestPreview_DecryptsWhileAClientHasTheStore(t *testing.T) {
	url, token := startServer(t)
	ctx := testContext(t)
	opts := Options{URL: url, Token: token("ann"), Encryption: encryptionIn(t.TempDir(), 1)}
	ann := openReady(t, opts)
	bob := openReady(t, Options{URL: url, Token: token("bob"), Encryption: encryptionIn(t.TempDir(), 1)})
	chat := createEncryptedGroup(ctx, t, bob, ann)
	ann.SetForeground(false)
	await(t, ann.Status(), func(s Status) bool { return s == Connecting })
	sent, err := Call(ctx, bob, api.MessagesSend, &api.SendRequest{ConversationId: chat, Content: Text("Hello")})
	must(t, err)

	m, err := Preview(ctx, PreviewOptions{URL: url, Token: opts.Token, Encryption: opts.Encryption}, chat, sent.Seq)
	if err != nil || m.Text != "Hello" || m.Sender != "bob" {
		t.Errorf("Preview = %q from %q, %v; want Hello from bob", m.Text, m.Sender, err)
	}
	if left, _ := filepath.Glob(filepath.Join(opts.Encryption.Directory, "*", "preview-*")); len(left) > 0 {
		t.Errorf("Preview left %v", left)
	}
	ann.SetForeground(true) // The preview has used up no key.
	await(t, ann.Timeline(chat).Messages(), func(list []Message) bool { return len(list) == 1 && list[0].Text == "Hello" })
	found, err := ann.Encryption().Search(ctx, &enginepb.LocalSearchRequest{Text: "hello"})
	if err != nil || len(found) != 1 || found[0].Seq != sent.Seq {
		t.Errorf("Search = %v, %v; want message %d", found, err, sent.Seq)
	}
}

func TestSendFile_UploadsUnchangedToPlainChat(t *testing.T) {
	url, token := startServer(t)
	ctx := testContext(t)
	c := openReady(t, Options{URL: url, Token: token("ann"), Encryption: encryptionIn(t.TempDir(), 1)})
	group, err := Call(ctx, c, api.GroupsCreate, &api.CreateGroupRequest{Name: "Open"})
	must(t, err)
	messages := c.Timeline(group.ConversationId).Messages()
	_, err = c.SendFile(group.ConversationId, File{Path: "LICENSE"}, nil)
	must(t, err)
	await(t, messages, func(list []Message) bool { return len(list) == 1 && list[0].Status == Sent })

	var got bytes.Buffer
	withoutKeys := openOnline(t, url, token("ann"))
	must(t, withoutKeys.Download(ctx, &got, messages.Get()[0]))
	want, err := os.ReadFile("LICENSE")
	if err != nil || !bytes.Equal(got.Bytes(), want) {
		t.Errorf("downloaded %d bytes, want the %d of the file; error: %v", got.Len(), len(want), err)
	}
}

// stalledUploads holds back the content of files until the request is canceled.
type stalledUploads struct{ started, canceled chan struct{} }

func (s stalledUploads) RoundTrip(req *http.Request) (*http.Response, error) {
	if !strings.HasPrefix(req.URL.Path, "/v1/uploads/") {
		return http.DefaultTransport.RoundTrip(req)
	}
	close(s.started)
	<-req.Context().Done()
	close(s.canceled)
	return nil, req.Context().Err()
}

func TestRefuseQueued_StopsItemThatIsBeingSent(t *testing.T) {
	url, token := startServer(t)
	ctx := testContext(t)
	c := openReady(t, Options{URL: url, Token: token("ann"), Encryption: encryptionIn(t.TempDir(), 1)})
	group, err := Call(ctx, c, api.GroupsCreate, &api.CreateGroupRequest{Name: "Open"})
	must(t, err)
	uploads := stalledUploads{make(chan struct{}), make(chan struct{})}
	c.http.Transport = uploads
	_, err = c.SendFile(group.ConversationId, File{Path: "LICENSE"}, nil)
	must(t, err)
	<-uploads.started

	c.refuseQueued(c.runningEngine(), group.ConversationId)
	select {
	case <-uploads.canceled:
	case <-time.After(20 * time.Second): // Less than it takes a stalled upload to time out.
		t.Fatal("the upload went on")
	}
	if items := c.Outbox().Items().Get(); len(items) != 1 || items[0].Error.Reason != "encryption_refused" {
		t.Errorf("outbox = %v, want one refused item", items)
	}
}

// createEncryptedGroup returns once the member's device has read a roster that includes it.
func createEncryptedGroup(ctx context.Context, t *testing.T, owner, member *Client) uint64 {
	group, err := Call(ctx, owner, api.GroupsCreate, &api.CreateGroupRequest{Name: "Board", Encrypted: true, JoinRule: api.JoinRule_OPEN})
	must(t, err)
	_, err = Call(ctx, member, api.GroupsJoin, &api.JoinRequest{ConversationId: group.ConversationId})
	must(t, err)
	await(t, member.Encryption().Chats(), func(chats map[uint64]*enginepb.ChatStatus) bool {
		return len(chats[group.ConversationId].GetMembers()) == 2
	})
	return group.ConversationId
}

func TestOpen_ErasesStoreOfDeviceThatWasSignedOutMeanwhile(t *testing.T) {
	url, token := startServer(t)
	directory := t.TempDir()
	opts := Options{URL: url, Token: token("ann"), Storage: &MemoryStorage{}, Encryption: encryptionIn(directory, 1)}
	must(t, openReady(t, opts).Close())

	opts.Token = ""
	opts.GetToken = func(context.Context) (string, error) {
		return "", &Error{Code: CodeUnauthorized, Reason: "refresh_token_reused"}
	}
	c, err := Open(t.Context(), opts)
	must(t, err)
	await(t, c.Status(), func(s Status) bool { return s == SignedOut })
	must(t, c.Close())
	if left, _ := os.ReadDir(directory); len(left) > 0 {
		t.Errorf("the store has %v", left)
	}
}
