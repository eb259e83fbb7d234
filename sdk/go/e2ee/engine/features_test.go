package engine

import (
	"bytes"
	"errors"
	"image"
	"image/jpeg"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/sdk/go/api"
	pb "kith.example/sdk/go/e2ee/enginepb"
	"kith.example/sdk/go/transport"
)

func randomFile(size int) []byte {
	file := make([]byte, size)
	_, _ = rand.NewChaCha8([32]byte{}).Read(file) // It cannot fail.
	return file
}

func TestUpload_RoundTripsAnySize(t *testing.T) {
	t.Parallel()
	ann, bob, group := startPair(t)
	var names []string
	for name, size := range map[string]int{"empty": 0, "byte": 1, "chunk": 64 << 10, "mebibyte": 1 << 20, "large": 3<<20 + 17} {
		ref := ann.sendFile(group, name, randomFile(size))
		names = append(names, name)
		bob.await(group, names...)
		if got := bob.readFile(ref); !bytes.Equal(got, randomFile(size)) {
			t.Errorf("%s: got %d other bytes", name, len(got))
		}
	}
}

func TestUpload_RemovesMetadata(t *testing.T) {
	t.Parallel()
	ann, bob, group := startPair(t)
	var plain bytes.Buffer
	must(t, jpeg.Encode(&plain, image.NewGray(image.Rect(0, 0, 8, 8)), nil))
	photo := slices.Concat(plain.Bytes()[:2], []byte("\xff\xfe\x00\x0bat my home"[:13]), plain.Bytes()[2:])
	sound := []byte("RIFF\x38\x00\x00\x00WAVEfmt \x10\x00\x00\x00\x01\x00\x01\x00\x40\x1f\x00\x00\x40\x1f\x00\x00\x01\x00\x08\x00" +
		"LIST\x08\x00\x00\x00at my hodata\x04\x00\x00\x00tone")
	photoRef := ann.sendFile(group, "photo", photo)
	soundRef := ann.sendFile(group, "sound", sound)
	bob.await(group, "photo", "sound")
	if got := bob.readFile(photoRef); bytes.Contains(got, []byte("at my")) || !bytes.HasSuffix(got, plain.Bytes()[100:]) {
		t.Errorf("the photo is %q", got)
	}
	if got := bob.readFile(soundRef); bytes.Contains(got, []byte("at my")) || !bytes.HasSuffix(got, []byte("tone")) {
		t.Errorf("the sound is %q", got)
	}
	ann.files["raw"] = []byte("II*\x00 a raw photo")
	req := &pb.UploadRequest{ConversationId: group, RequestId: "raw", Source: "raw", Bytes: uint64(len(ann.files["raw"])), Media: true}
	if err := ann.try("Engine.Upload", req, nil); reasonOf(err) != "metadata_not_removable" {
		t.Errorf("Upload of a raw photo = %v, want metadata_not_removable", err)
	}
}

func TestBackUp_RestoresAllButDeletedMessages(t *testing.T) {
	t.Parallel()
	ann, bob, group := startPair(t)
	edited := ann.send(group, "helo")
	deleted := bob.send(group, "deleted")
	ref := bob.sendFile(group, "file", randomFile(2<<20))
	ann.await(group, "helo", "deleted", "file")
	result := &pb.BackupResult{}
	ann.call("Engine.BackUp", &pb.BackUpRequest{}, result)
	if want := (&pb.BackupResult{Messages: 3, Files: 1}); !proto.Equal(result, want) {
		t.Errorf("the first backup has %v, want %v", result, want)
	}
	ann.call("Messages.Edit", &api.EditRequest{ConversationId: group, RequestId: "edit", Seq: edited, Content: text("hello")}, nil)
	bob.call("Messages.Revoke", &api.RevokeRequest{ConversationId: group, Seq: deleted}, nil)
	ann.await(group, "hello", "file")
	bob.await(group, "hello", "file")
	ann.call("Engine.BackUp", &pb.BackUpRequest{}, result)
	if want := (&pb.BackupResult{Messages: 1}); !proto.Equal(result, want) {
		t.Errorf("the second backup has %v, want %v", result, want)
	}

	key := &pb.RecoveryKeyValue{}
	ann.call("Engine.RecoveryKey", &pb.Empty{}, key)
	clear(ann.rows)
	clear(ann.files)
	must(t, ann.restart())
	ann.call("Engine.Unlock", key, nil)
	must(t, ann.feed(&pb.Input{Type: &pb.Input_Connected{Connected: true}})) // The server also has the file.
	ann.call("Engine.Restore", &pb.Empty{}, result)
	if want := (&pb.BackupResult{Messages: 2, Files: 1}); !proto.Equal(result, want) {
		t.Errorf("the restore has %v, want %v", result, want)
	}
	ann.await(group, "hello", "file")
	if !bytes.Equal(ann.readFile(ref), randomFile(2<<20)) {
		t.Error("the restored file differs")
	}
}

func TestPreview_DecryptsWithReadOnlyTokenAndStoresNothing(t *testing.T) {
	t.Parallel()
	ann, bob, group := startPair(t)
	token := &api.PreviewTokenResponse{}
	bob.call("Keys.PreviewToken", &api.PreviewTokenRequest{}, token)
	seq := ann.send(group, "hello")
	ann.call("Timers.SetAutoDelete", &api.SetAutoDeleteRequest{ConversationId: group, Seconds: 86400}, nil)
	timed := ann.send(group, "timed")

	extension := &phone{t: t, user: "bob", server: bob.server, key: bob.key, rows: maps.Clone(bob.rows), isPreview: true}
	extension.server.Token = token.Token
	must(t, extension.restart())
	defer extension.engine.Close()
	found := &pb.FoundMessage{}
	extension.call("Engine.Preview", &pb.MessageRequest{ConversationId: group, Seq: seq}, found)
	if !bytes.Contains(found.Message.Body, []byte("hello")) || found.Message.By != "ann" || extension.writes > 0 {
		t.Errorf("the preview is %v, after %d writes", found, extension.writes)
	}
	if err := extension.try("Engine.Preview", &pb.MessageRequest{ConversationId: group, Seq: timed}, nil); reasonOf(err) != "preview_unavailable" {
		t.Errorf("the preview of a timed message = %v, want preview_unavailable", err)
	}
	bob.await(group, "hello", "timed")

	bob.ahead = 25 * time.Hour
	must(t, bob.restart())
	if got := bob.texts(group); !slices.Equal(got, []string{"hello"}) {
		t.Errorf("a day later and offline, bob has %q", got)
	}
}

func TestSearch_IgnoresCaseAndAccents(t *testing.T) {
	t.Parallel()
	ann, _, group := startPair(t)
	ann.send(group, "Crème brûlée at noon")
	ann.send(group, "cream at noon")
	ann.await(group, "Crème brûlée at noon", "cream at noon")
	found := &pb.LocalSearchResponse{}
	ann.call("Engine.Search", &pb.LocalSearchRequest{Text: "NOON creme"}, found)
	if len(found.Messages) != 1 {
		t.Fatalf("found %v, want one message", found)
	}
	evidence := &pb.MessageEvidence{}
	ann.call("Engine.Evidence", &pb.MessageRequest{ConversationId: group, Seq: found.Messages[0].Message.Seq}, evidence)
	verified := &api.VerifyCommitmentResponse{}
	ann.call("Encryption.Verify", &api.VerifyCommitmentRequest{ConversationId: group, Seq: evidence.Seq, Key: evidence.Key, Payload: evidence.Payload}, verified)
	if verified.UserId != "ann" {
		t.Errorf("the author is %q, want ann", verified.UserId)
	}
}

func TestSend_AddsSizeOfPhoto(t *testing.T) {
	t.Parallel()
	ann, bob, group := startPair(t)
	var photo bytes.Buffer
	must(t, jpeg.Encode(&photo, image.NewGray(image.Rect(0, 0, 30, 60)), nil))
	ann.files["photo"] = photo.Bytes()
	uploaded := &pb.UploadResponse{}
	ann.call("Engine.Upload", &pb.UploadRequest{ConversationId: group, RequestId: "id", Source: "photo", Bytes: uint64(photo.Len()), Media: true}, uploaded)
	content := &api.Content{Type: &api.Content_Image{Image: &api.Image{Media: &api.Media{Ref: uploaded.Ref, Mime: uploaded.Mime}}}}
	ann.call("Messages.Send", &api.SendRequest{ConversationId: group, RequestId: "id", Content: content}, nil)
	bob.await(group, "")
	sent := &api.MessageSent{}
	must(t, proto.Unmarshal(bob.chats[group].Last.Body, sent))
	if got := sent.Content.GetImage(); got.GetWidth() != 30 || got.GetHeight() != 60 {
		t.Errorf("the image is %v, want 30 × 60", got)
	}
}

func TestBackUp_KeepsChosenLifetime(t *testing.T) {
	t.Parallel()
	ann := startServer(t)("ann")
	for _, c := range []struct {
		days *uint32
		want time.Duration
	}{{nil, 90}, {new(uint32(7)), 7}, {nil, 7}, {new(uint32(0)), 0}, {nil, 0}} {
		ann.call("Engine.BackUp", &pb.BackUpRequest{Days: c.days}, nil)
		item := &api.VaultEntry{}
		ann.call("Vault.Get", &api.GetVaultItemRequest{Name: "backup"}, item)
		if got := time.Duration(max(item.ExpiresAt-item.UpdatedAt, 0)) * time.Millisecond; got != c.want*24*time.Hour {
			t.Errorf("the backup lasts %v, want %d days", got, c.want)
		}
	}
}

func TestSend_WorksRightAfterRejoining(t *testing.T) {
	t.Parallel()
	ann, bob, group := startPair(t)
	bob.call("Groups.Leave", &api.LeaveRequest{ConversationId: group}, nil)
	eventually(t, "bob's device knows that he has left", func() bool {
		bob.sync()
		return bob.chats[group].Status.Blocked == "closed"
	})
	if err := bob.try("Messages.Send", sendRequest(group, "outside"), nil); reasonOf(err) != "not_member" {
		t.Errorf("Send after leaving = %v, want not_member", err)
	}
	bob.call("Groups.Join", &api.JoinRequest{ConversationId: group}, nil)
	bob.send(group, "back")
	ann.await(group, "back")
}

// startSecretChat returns Ann's ID of a secret chat that Bob has not accepted yet.
func startSecretChat(ann, bob *phone) uint64 {
	ann.t.Helper()
	ann.call("Directs.Open", &api.OpenDirectRequest{UserId: bob.user}, nil)
	bob.call("Directs.Open", &api.OpenDirectRequest{UserId: ann.user}, nil)
	secret := &pb.ChatRequest{}
	ann.call("Engine.StartSecretChat", &pb.UserRequest{UserId: bob.user}, secret)
	return secret.ConversationId
}

// awaitAccepted syncs until a secret chat can send.
func awaitAccepted(inviter, invitee *phone, secret uint64) {
	inviter.t.Helper()
	eventually(inviter.t, "the secret chat is accepted", func() bool {
		inviter.ahead += time.Second // An invitation is repeated with backoff.
		inviter.sync()
		invitee.sync()
		return inviter.chats[secret].Status.Blocked == ""
	})
}

func TestSend_IsBlockedUntilSecretChatIsAccepted(t *testing.T) {
	t.Parallel()
	newPhone := startServer(t)
	ann := newPhone("ann")
	bob := newPhone("bob")
	secret := startSecretChat(ann, bob)
	err := ann.try("Messages.Send", sendRequest(secret, "hello"), nil)
	if e, ok := errors.AsType[*transport.Error](err); !ok || e.Code != "blocked" || e.Reason != "pending" {
		t.Errorf("Send before the other device has accepted = %v, want blocked and pending", err)
	}
	if got := ann.texts(secret); len(got) > 0 {
		t.Errorf("the chat has %q", got)
	}
	awaitAccepted(ann, bob, secret)
	seq := ann.send(secret, "hello")

	bob.call("Engine.ResetIdentity", &pb.Empty{}, nil)
	ann.call("Engine.Safety", &pb.UserRequest{UserId: "bob"}, nil)
	if err := ann.try("Messages.Send", sendRequest(secret, "held"), nil); reasonOf(err) != "identity_changed" {
		t.Errorf("Send after the identity has changed = %v, want identity_changed", err)
	}
	if again := ann.send(secret, "hello"); again != seq {
		t.Errorf("a repeated request has the seq %d, want %d", again, seq)
	}
}

func TestClearHistory_EndsReadOnlySecretChatOnlyHere(t *testing.T) {
	t.Parallel()
	newPhone := startServer(t)
	ann := newPhone("ann")
	bob := newPhone("bob")
	secret := startSecretChat(ann, bob)
	awaitAccepted(ann, bob, secret)
	ann.send(secret, "hello")
	ann.sync()
	bob.sync()

	ann.refusals = map[string]error{"Mailbox.Send": &transport.Error{Code: "denied", Reason: "server_key_only"}}
	ann.call("Messages.ClearHistory", &api.ClearHistoryRequest{RequestId: "end", ConversationId: secret, DeleteChat: true}, nil)
	ann.sync()
	ann.refusals = nil
	ann.ahead += time.Hour
	ann.sync()
	bob.sync()
	var kept []string
	for id := range bob.chats {
		kept = append(kept, bob.texts(id)...)
	}
	if !slices.Contains(kept, "hello") {
		t.Errorf("the peer has %q, want the message", kept)
	}
}
