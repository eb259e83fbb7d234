package server_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"testing"

	"kith.example/gateway/adminapi"
	"kith.example/internal/cli"
	"kith.example/internal/server/servertest"
	"kith.example/storage"
	"kith.example/storage/keyring"
)

// startRotation runs kith encryption rotate in the background. wait returns the only remaining key.
func (s *testServer) startRotation(t *testing.T) (wait func() adminapi.DataKey) {
	t.Helper()
	var out bytes.Buffer
	old := s.DB.Keys().Active().ID
	done := make(chan error, 1)
	rotate := &cli.EncryptionRotateCmd{EncryptionFlags: cli.EncryptionFlags{AdminFlags: s.adminFlags(), JSON: true}}
	go func() { done <- rotate.Execute(&out) }()
	servertest.Eventually(t, "the rotation starts", func() bool { return s.DB.Keys().Active().ID != old || len(done) > 0 })
	return func() adminapi.DataKey {
		var status adminapi.EncryptionStatus
		must(t, servertest.Receive(t, done))
		must(t, json.Unmarshal(out.Bytes(), &status))
		if len(status.Keys) != 1 || status.Keys[0].ID == old.String() {
			t.Fatalf("keys = %+v, want one that is not %s", status.Keys, old)
		}
		return status.Keys[0]
	}
}

func TestKeyRotation_CoversClusterNodesUnderWrites(t *testing.T) {
	t.Parallel()
	a, b, c := startCluster(t)
	chat, _ := a.sendIndexedOnly(t, "kingfisher")
	before := len(a.History(t, chat))
	stop := c.connect(t, "ann", "phone").sendNumbered(t, chat)
	defer stop()
	for _, wait := range []func() adminapi.DataKey{a.startRotation(t), b.startRotation(t)} { // The leader and a follower.
		if key := wait(); key.Store == 0 || key.Index == 0 || key.RaftLog == 0 {
			t.Errorf("new key = %+v, want bytes in all three stores", key)
		}
	}
	sent := stop()
	a.Close(t)
	b.Close(t)
	a = a.restart(t)
	b = b.restart(t)
	awaitHealthy(t, a, b, c)
	a.wantEqualStores(t, 3)
	a.awaitIndexed(t)
	a.wantFound(t, "kingfisher")
	if got := len(b.History(t, chat)) - before; got != sent {
		t.Errorf("stored %d messages, want %d", got, sent)
	}
}

func TestKeyRotation_KeepsBackupsReadable(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir(), "search=false")
	s.SendText(t, "ann", s.OpenDirect(t), "hello")
	first, _ := s.backUp(t, "before")
	backups := []string{first}
	wait := s.startRotation(t)
	servertest.Eventually(t, "three more backups exist", func() bool {
		dir, _, err := s.Operator.Backup(fmt.Sprint("during-", len(backups)))
		if err == nil {
			backups = append(backups, dir)
		} else {
			servertest.WantError(t, "a backup", err, "in progress")
		}
		return len(backups) > 3
	})
	wait()
	for _, dir := range backups {
		keys, err := keyring.Open(t.Context(), filepath.Join(dir, "meta"), s.Config.KeyHolders())
		must(t, err)
		db, err := storage.Open(storage.Config{Dir: dir, Keys: keys, ReadOnly: true, Logger: s.Log})
		must(t, err)
		used, err := db.BytesByKey()
		must(t, errors.Join(err, db.Close()))
		for id := range used {
			_, err := keys.Key(id)
			must(t, err)
		}
	}
}
