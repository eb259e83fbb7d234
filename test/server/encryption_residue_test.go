package server_test

import (
	"bytes"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"testing"
	"time"

	"kith.example/actors/cluster/nodedir"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/internal/datadir"
	"kith.example/internal/datadir/datadirtest"
	"kith.example/internal/demo/e2ee"
	"kith.example/internal/server/servertest"
	"kith.example/storage"
)

// Each canary is one word without a suffix, so that the search index would store it unchanged.
const (
	plainText, plainFile   = "ordinaryxtextq", "ordinaryxfileq"
	hiddenText, hiddenFile = "encryptedxtextq", "encryptedxfileq"
)

// startLoggingNode starts a server that writes a debug log to a file in logs.
func startLoggingNode(t *testing.T) (s *testServer, logs string) {
	t.Helper()
	logs = t.TempDir()
	file, err := os.Create(filepath.Join(logs, "kith.log"))
	must(t, err)
	t.Cleanup(func() { must(t, file.Close()) })
	log := slog.New(slog.NewTextHandler(file, &slog.HandlerOptions{Level: slog.LevelDebug}))
	first, err := servertest.StartWithLog(t, servertest.Config(t, t.TempDir(), "cluster.name=a"), log)
	must(t, err)
	return &testServer{first}, logs
}

// startLoggingCluster starts three nodes. The first one leads, and writes a debug log to a file in logs.
func startLoggingCluster(t *testing.T) (nodes []*testServer, logs string) {
	t.Helper()
	a, logs := startLoggingNode(t)
	b, c := a.addTwoNodes(t)
	a.makeLeader(t)
	return []*testServer{a, b, c}, logs
}

// withBase64 adds the three forms that each text can have inside base64.
func withBase64(texts ...string) []string {
	for _, text := range texts {
		for skip := range 3 {
			whole := text[skip:][:(len(text)-skip)/3*3]
			texts = append(texts, base64.StdEncoding.EncodeToString([]byte(whole)))
		}
	}
	return texts
}

// exchangeCanaries sends a text and a file from one device to another, and then a text that stays undelivered.
func exchangeCanaries(t *testing.T, from, to *e2eeDevice, sending, receiving *e2ee.Chat) {
	t.Helper()
	queueText(t, sending, hiddenText)
	from.sendFile(sending, hiddenText, hiddenFile)
	syncUntil(t, "the canaries have arrived", func() bool { return len(receiving.Messages()) == 2 }, from, to)
	to.wantFile(receiving, hiddenFile)
	queueText(t, sending, hiddenText)
	from.sync()
}

func TestEncryption_ServerHasNoPlainText(t *testing.T) {
	t.Parallel()
	nodes, logs := startLoggingCluster(t)
	s := nodes[0]
	ann := s.openDevice(t, "ann", "phone", e2ee.Config{})
	bob := s.openDevice(t, "bob", "phone", e2ee.Config{})
	group := s.createEncryptedGroup(ann, bob)
	anns, bobs := startSecretChat(t, ann, bob)
	exchangeCanaries(t, ann, bob, anns, bobs)
	exchangeCanaries(t, ann, bob, ann.Conversation(group), bob.Conversation(group))

	for range 40 { // The index omits the newest messages of a conversation.
		queueText(t, ann.Conversation(group), hiddenText)
	}
	ann.sync()

	direct, _ := s.sendIndexedOnly(t, plainText)
	ref := s.Upload(t, "ann", "notes.txt", plainFile)
	s.MustCall(t, "ann", "Messages.Send", fmt.Sprintf(`{"conversation_id":%s,"content":{"file":{"media":{"ref":%q}}}}`, direct, ref), new(json.RawMessage))
	s.Log.Debug("the search must find this line", "text", plainText)
	s.awaitIndexed(t)
	s.wantEqualStores(t, len(nodes))
	backup, _ := s.backUp(t, "canaries")
	learnObjectKeys(t)

	ordinary := map[string][]string{
		logs:                                {plainText},
		backup:                              {plainText},
		s.BackupDir:                         {plainFile},
		filepath.Join(s.Dir, datadir.Index): {plainText},
		filepath.Join(s.Dir, datadir.Files): {plainFile},
	}
	for _, node := range slices.Backward(nodes) {
		node.Close(t)
		ordinary[filepath.Join(node.Dir, datadir.Store)] = []string{plainText}
		ordinary[filepath.Join(node.Dir, nodedir.Folder, "log")] = []string{plainText}
		ordinary[node.Dir] = nil
	}
	hidden := withBase64(hiddenText, hiddenFile, ann.RecoveryKey())
	for dir, canaries := range ordinary {
		for _, canary := range canaries {
			if len(findInFiles(t, dir, canary)) == 0 {
				t.Errorf("the search does not find %s, from an ordinary chat, in %s", canary, dir)
			}
		}
		if found := findInFiles(t, dir, hidden...); len(found) > 0 {
			t.Errorf("%s has plain text: %v", dir, found)
		}
	}
}

// identifiers returns all forms in which a row could refer to a device or its user.
func (d *e2eeDevice) identifiers(tenant entity.Tenant) (forms [][]byte) {
	d.t.Helper()
	status := &pb.KeyStatusResponse{}
	number := entity.UserNumber(tenant, d.User())
	d.call("Keys.Status", &pb.KeyStatusRequest{}, status)
	var device struct{ Keys map[string]string }
	must(d.t, json.Unmarshal([]byte(status.Keys.Devices[0].DeviceKeys), &device))
	for _, key := range device.Keys {
		forms = append(forms, []byte(key))
	}
	return append(forms, []byte(d.User()), []byte(d.Address()), fmt.Appendf(nil, "%x", sha256.Sum256([]byte(d.User()))),
		binary.BigEndian.AppendUint64(nil, number), binary.LittleEndian.AppendUint64(nil, number),
		binary.AppendUvarint(nil, number), strconv.AppendUint(nil, number, 10))
}

// records returns the smallest units in which a stopped node could link two users: each current row of the
// store and the Raft log, each version of a row in a table, and each line of the log.
func (s *testServer) records(t *testing.T, logs string) [][]byte {
	t.Helper()
	all := bytes.Split(servertest.ReadFile(t, filepath.Join(logs, "kith.log")), []byte("\n"))
	files := datadirtest.ReadDecrypted(t, s.Dir)
	for path := range files {
		all = append(all, files.RowVersions(t, path)...)
	}
	return slices.Concat(all, s.currentRows(t, datadir.Store), s.currentRows(t, filepath.Join(nodedir.Folder, "log")))
}

func (s *testServer) currentRows(t *testing.T, dir string) (all [][]byte) {
	t.Helper()
	db, err := storage.Open(storage.Config{Dir: filepath.Join(s.Dir, dir), Keys: s.DB.Keys(), MustExist: true, Logger: slog.New(slog.DiscardHandler)})
	must(t, err)
	view := db.View()
	err = view.Scan([]byte{0}, bytes.Repeat([]byte{0xFF}, 32), false, func(key, val []byte) bool {
		all = append(all, slices.Concat(key, val))
		return true
	})
	must(t, errors.Join(err, view.Close(), db.Close()))
	return all
}

// findLinks returns the records that refer to both users.
func findLinks(records, one, other [][]byte) (links [][]byte) {
	for _, record := range records {
		has := func(form []byte) bool { return bytes.Contains(record, form) }
		if slices.ContainsFunc(one, has) && slices.ContainsFunc(other, has) {
			links = append(links, record)
		}
	}
	return links
}

func TestSecretChat_PurgeLeavesNoLink(t *testing.T) {
	t.Parallel()
	nodes, logs := startLoggingCluster(t)
	s := nodes[0]
	var devices []*e2eeDevice
	for _, user := range []string{"secret-ann", "secret-bob", "ordinary-cat", "ordinary-dan"} {
		devices = append(devices, s.openDevice(t, user, "phone", e2ee.Config{}))
	}
	ann := devices[0]
	bob := devices[1]
	cat := devices[2]
	anns, bobs := startSecretChat(t, ann, bob)
	exchangeCanaries(t, ann, bob, anns, bobs)
	cat.call("Directs.Open", &pb.OpenDirectRequest{UserId: "ordinary-dan"}, &pb.OpenDirectResponse{})
	if len(bob.mailbox().Envelopes) == 0 {
		t.Fatal("no envelope is left for the search to inspect")
	}
	var forms [][][]byte
	for _, d := range devices {
		forms = append(forms, d.identifiers(s.Tenants.All()[0].Number))
	}
	s.AwaitSettled()
	s.wantEqualStores(t, len(nodes))
	for _, node := range nodes {
		servertest.Eventually(t, "the node has purged", node.AgePurge(24*time.Hour))
	}
	for _, node := range slices.Backward(nodes) {
		node.Close(t)
		records := node.records(t, logs)
		if links := findLinks(records, forms[0], forms[1]); len(links) > 0 {
			t.Errorf("%d records link the users of a secret chat, such as %q", len(links), links[0])
		}
		if len(findLinks(records, forms[2], forms[3])) == 0 {
			t.Error("the search does not link the users of an ordinary chat")
		}
	}
}
