package server_test

import (
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"

	"kith.example/gateway/adminapi"
	"kith.example/internal/server/servertest"
)

var invitedServer = []string{
	"tenants.demo.profile=standard",
	"tenants.demo.accounts=kith",
	"tenants.demo.policy.password_sign_up=true",
}

func tokenOfLink(link string) string {
	_, token, _ := strings.Cut(link, "/#/invite/")
	return token
}

func (s *testServer) signUpWith(t *testing.T, username, token string) servertest.Response {
	const request = `{"installation":{"secret":"the installation secret of %s"},"request_id":"1","sign_up":true,` +
		`"proof":{"name":%[1]q,"answer":"correct horse"},"invitation":{"link":%q}}`
	return s.Post(t, "SignIn.Finish", fmt.Sprintf(request, username, token))
}

func TestInvitations_OneOfManyWinsFirstAccount(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir(), invitedServer...)
	token := tokenOfLink(s.Operator.FirstAdminLinks()["demo"])
	s.Close(t)
	s = startServer(t, s.Dir, invitedServer...)
	if again := tokenOfLink(s.Operator.FirstAdminLinks()["demo"]); token == "" || again != token {
		t.Fatalf("the link's token is %q after a restart, and was %q", again, token)
	}
	s.Post(t, "SignIn.Methods", `{}`).Want(t, 200, `"invited"`)
	s.Post(t, "InvitePreviews.Get", `{"link":"`+token+`"}`).Want(t, 200, `"admin"`)

	replies := make([]servertest.Response, 4)
	var racing sync.WaitGroup
	for i := range replies {
		racing.Go(func() { replies[i] = s.signUpWith(t, fmt.Sprint("racer_", i), token) })
	}
	racing.Wait()
	var winners []string
	for _, reply := range replies {
		if reply.StatusCode == http.StatusOK {
			winners = append(winners, reply.Field("user_id"))
		} else {
			reply.Want(t, 404, "invitation_invalid")
		}
	}
	if len(winners) != 1 {
		t.Fatalf("winners = %v, want one", winners)
	}
	s.AwaitSettled()
	var staff adminapi.Staff
	s.openConsole(t).request("/admin/staff", "{}", &staff)
	if len(staff.Members) != 1 || staff.Members[0].User != winners[0] || len(staff.Members[0].Roles) != 5 {
		t.Errorf("staff = %v, want %s with every role", staff.Members, winners[0])
	}
	s.Post(t, "InvitePreviews.Get", `{"link":"`+token+`"}`).Want(t, 404, "invite_not_found")
	if links := s.Operator.FirstAdminLinks(); len(links) != 0 {
		t.Errorf("links = %v, want none", links)
	}
}

func TestInvitations_OperatorCreatesListsAndRevokes(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir(), invitedServer...)
	console := s.openConsole(t)
	var kept, revoked adminapi.OneTimeInvitation
	console.request("/admin/invitations/create", `{}`, &kept)
	console.request("/admin/invitations/create", `{"roles":["moderator"],"days":1}`, &revoked)
	console.request("/admin/invitations/revoke", `{"id":"`+revoked.ID+`"}`)
	var list adminapi.Invitations
	console.request("/admin/invitations", `{}`, &list)
	if len(list.Invitations) != 1 || list.Invitations[0].ID != kept.ID || list.Invitations[0].URL != "" {
		t.Errorf("invitations = %v, want %s without its URL", list.Invitations, kept.ID)
	}
	s.signUpWith(t, "eve_fox", tokenOfLink(revoked.URL)).Want(t, 404, "invitation_invalid")
	s.signUpWith(t, "eve_fox", "").Want(t, 403, "invitation_required")
	s.signUpWith(t, "ann_lee", tokenOfLink(kept.URL)).Want(t, 200, "created")
}
