package server_test

import (
	"bytes"
	"io"
	"net/http"
	"net/http/httptest"
	"path"
	"slices"
	"sync"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/pb"
	"kith.example/gateway/client"
	"kith.example/internal/demo/e2ee"
	"kith.example/internal/server/servertest"
)

// An e2eeDevice is a device of the Go client. It reaches the server through a proxy, which lets a test act as
// a compromised server.
type e2eeDevice struct {
	*e2ee.Device
	t          *testing.T
	url, token string
	ahead      time.Duration // how far the device's clock is ahead

	mu       sync.Mutex                     // guards rewrites
	rewrites map[string]func([]byte) []byte // functions that rewrite replies, by method
}

func (s *testServer) openDevice(t *testing.T, user, name string, cfg e2ee.Config) *e2eeDevice {
	t.Helper()
	d, err := s.tryOpenDevice(t, user, name, cfg)
	must(t, err)
	return d
}

func (s *testServer) tryOpenDevice(t *testing.T, user, name string, cfg e2ee.Config) (d *e2eeDevice, err error) {
	t.Helper()
	d = &e2eeDevice{t: t, url: s.HTTPURL(), token: s.DeviceToken(t, user, name, time.Minute), rewrites: map[string]func([]byte) []byte{}}
	proxy := s.reverseProxy(t)
	proxy.Transport = servertest.HTTPClient.Transport
	proxy.ModifyResponse = d.rewriteReply
	front := httptest.NewServer(proxy)
	t.Cleanup(front.Close)
	cfg.URL = front.URL
	cfg.Token = func() (string, error) { return d.token, nil }
	cfg.Now = func() time.Time { return time.Now().Add(d.ahead) }
	d.Device, err = e2ee.Open(t.Context(), cfg)
	return d, err
}

func (d *e2eeDevice) rewriteReply(resp *http.Response) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	change := d.rewrites[path.Base(resp.Request.URL.Path)]
	if change == nil || resp.StatusCode != http.StatusOK {
		return nil
	}
	body, err := io.ReadAll(resp.Body)
	if err != nil {
		return err
	}
	resp.Header.Del("Content-Length")
	original := resp.Body
	resp.Body = io.NopCloser(bytes.NewReader(change(body)))
	return original.Close()
}

// tamper changes the replies of a method that a device receives, until stop is called.
func tamper[T any, Reply interface {
	*T
	proto.Message
}](d *e2eeDevice, method string, change func(Reply)) (stop func()) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.rewrites[method] = func(body []byte) []byte {
		reply := Reply(new(T))
		err := proto.Unmarshal(body, reply)
		if err == nil {
			change(reply)
			body, err = proto.Marshal(reply)
		}
		if err != nil {
			d.t.Error(err)
		}
		return body
	}
	return func() {
		d.mu.Lock()
		defer d.mu.Unlock()
		delete(d.rewrites, method)
	}
}

// call calls the server directly, as the device.
func (d *e2eeDevice) call(method string, req, resp proto.Message) {
	d.t.Helper()
	must(d.t, client.PostProto(d.t.Context(), d.url, d.token, method, req, resp))
}

func (d *e2eeDevice) sync() {
	d.t.Helper()
	must(d.t, d.Sync(d.t.Context()))
}

func (d *e2eeDevice) mailbox() *pb.ReadMailboxResponse {
	d.t.Helper()
	page := &pb.ReadMailboxResponse{}
	d.call("Mailbox.Read", &pb.ReadMailboxRequest{Address: d.Address()}, page)
	return page
}

// loseMailbox deletes the waiting envelopes unread.
func (d *e2eeDevice) loseMailbox() {
	d.t.Helper()
	waiting := d.mailbox().Envelopes
	d.call("Mailbox.Ack", &pb.AckMailboxRequest{Address: d.Address(), Through: waiting[len(waiting)-1].Number}, &pb.AckMailboxResponse{})
}

// send queues a text, and syncs until the server has it.
func (d *e2eeDevice) send(c *e2ee.Chat, text string) (id string) {
	d.t.Helper()
	id = queueText(d.t, c, text)
	syncUntil(d.t, "the message is sent", func() bool { return d.Pending() == 0 }, d)
	return id
}

// lastMessage returns the latest event of a conversation, as the server stores it.
func (d *e2eeDevice) lastMessage(conversation uint64) (*pb.Event, *pb.Encrypted) {
	d.t.Helper()
	page := &pb.HistoryResponse{}
	sent := &pb.MessageSent{}
	d.call("Messages.History", &pb.HistoryRequest{ConversationId: conversation, Limit: 1}, page)
	must(d.t, sent.UnmarshalVT(page.Events[0].Body))
	return page.Events[0], sent.Content.GetEncrypted()
}

func queueText(t *testing.T, chat *e2ee.Chat, text string) (id string) {
	t.Helper()
	id, err := chat.Send(pb.TextContent(text))
	must(t, err)
	return id
}

func syncUntil(t *testing.T, what string, is func() bool, devices ...*e2eeDevice) {
	t.Helper()
	servertest.Eventually(t, what, func() bool {
		for _, d := range devices {
			d.sync()
		}
		return is()
	})
}

func textsOf(chat *e2ee.Chat) (texts []string) {
	for _, m := range chat.Messages() {
		texts = append(texts, m.Content.GetText().GetText())
	}
	return texts
}

// hasTexts returns a condition that holds when a chat has exactly these messages.
func hasTexts(chat *e2ee.Chat, texts ...string) func() bool {
	return func() bool { return slices.Equal(textsOf(chat), texts) }
}

// createEncryptedGroup creates a group of the devices' users, and waits until the group knows the devices' addresses.
func (s *testServer) createEncryptedGroup(owner *e2eeDevice, others ...*e2eeDevice) uint64 {
	owner.t.Helper()
	created := &pb.CreateGroupResponse{}
	owner.call("Groups.Create", &pb.CreateGroupRequest{RequestId: "group", Name: "Group", Encrypted: true, JoinRule: pb.JoinRule_OPEN}, created)
	for _, d := range others {
		d.call("Groups.Join", &pb.JoinRequest{ConversationId: created.ConversationId}, &pb.JoinResponse{})
	}
	s.AwaitSettled()
	return created.ConversationId
}

// startSecretChat returns both ends of a new secret chat.
func startSecretChat(t *testing.T, from, to *e2eeDevice) (inviter, invited *e2ee.Chat) {
	t.Helper()
	// The inviter's privacy rules reject the invited user's replies, so the replies need the inviter's pass.
	to.call("Privacy.Set", &pb.SetPrivacyRequest{Act: pb.PrivacyAction_SEND_MESSAGE, Audience: pb.Audience_EVERYBODY}, &pb.SetPrivacyResponse{})
	inviter, err := from.StartSecretChat(to.User())
	must(t, err)
	syncUntil(t, "the secret chat has started", func() bool { return from.Pending() == 0 }, from, to)
	return inviter, to.SecretChats()[0]
}

// sendFile queues a message with a caption and a file, and returns the file's ref.
func (d *e2eeDevice) sendFile(chat *e2ee.Chat, caption, content string) (ref string) {
	d.t.Helper()
	media, err := d.Upload(d.t.Context(), []byte(content), "")
	must(d.t, err)
	_, err = chat.Send(&pb.Content{Type: &pb.Content_File{File: &pb.File{Media: media, Name: caption, Caption: caption}}})
	must(d.t, err)
	return media.Ref
}

// wantFile checks the file of a chat's last message.
func (d *e2eeDevice) wantFile(chat *e2ee.Chat, want string) {
	d.t.Helper()
	last := chat.Messages()[len(chat.Messages())-1]
	ref := last.Content.GetFile().GetMedia().GetRef()
	got, err := d.Download(d.t.Context(), ref)
	if err != nil || string(got) != want {
		d.t.Errorf("Download = %q, %v; want %q", got, err, want)
	}
}
