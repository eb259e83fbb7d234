package server_test

import (
	"io"
	"log/slog"
	"path/filepath"
	"slices"
	"sync/atomic"
	"testing"

	"kith.example/actors/cluster/health"
	"kith.example/actors/entity"
	"kith.example/internal/backup"
	"kith.example/internal/cli"
	"kith.example/internal/server"
	"kith.example/internal/server/servertest"
	"kith.example/storage/objects/objectstest"
)

func backupBucketSettings(bucket *objectstest.Server) []string {
	c := bucket.Config
	return []string{
		"backup.s3.url=" + c.URL, "backup.s3.bucket=" + c.Bucket, "backup.s3.prefix=chat",
		"backup.s3.access_key=" + c.AccessKey, "backup.s3.secret_key_file=" + c.SecretKeyFile,
	}
}

// startRestoredNode starts the node of a restored replica set. It becomes ready when all sets have joined.
func startRestoredNode(t *testing.T, dir, name string, settings ...string) (s *testServer, awaitServing func(), err error) {
	t.Helper()
	cfg := servertest.Config(t, dir, append(settings, "cluster.name="+name)...)
	log := slog.New(slog.DiscardHandler)
	if err := server.Prepare(t.Context(), cfg, log); err != nil {
		return nil, nil, err
	}
	n, err := server.New(cfg, log, false)
	must(t, err)
	s = &testServer{&servertest.Server{Node: n, Dir: dir}}
	started := make(chan error, 1)
	go func() { started <- n.Start() }()
	t.Cleanup(func() { s.Close(t) })
	return s, func() { must(t, servertest.Receive(t, started)) }, nil
}

func TestSetsRestore_CreatesTheSameSets(t *testing.T) {
	t.Parallel()
	settings := backupBucketSettings(objectstest.NewServer(t))
	a := startNode(t, t.TempDir(), "a", settings...)
	direct := a.writeCanaries(t)
	b := a.splitOff(t, "b", settings...)
	follower := b.addLearner(t, "c", settings...)
	servertest.Eventually(t, "the follower is ready", func() bool {
		return slices.ContainsFunc(a.Host.Status().Sets[1].Nodes, func(n health.NodeStatus) bool { return n.Name == "c" && n.Ready })
	})
	a.backUp(t, "") // It waits for any automatic backup, which may predate the follower.
	for _, earlier := range a.Console.Backups().Backups {
		must(t, (&cli.BackupDeleteCmd{StoreFlags: cli.StoreFlags{Set: settings}, Name: earlier.Location}).Execute(io.Discard))
	}
	a.backUp(t, "other")
	var created atomic.Int64
	stop := createGroups(t, &created, a, b)
	servertest.Eventually(t, "groups are being created", func() bool { return created.Load() >= 20 })
	a.backUp(t, "latest")
	stop()
	b.erase(t, "ann")
	sets := a.Console.Backups().Backups[0].Sets
	if len(sets) != 2 || sets[0].Node != "a" || sets[1].Node != "c" {
		t.Fatalf("the backup has %+v, want a part from a, and one from the follower c", sets)
	}
	keys := cli.UnlockFlags{KeyFiles: []string{a.Config.DefaultKeyFile(), b.Config.DefaultKeyFile(), follower.Config.DefaultKeyFile()}}
	for _, s := range []*testServer{follower, b, a} {
		s.Close(t)
		if left := filesIn(filepath.Join(s.Dir, "cluster", "backup")); len(left) > 0 {
			t.Errorf("%s has kept %v", s.Config.Cluster.Name, left)
		}
	}
	restoreSet := func(name string, set *uint16) string {
		dir := filepath.Join(t.TempDir(), "data")
		cmd := cli.RestoreCmd{StoreFlags: cli.StoreFlags{Set: settings}, UnlockFlags: keys, Src: backup.S3Prefix + name, Dest: dir, ReplicaSet: set}
		must(t, cmd.Execute(io.Discard, io.Discard))
		return dir
	}

	merged := startServer(t, restoreSet("latest", nil))
	merged.AwaitSettled()
	if groups, dialogs := merged.countGroupsAndDialogs(t); groups != dialogs || groups < 20 { // The direct chat has kept only bob's dialog.
		t.Errorf("the merged sets have %d chats and %d dialogs, want equal numbers of at least 20", groups, dialogs)
	}

	first, awaitFirst, err := startRestoredNode(t, restoreSet("latest", new(uint16(0))), "d", "cluster.listen="+servertest.UniqueAddr())
	must(t, err)
	join := func() []string {
		invitation, err := first.Host.Invite("")
		must(t, err)
		return []string{"cluster.listen=" + servertest.UniqueAddr(), "cluster.join=" + invitation}
	}
	_, _, err = startRestoredNode(t, restoreSet("other", new(uint16(32))), "e", join()...)
	servertest.WantError(t, "a part of another backup", err, "same backup")
	if !first.Host.Restoring() {
		t.Error("the first set does not wait for the second")
	}
	second, awaitSecond, err := startRestoredNode(t, restoreSet("latest", new(uint16(32))), "f", join()...)
	must(t, err)
	awaitFirst()
	awaitSecond()
	for _, s := range []*testServer{first, second} {
		wantContains(t, "the erased user's card", s.annAsSeenByBob(t), `"gone":true`)
		if got := s.History(t, direct); got[2] != "" || got[3] != "hello ann" {
			t.Errorf("the conversation has %v, want only bob's message", got)
		}
		if got := s.Host.Sets(); !slices.Equal(got, []entity.ShardRange{{First: 0, End: 32}, {First: 32, End: 64}}) {
			t.Errorf("sets = %v, want the two of the backup", got)
		}
		s.wantOnlyOwnRows(t)
	}
	id, cat, _ := first.openDirectIn(t, 32, 0, 32)
	second.addLearner(t, "g").SendText(t, cat, id, "hello")
	second.wantEqualStores(t, 2)
}
