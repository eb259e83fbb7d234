package engine

import (
	"encoding/json/jsontext"
	"encoding/json/v2"
	"flag"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"kith.example/sdk/go/api"
	pb "kith.example/sdk/go/e2ee/enginepb"
)

var saveStore = flag.String("save-store", "", "save a new store as testdata/`NAME`.json; do this for each format")

// A savedStore is a device that an earlier version has written.
type savedStore struct {
	Key         []byte
	Rows        map[string][]byte
	Files       map[string][]byte
	Group       uint64
	Secret      uint64
	Ref         string
	RecoveryKey string
}

func newSavedStore(t *testing.T) savedStore {
	ann, bob, group := startPair(t)
	seq := ann.send(group, "helo")
	ann.call("Messages.Edit", &api.EditRequest{ConversationId: group, RequestId: "edit", Seq: seq, Content: text("hello")}, nil)
	ref := bob.sendFile(group, "file", []byte("content"))
	ann.await(group, "hello", "file")
	secret := startSecretChat(ann, bob)
	awaitAccepted(ann, bob, secret)
	ann.send(secret, "queued")
	key := &pb.RecoveryKeyValue{}
	ann.call("Engine.RecoveryKey", &pb.Empty{}, key)
	return savedStore{ann.key, ann.rows, ann.files, group, secret, ref, key.RecoveryKey}
}

func TestOpen_ReadsEveryStoredFormat(t *testing.T) {
	if *saveStore != "" {
		data, err := json.Marshal(newSavedStore(t), json.Deterministic(true), jsontext.Multiline(true))
		must(t, err)
		must(t, os.WriteFile(filepath.Join("testdata", *saveStore+".json"), data, 0o644))
	}
	paths, err := filepath.Glob("testdata/*.json")
	if err != nil || len(paths) == 0 {
		t.Fatalf("no stores: %v", err)
	}
	for _, path := range paths {
		var saved savedStore
		data, err := os.ReadFile(path)
		must(t, err)
		must(t, json.Unmarshal(data, &saved))
		p := &phone{t: t, user: "ann", key: saved.Key, rows: saved.Rows, files: saved.Files}
		must(t, p.restart())
		key := &pb.RecoveryKeyValue{}
		p.call("Engine.RecoveryKey", &pb.Empty{}, key)
		p.call("Timers.SetAutoDelete", &api.SetAutoDeleteRequest{ConversationId: saved.Secret, Seconds: 60}, nil) // It extends the queue.
		got := slices.Concat(p.texts(saved.Group), p.texts(saved.Secret), p.chats[saved.Group].Status.NewMembers)
		got = append(got, string(p.readFile(saved.Ref)), key.RecoveryKey)
		if want := []string{"hello", "file", "queued", "bob", "content", saved.RecoveryKey}; !slices.Equal(got, want) {
			t.Errorf("%s has %q, want %q", path, got, want)
		}
		p.engine.Close()
	}
}
