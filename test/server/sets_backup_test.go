package server_test

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"math"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
	"kith.example/internal/cli"
	"kith.example/internal/datadir"
	"kith.example/internal/server/servertest"
)

var backupRounds = flag.Int("backups", 2, "how many backups TestSetsBackup_KeepsEachTellOnce restores")

// Each new group sends a tell to its creator, who is in the other replica set half of the time. If the sets' snapshots
// were from different instants, a group would lack its dialog, or a user would have received a tell that was never
// sent.
func TestSetsBackup_KeepsEachTellOnce(t *testing.T) {
	t.Parallel()
	a, b := startTwoSets(t)
	var created atomic.Int64
	for round := range *backupRounds {
		s := []*testServer{a, b}[round%2]
		acknowledged := created.Load() + 20
		stop := createGroups(t, &created, a, b, a, b)
		servertest.Eventually(t, "groups are being created", func() bool { return created.Load() >= acknowledged })
		backup, _ := s.backUp(t, fmt.Sprint("round-", round))
		stop()

		restored := startServer(t, s.restoreWithKeys(t, backup))
		restored.AwaitSettled()
		if groups, dialogs := restored.countGroupsAndDialogs(t); groups != dialogs || int64(groups) < acknowledged {
			t.Fatalf("backup %d has %d groups and %d dialogs, want equal numbers of at least %d", round, groups, dialogs, acknowledged)
		}
		restored.Close(t)
	}

	b.Close(t)
	if err := (&cli.BackupCmd{AdminFlags: a.adminFlags()}).Execute(io.Discard); err == nil {
		t.Error("a backup succeeded while a set was down")
	}
	a.Close(t)
	for _, s := range []*testServer{a, b} {
		must(t, (&cli.VerifyCmd{Dir: s.Dir, Most: 10}).Execute(t.Output(), io.Discard))
		err := (&cli.RestoreCmd{Src: s.Dir, Dest: s.newDataDirWithKeys(t), NoVerify: true}).Execute(io.Discard, io.Discard)
		servertest.WantError(t, "restoring one set", err, "has only shards")
	}
}

// createGroups creates groups through each node, and counts them, until stop is called.
func createGroups(t *testing.T, created *atomic.Int64, nodes ...*testServer) (stop func()) {
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	for _, s := range nodes {
		running.Go(func() {
			for ctx.Err() == nil {
				if _, err := s.Call(fmt.Sprint("user", created.Load()/4), "Groups.Create", `{"name":"Paddlers"}`); err == nil {
					created.Add(1)
				}
			}
		})
	}
	t.Cleanup(running.Wait)
	return func() {
		cancel()
		running.Wait()
	}
}

func (s *testServer) countGroupsAndDialogs(t *testing.T) (groups, dialogs int) {
	t.Helper()
	tenant, _ := s.Host.Tenant("demo")
	conversations, err := entity.EntitiesAfter(s.DB, entity.Ref{Tenant: tenant, Kind: pb.Kind_CONVERSATION}, math.MaxInt)
	must(t, err)
	users, err := entity.EntitiesAfter(s.DB, entity.Ref{Tenant: tenant, Kind: pb.Kind_USER}, math.MaxInt)
	must(t, err)
	for _, ref := range users {
		s.Host.Registry.Browse(s.DB, ref, s.Host.Policy(tenant), func(v *entity.View) {
			for range user.Dialogs.Scan(v, nil) {
				dialogs++
			}
		})
	}
	return len(conversations), dialogs
}

func TestSetsErasure_LeavesNoResidueEvenAfterRestore(t *testing.T) {
	t.Parallel()
	a := startNode(t, t.TempDir(), "a", "backup.dir="+t.TempDir())
	direct := a.writeCanaries(t)
	wantInFiles(t, a.Dir, storedCanaries...)
	b := a.splitOff(t, "b")
	for _, s := range []*testServer{a, b} {
		servertest.Eventually(t, "ann has written to each set", func() bool {
			var group struct {
				ID json.Number `json:"conversation_id"`
			}
			s.MustCall(t, "ann", "Groups.Create", `{"name":"Paddlers"}`, &group)
			s.SendText(t, "ann", group.ID, "canary-later")
			return len(findInFiles(t, s.Dir, "canary-later")) > 0
		})
	}
	backup, _ := a.backUp(t, "before")
	b.erase(t, "ann")
	servertest.Eventually(t, "both sets are idle", func() bool {
		return a.Host.Leading().Settled() && b.Host.Leading().Settled() && a.Host.Leading().Settled()
	})
	for range 2 { // The first purge may be the split's, which can start before the erasure.
		onA := a.AgePurge(24 * time.Hour)
		onB := b.AgePurge(24 * time.Hour)
		servertest.Eventually(t, "both sets have purged", func() bool { return onA() && onB() })
	}
	b.Close(t)
	a.Close(t)
	for _, s := range []*testServer{a, b} {
		if left := findInFiles(t, s.Dir, append([]string{"canary-later"}, canaries...)...); len(left) > 0 {
			t.Errorf("after the erasure there is still %v", left)
		}
		if list, err := datadir.ReadErased(filepath.Join(s.Dir, datadir.ErasedFile)); err != nil || len(list) != 1 {
			t.Errorf("erasure list of %s = %v, %v; want one user", s.Config.Cluster.Name, list, err)
		}
	}

	again := startNode(t, a.restoreWithKeys(t, backup), "c").splitOff(t, "d")
	if card := again.annAsSeenByBob(t); !strings.Contains(card, `"gone":true`) {
		t.Errorf("after a restore and a new split, bob sees %s", card)
	}
	if got := again.History(t, direct); got[2] != "" || got[3] != "hello ann" {
		t.Errorf("after a restore and a new split, the conversation has %v", got)
	}
}
