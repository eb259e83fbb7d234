package features_test

import (
	"testing"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/test/featuretest"
)

func TestInvitations_ErasureForgetsWhoInvitedWhom(t *testing.T) {
	t.Parallel()
	for erased, ownRows := range map[string]int{"the-inviter": 1, "the-invitee": 1} {
		s := featuretest.NewServer(t, newServer(t).Registry)
		s.SetLimit("sign_up", "invited")
		inviter := s.SignUp("the-inviter")
		link := featuretest.Do[*pb.CreatePersonalLinkResponse](s, inviter, "PersonalLinks.Create", &pb.CreatePersonalLinkRequest{})
		signUp, _ := s.Registry.NewInternalCall(entity.UserCaller(inviter.Tenant, "the-invitee", "phone"), &pb.SignUpByNameRequest{
			Username:   "bob_ray",
			Password:   &pb.Credential{Method: pb.Credential_PASSWORD, Name: "p"},
			Invitation: &pb.SignUpInvitation{Link: link.Token},
		})
		if _, err := s.Call(signUp); err != nil {
			t.Fatal(err)
		}
		if got := s.CountRows("InvitationTie"); got != 2 {
			t.Fatalf("ties = %d, want 2", got)
		}
		featuretest.Do[*pb.DeleteAccountResponse](s, entity.KeyCaller(inviter.Tenant, "shop", erased), "Accounts.Delete", &pb.DeleteAccountRequest{UserId: erased})
		s.WaitAndSettle(0)
		// The erased user's own rows stay, because this server has no erasure list.
		if ties, rows := s.CountRows("InvitationTie"), s.CountRowsWith(erased); ties != 1 || rows != ownRows {
			t.Errorf("after erasing %s: %d ties and %d rows with the ID, want 1 and %d", erased, ties, rows, ownRows)
		}
	}
}
