package server_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"testing"

	"kith/gateway/httpapi"
	"kith/internal/cli"
	"kith/internal/server"
	"kith/internal/server/servertest"
	"kith/storage"
	"kith/storage/keyring"
)

// rotateKey runs kith encryption rotate, and returns the only remaining key.
func (s *testServer) rotateKey(t *testing.T) httpapi.DataKey {
	t.Helper()
	var out bytes.Buffer
	var status httpapi.EncryptionStatus
	old := s.DB.Keys().IDs()[0].String()
	must(t, (&cli.EncryptionRotateCmd{EncryptionFlags: cli.EncryptionFlags{AdminFlags: s.adminFlags(), JSON: true}}).Execute(&out))
	must(t, json.Unmarshal(out.Bytes(), &status))
	if len(status.Keys) != 1 || status.Keys[0].ID == old {
		t.Fatalf("keys = %+v, want one that is not %s", status.Keys, old)
	}
	return status.Keys[0]
}

func TestKeyRotation_CoversClusterNodesUnderWrites(t *testing.T) {
	t.Parallel()
	a, b, c := startCluster(t)
	chat, _ := a.sendIndexedOnly(t, "kingfisher")
	before := len(a.History(t, chat))
	stop := c.connect(t, "ann", "phone").sendNumbered(t, chat)
	defer stop()
	for _, s := range []*testServer{a, b} { // The leader and a follower.
		if key := s.rotateKey(t); key.Store == 0 || key.Index == 0 || key.RaftLog == 0 {
			t.Errorf("new key = %+v, want bytes in all three stores", key)
		}
	}
	sent := stop()
	a.Close(t)
	b.Close(t)
	a, b = a.restart(t), b.restart(t)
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
	s := startServer(t, t.TempDir())
	s.SendText(t, "ann", s.OpenDirect(t), "hello")
	first, _ := s.backUp(t, "before")
	backups, rotated := []string{first}, make(chan error, 1)
	go func() {
		rotated <- (&cli.EncryptionRotateCmd{EncryptionFlags: cli.EncryptionFlags{AdminFlags: s.adminFlags()}}).Execute(io.Discard)
	}()
	servertest.Eventually(t, "the rotation starts", func() bool { return len(s.DB.Keys().IDs()) > 1 || len(rotated) > 0 })
	servertest.Eventually(t, "three more backups exist", func() bool {
		dir, _, err := server.Operator{Node: s.Node}.Backup(fmt.Sprint("during-", len(backups)))
		if err == nil {
			backups = append(backups, dir)
		} else {
			servertest.WantError(t, "a backup", err, "in progress")
		}
		return len(backups) > 3
	})
	must(t, servertest.Receive(t, rotated))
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
