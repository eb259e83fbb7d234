package server_test

import (
	"fmt"
	"io"
	"testing"
	"time"

	"kith.example/actors/cluster/membership"
	"kith.example/actors/pb"
	"kith.example/internal/cli"
	"kith.example/internal/server/servertest"
)

func (s *testServer) recoverSet(t *testing.T, acceptDataLoss bool) error {
	t.Helper()
	flags := servertest.Flags(s.Dir, "cluster.name="+s.Config.Cluster.Name, "log.level=error")
	return (&cli.ClusterRecoverCmd{Flags: flags, Yes: true, AcceptDataLoss: acceptDataLoss}).Execute(nil, io.Discard)
}

func TestSetsRecover_LosesOnlyWhatTheSurvivorLacks(t *testing.T) {
	t.Parallel()
	a, b := startTwoSets(t)
	survivor := b.addLearner(t, "c")
	d := b.addLearner(t, "d")
	servertest.Eventually(t, "the second set has three voters", func() bool { return a.Host.Status().Sets[1].Spare == 1 })
	localID, ann, _ := a.openDirectIn(t, 0, 0, 0)
	remoteID, cat, dan := a.openDirectIn(t, 32, 32, 0)
	erased := a.userIn(t, 32, "eve")
	a.MustCall(t, erased, "Profiles.Change", `{"first_name":"Eve"}`, &struct{}{})
	b.SendText(t, cat, remoteID, "0")
	b.AwaitSettled()
	must(t, survivor.Host.CatchUp())
	survivor.Close(t)
	servertest.WantError(t, "a set with a majority", survivor.recoverSet(t, true), "is working")

	phone := a.connect(t, dan, "phone")
	lostSeq := b.SendText(t, cat, remoteID, "lost")
	nextEvent[pb.MessageSent](t, a, phone.events)
	synced := phone.sync(t, "")
	token := synced.Token
	known := phone.Positions()
	b.erase(t, erased)
	kept := a.SendText(t, ann, localID, "kept")
	b.Close(t)
	d.Close(t)
	servertest.Eventually(t, "the set is down", func() bool { return a.Host.Status().Sets[1].Leader == "" })
	servertest.WantError(t, "a survivor that lags", survivor.recoverSet(t, false), "--accept-data-loss")
	must(t, survivor.recoverSet(t, true))
	survivor = survivor.restart(t).awaitReady(t)

	servertest.Receive(t, phone.ended)
	servertest.Eventually(t, "the erasures are applied again", func() bool { return !survivor.Host.RolledBack() && a.Host.OtherSets.Available(32) })
	if seq := a.SendText(t, cat, remoteID, "after"); seq != lostSeq {
		t.Fatalf("the next message has seq %d, want that of the lost one, %d", seq, lostSeq)
	}
	if seq := a.SendText(t, ann, localID, "after"); seq != kept+1 {
		t.Errorf("the other set continues at seq %d, want %d", seq, kept+1)
	}
	a.wantLost(t, dan, remoteID, lostSeq, synced.Epoch, true)
	a.wantLost(t, dan, remoteID, lostSeq-1, synced.Epoch, false)
	a.wantLost(t, dan, remoteID, lostSeq, a.syncAs(t, dan, "").Epoch, false)
	a.wantLost(t, ann, localID, kept+1, synced.Epoch, false)
	phone = dialDevice(t, a.Socket, a.DeviceToken(t, dan, "phone", time.Hour), known)
	for channel, at := range phone.Positions() {
		if isRecovered := channel == fmt.Sprint("c:", remoteID); isRecovered == (at.Epoch == known[channel].Epoch) {
			t.Errorf("%s has the epoch %q, and had %q; want a new one only in the recovered set", channel, at.Epoch, known[channel].Epoch)
		}
	}
	if !phone.sync(t, token).Reset_ {
		t.Error("a sync token from before the recovery is still accepted")
	}
	if card, err := a.Call(dan, "People.Get", fmt.Sprintf(`{"user_ids":[%q]}`, erased)); err == nil {
		wantContains(t, "the card of a user who was erased in the lost period", card, `"gone":true`)
	} else {
		t.Error(err)
	}

	if old, err := tryStartNode(t, d.Dir, d.Config.Cluster.Name); err == nil && !membership.IsRemoved(old.awaitFailure(t)) {
		t.Error("an old member did not stop as removed")
	}
	e := survivor.addLearner(t, "e")
	e.SendText(t, cat, remoteID, "with a new node")
	survivor.wantEqualStores(t, 2)
}
