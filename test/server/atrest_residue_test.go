package server_test

import (
	"encoding/hex"
	"encoding/json"
	"encoding/pem"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"kith.example/actors/cluster/nodedir"
	"kith.example/gateway/auth"
	"kith.example/internal/datadir"
	"kith.example/internal/datadir/datadirtest"
	"kith.example/storage/objects/objectstest"
)

// Each canary is one word without a suffix, so that the search index stores it unchanged.
const messageCanary, objectCanary, uploadCanary = "storedxmessageq", "storedxfileq", "storedxuploadq"

// storeCanaries leaves an indexed message, a file and an unfinished upload on the server.
func (s *testServer) storeCanaries(t *testing.T) {
	t.Helper()
	chat, _ := s.sendIndexedOnly(t, messageCanary)
	s.sendContent(t, "ann", chat, `{"file":{"media":{"ref":%q}}}`, s.Upload(t, "ann", "notes.txt", objectCanary))
	ann := s.clientFor(t, "ann")
	ann.patch(ann.beginUpload(1000), 0, []byte(uploadCanary)).Want(t, 204, "")
	s.AwaitSettled()
}

// secretCanaries returns the node's token signing key and store secret, encoded as they would appear in files.
func (s *testServer) secretCanaries(t *testing.T) []string {
	t.Helper()
	text, err := s.DB.Keys().ReadSecret(auth.OwnKeyPath(s.Dir, "demo"))
	must(t, err)
	secret := s.DB.Secret()
	return []string{strings.Split(string(text), "\n")[1], hex.EncodeToString(secret[:])}
}

// allCanaries returns everything that must not be readable on the node's disk, also in hex and base64.
func (s *testServer) allCanaries(t *testing.T) []string {
	t.Helper()
	keys := s.DB.Keys()
	secret := s.DB.Secret()
	text, err := keys.ReadSecret(auth.OwnKeyPath(s.Dir, "demo"))
	must(t, err)
	signingKey, _ := pem.Decode(text)
	all := []string{messageCanary, objectCanary, uploadCanary, string(signingKey.Bytes), string(secret[:]), string(keys.Active().Secret)}
	all = append(all, s.secretCanaries(t)...)
	for _, canary := range all {
		all = append(all, hex.EncodeToString([]byte(canary)))
	}
	return withBase64(all...)
}

func wantUnreadable(t *testing.T, dir string, canaries []string) {
	t.Helper()
	if found := datadirtest.ReadRaw(t, dir).Find(t, canaries...); len(found) > 0 {
		t.Errorf("readable without a key: %q", found)
	}
}

// canariesByDir lists where storeCanaries leaves each canary.
var canariesByDir = map[string]string{
	datadir.Store: messageCanary, datadir.Index: messageCanary, "files/objects": objectCanary, "files/uploads": uploadCanary,
}

// This is the control for the other tests: the same search finds each canary if encryption is off.
func TestAtRest_UnencryptedServerHasEveryCanary(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir(), "encryption.enabled=false")
	s.storeCanaries(t)
	secrets := s.secretCanaries(t)
	s.Close(t)
	want := func(dir, canary string) {
		if len(datadirtest.ReadRaw(t, filepath.Join(s.Dir, dir)).Find(t, canary)) == 0 {
			t.Errorf("the search does not find %s in %s", canary, dir)
		}
	}
	for dir, canary := range canariesByDir {
		want(dir, canary)
	}
	for _, secret := range secrets {
		want(".", secret)
	}
}

func TestAtRest_NoCanaryInServerOrBackup(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	s.storeCanaries(t)
	canaries := s.allCanaries(t)
	for _, name := range []string{"rows-in-wal", "rows-in-tables"} {
		backup, _ := s.backUp(t, name)
		wantInFiles(t, backup, messageCanary, objectCanary)
		wantUnreadable(t, s.Dir, canaries) // The data directory contains the backups.
		wantInFiles(t, s.Config.FilesDir(), objectCanary, uploadCanary)
		s.Close(t)
		for dir, canary := range canariesByDir {
			wantInFiles(t, filepath.Join(s.Dir, dir), canary)
		}
		wantUnreadable(t, s.Dir, canaries)
		s = startServer(t, s.Dir)
	}
}

func TestAtRest_NoCanaryInCluster(t *testing.T) {
	t.Parallel()
	const logCanary = "storedxlogq"
	a := startNode(t, t.TempDir(), "a")
	a.storeCanaries(t) // The other nodes receive these in a snapshot.
	b, c := a.addTwoNodes(t)
	b.SendText(t, "ann", b.OpenDirect(t), logCanary)
	nodes := []*testServer{a, b, c}
	a.wantEqualStores(t, len(nodes))

	var member struct{ Key string }
	text, err := a.DB.Keys().ReadSecret(filepath.Join(a.Dir, nodedir.Folder, "member.json"))
	must(t, err)
	must(t, json.Unmarshal(text, &member))
	canaries := []string{logCanary, member.Key}
	for _, s := range nodes {
		s.awaitIndexed(t)
		awaitObjects(t, s.Config.FilesDir(), objectCanary)
		canaries = append(canaries, s.allCanaries(t)...)
	}
	wantInFiles(t, a.Config.FilesDir(), uploadCanary)
	for _, s := range slices.Backward(nodes) {
		s.Close(t)
		wantInFiles(t, filepath.Join(s.Dir, datadir.Store), messageCanary, logCanary)
		wantInFiles(t, filepath.Join(s.Dir, datadir.Index), messageCanary)
		wantInFiles(t, filepath.Join(s.Dir, nodedir.Folder), logCanary, member.Key)
		wantUnreadable(t, s.Dir, canaries)
	}
}

// The unencrypted run shows that the canaries reach the bucket.
func TestAtRest_NoCanaryInBucket(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: needs the S3 server")
	}
	t.Parallel()
	for table, stored := range map[string][]string{"files.s3": {objectCanary}, "backup.s3": {objectCanary, messageCanary}} {
		for _, enabled := range []string{"false", "true"} {
			bucket := objectstest.NewServer(t)
			c := bucket.Config
			s := startServer(t, t.TempDir(), "encryption.enabled="+enabled,
				table+".url="+c.URL, table+".bucket="+c.Bucket, table+".access_key="+c.AccessKey, table+".secret_key_file="+c.SecretKeyFile)
			s.storeCanaries(t)
			s.backUp(t, "")
			files := datadirtest.ReadRaw(t, bucket.Dir)
			for _, canary := range stored {
				if found := files.Find(t, canary); len(files) == 0 || (len(found) == 0) != (enabled == "true") {
					t.Errorf("%s, encryption %s: the search for %s in %d objects found %q", table, enabled, canary, len(files), found)
				}
			}
			if enabled == "true" {
				wantUnreadable(t, bucket.Dir, s.allCanaries(t))
				wantUnreadable(t, s.Dir, s.allCanaries(t))
			}
			s.Close(t)
		}
	}
}
