package server_test

import (
	"encoding/binary"
	"fmt"
	"io"
	"path/filepath"
	"testing"

	"kith.example/actors/entity"
	"kith.example/gateway/adminapi"
	"kith.example/internal/cli"
	"kith.example/internal/server/servertest"
)

// hasWaitingTell reports whether the outbox of any shard has a tell of a method.
func (s *testServer) hasWaitingTell(t *testing.T, method string) (found bool) {
	t.Helper()
	for shard := range uint16(entity.Shards) {
		must(t, s.Host.Registry.Outbox(s.DB, shard, func(tell *entity.Tell) bool {
			found = found || tell.Method() == method
			return true
		}))
	}
	return found
}

// The cluster keeps contract 1 while one node is down, as it would if that node ran the last release.
func TestClusterUpgrade_GatesSecondContract(t *testing.T) {
	t.Parallel()
	a, b, c := startCluster(t)
	chat := a.createClub(t)
	a.SendText(t, "ann", chat, "hello")
	a.wantEqualStores(t, 3)
	for _, s := range []*testServer{a, b, c} {
		s.Close(t)
		s.setContract(t, 1)
	}
	a = a.restart(t)
	b = b.restart(t).awaitReady(t)
	a.awaitReady(t).makeLeader(t)

	request := fmt.Sprintf(`{"conversation_id":%s}`, chat)
	_, err := b.Call("ann", "Receipts.ReadThrough", request)
	servertest.WantError(t, "a method of contract 2", err, "until all nodes of the cluster are upgraded")
	app := bearer(a.runKey(t, adminapi.KeysRequest{Create: "shop", Scopes: []string{"moderate", "users", "system"}}, ""))
	for method, request := range map[string]string{
		"Groups.Create": `{"request_id":"1","name":"Lesson"}`,
		"Groups.Change": fmt.Sprintf(`{"conversation_id":%s,"details":{"custom_type":"booking"}}`, chat),
		"Users.Create":  `{"user_id":"mia","first_name":"Mia"}`,
		"Messages.Send": fmt.Sprintf(`{"request_id":"2","conversation_id":%s,"content":{"text":{"text":"Paid"}},"push":{"title":"Shop"}}`, chat),
	} {
		a.Post(t, method, request, app...).Want(t, 404, "until all nodes of the cluster are upgraded")
	}
	a.Post(t, "Users.Create", `{"user_id":"mia"}`, app...).Want(t, 200, "created")
	if epoch := b.syncAs(t, "ann", "").Epoch; epoch != "" {
		t.Errorf("the epoch is %q, although the old node would reject it", epoch)
	}
	b.MustCall(t, "ann", "Profiles.Change", `{"first_name":"Annabel"}`, &struct{}{})
	var found struct{ People []struct{} }
	b.MustCall(t, "ann", "Search.Members", fmt.Sprintf(`{"conversation_id":%s,"words":"annab"}`, chat), &found)
	if waits := a.hasWaitingTell(t, "NameIndex.Update"); !waits || len(found.People) != 1 {
		t.Errorf("a new name finds %d members, and its update of the index waits = %t; want 1 and true", len(found.People), waits)
	}
	b.MustCall(t, "ann", "Groups.Dissolve", request, &struct{}{})
	a.AwaitSettled()
	if !a.hasWaitingTell(t, "Messages.PurgePage") {
		t.Error("a tell of contract 2 has not waited")
	}

	c.restart(t)
	servertest.Eventually(t, "the tell has run", func() bool { return !a.hasWaitingTell(t, "Messages.PurgePage") })
	servertest.Eventually(t, "syncs have an epoch", func() bool { return b.syncAs(t, "ann", "").Epoch != "" })
	if _, parked, err := a.Host.Leading().DeadLetters(1); parked != 0 || err != nil {
		t.Errorf("there are %d dead letters (%v), want none", parked, err)
	}
}

func TestUpgrade_RestoreRefusesLogOfNewerBuild(t *testing.T) {
	t.Parallel()
	settings := []string{"backup.dir=" + t.TempDir()}
	s := startServer(t, t.TempDir(), settings...)
	chat := s.OpenDirect(t)
	s.awaitSafe(t)
	must(t, s.DB.Commit([]entity.Write{entity.ClusterRow("contract", binary.BigEndian.AppendUint32(nil, entity.Contract+1))}))
	s.SendText(t, "ann", chat, "after the upgrade")
	s.awaitSafe(t)
	cmd := cli.RestoreCmd{}
	cmd.Set = append(settings, "data_dir="+filepath.Join(t.TempDir(), "data"))
	cmd.KeyFiles = []string{s.Config.DefaultKeyFile()}
	servertest.WantError(t, "a restore", cmd.Execute(io.Discard, io.Discard), "a newer version of kith")
}
