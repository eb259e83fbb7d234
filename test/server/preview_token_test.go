package server_test

import (
	"errors"
	"testing"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/gateway/client"
)

func TestPreviewToken_ReadsOnlyEncryptedDataUntilSignOut(t *testing.T) {
	t.Parallel()
	s, ann, bob, group := startEncryptedGroup(t)
	plain := &pb.CreateGroupResponse{}
	bob.call("Groups.Create", &pb.CreateGroupRequest{RequestId: "plain", Name: "Plain"}, plain)
	issued := &pb.PreviewTokenResponse{}
	bob.call("Keys.PreviewToken", &pb.PreviewTokenRequest{}, issued)
	want := func(token, method string, req proto.Message, reason string) {
		t.Helper()
		refused := &client.Error{}
		err := client.PostProto(t.Context(), s.HTTPURL(), token, method, req, &pb.AckMailboxResponse{})
		errors.As(err, &refused)
		if refused.Reason != reason || (err == nil) != (reason == "") {
			t.Errorf("%s: %v, want the reason %q", method, err, reason)
		}
	}
	mailbox := &pb.ReadMailboxRequest{Address: bob.Address()}
	want(issued.Token, "Mailbox.Read", mailbox, "")
	want(issued.Token, "Keys.Get", &pb.GetKeysRequest{UserIds: []string{"ann"}}, "")
	want(issued.Token, "Messages.History", &pb.HistoryRequest{ConversationId: group}, "")
	want(issued.Token, "Messages.History", &pb.HistoryRequest{ConversationId: plain.ConversationId}, "chat_not_encrypted")
	want(issued.Token, "Mailbox.Ack", &pb.AckMailboxRequest{Address: bob.Address()}, "preview_token_denied")
	want(issued.Token, "Keys.PreviewToken", &pb.PreviewTokenRequest{}, "preview_token_denied")
	want(issued.Token+"!", "Mailbox.Read", mailbox, "preview_token_invalid")
	for _, forge := range []func(*pb.PreviewGrant){
		func(g *pb.PreviewGrant) { g.UserId = ann.User() },
		func(g *pb.PreviewGrant) { g.ExpiresAt++ },
		func(g *pb.PreviewGrant) { g.Tenant++ },
		func(g *pb.PreviewGrant) { g.Mac = nil },
	} {
		grant, _ := entity.ParsePreviewToken(issued.Token)
		forge(grant)
		want(entity.FormatPreviewToken(grant), "Keys.Get", &pb.GetKeysRequest{UserIds: []string{"ann"}}, "preview_token_invalid")
	}
	bob.call("Devices.SignOut", &pb.SignOutDeviceRequest{Which: &pb.SignOutDeviceRequest_DeviceId{DeviceId: "phone"}}, &pb.SignOutDeviceResponse{})
	want(issued.Token, "Messages.History", &pb.HistoryRequest{ConversationId: group}, "preview_token_invalid")
}
