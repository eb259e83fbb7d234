package server_test

import (
	"encoding/json"
	"math"
	"testing"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/pb"
)

// checkTotalsFollowWrites changes a direct chat of two devices, and reads the recipient's totals after each change.
func checkTotalsFollowWrites(t *testing.T, sender, recipient *tcpDevice, in json.Number) {
	t.Helper()
	number, err := in.Int64()
	must(t, err)
	id := uint64(number)
	wantTotals := func(after string, want *pb.UnreadTotals) {
		t.Helper()
		var list pb.ListDialogsResponse
		must(t, recipient.Call(t.Context(), "Dialogs.List", &pb.ListDialogsRequest{Totals: true}, &list))
		list.Totals.Requests = 0
		if !proto.Equal(list.Totals, want) {
			t.Fatalf("after %s, totals = %v, want %v", after, list.Totals, want)
		}
	}
	var sent pb.SendResponse
	for i := range uint64(3) {
		must(t, sender.Call(t.Context(), "Messages.Send", &pb.SendRequest{ConversationId: id, Content: pb.TextContent("hello")}, &sent))
		wantTotals("a message", &pb.UnreadTotals{Unread: i + 1, Dialogs: 1})
	}
	must(t, recipient.Call(t.Context(), "Dialogs.SetMuted", &pb.SetMutedRequest{ConversationId: id, Until: math.MaxInt32 * 1000}, &pb.SetMutedResponse{}))
	wantTotals("muting", &pb.UnreadTotals{UnreadMuted: 3, DialogsMuted: 1})
	must(t, recipient.Call(t.Context(), "Dialogs.SetMuted", &pb.SetMutedRequest{ConversationId: id}, &pb.SetMutedResponse{}))
	must(t, recipient.Call(t.Context(), "Receipts.MarkRead", &pb.MarkReadRequest{ConversationId: id, Seq: sent.Seq}, &pb.MarkReadResponse{}))
	wantTotals("reading", &pb.UnreadTotals{})
}

func TestDialogs_TotalsAreCurrentOnFollowerAndGateway(t *testing.T) {
	t.Parallel()
	a, b, _ := startCluster(t)
	g := a.startGateway(t, "g", a.inviteGateways(t))
	id := a.OpenDirect(t)
	a.AwaitSettled()
	checkTotalsFollowWrites(t, b.connect(t, "ann", "phone"), b.connect(t, "bob", "phone"), id)
	checkTotalsFollowWrites(t, g.connect(t, "ann", "tablet"), g.connect(t, "bob", "tablet"), id)
}

func TestDialogs_TotalsAreCurrentAcrossSplit(t *testing.T) {
	t.Parallel()
	a := startNode(t, t.TempDir(), "a")
	id, ann, bob := a.openDirectIn(t, 32, 0, 0)
	a.AwaitSettled()
	checkTotalsFollowWrites(t, a.connect(t, ann, "phone"), a.connect(t, bob, "phone"), id)
	b := a.splitOff(t, "b")
	checkTotalsFollowWrites(t, b.connect(t, ann, "tablet"), a.connect(t, bob, "tablet"), id)
}
