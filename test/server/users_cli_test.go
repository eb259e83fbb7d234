package server_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"path"
	"strings"
	"testing"

	"kith.example/gateway/adminapi"
	"kith.example/internal/cli"
	"kith.example/internal/server/servertest"
	"kith.example/internal/service/console"
)

func (s *testServer) userCommandFlags() cli.UserFlags {
	return cli.UserFlags{AdminFlags: s.adminFlags()}
}

func (s *testServer) userTarget(user string) cli.UserTarget {
	return cli.UserTarget{UserFlags: s.userCommandFlags(), User: user}
}

func outputOf(t testing.TB, cmd interface{ Execute(io.Writer) error }) string {
	t.Helper()
	var out bytes.Buffer
	must(t, cmd.Execute(&out))
	return out.String()
}

func (s *testServer) findUsers(t testing.TB, query string) string {
	t.Helper()
	return outputOf(t, &cli.UserFindCmd{UserListFlags: cli.UserListFlags{UserFlags: s.userCommandFlags()}, Query: []string{query}})
}

func (s *testServer) showUser(t *testing.T, user string) string {
	t.Helper()
	return outputOf(t, &cli.UserShowCmd{UserTarget: s.userTarget(user)})
}

// resetAccess runs kith user reset, and returns the link's ticket.
func (s *testServer) resetAccess(t *testing.T, user string) string {
	t.Helper()
	cmd := cli.UserResetCmd{UserTarget: s.userTarget(user), Yes: true}
	cmd.JSON = true
	var out bytes.Buffer
	must(t, cmd.Execute(nil, &out))
	var link console.ResetLink
	must(t, json.Unmarshal(out.Bytes(), &link))
	wantContains(t, "the link", link.URL, "/#/reset/")
	return path.Base(link.URL)
}

func (s *testServer) redeemResetLink(t *testing.T, ticket, password string) servertest.Response {
	t.Helper()
	return s.Post(t, "SignIn.Finish", fmt.Sprintf(`{%s,"proof":{"challenge":%q,"answer":%q}}`, installation, ticket, password))
}

func (s *testServer) auditedActions(t *testing.T) string {
	t.Helper()
	s.AwaitSettled()
	var page adminapi.AuditPage
	s.openConsole(t).request("/admin/audit", "{}", &page)
	var all strings.Builder
	for _, e := range page.Entries {
		fmt.Fprintf(&all, "[%s]", strings.Join(strings.Fields(e.Action+" "+e.Subject+" "+e.Detail), " "))
	}
	return all.String()
}

func TestUserFind_MatchesNamesAndAddresses(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir(), builtInAccounts, "tenants.demo.policy.member_directory=false")
	s.MustCall(t, "u1", "Profiles.Change", `{"first_name":"Zoë","last_name":"Lee"}`, new(any))
	s.MustCall(t, "u1", "Profiles.ClaimName", `{"username":"gardener"}`, new(any))
	s.MustCall(t, "u2", "Profiles.Change", `{"first_name":"Лена","last_name":"Garden"}`, new(any))
	key := s.runKey(t, adminapi.KeysRequest{Create: "shop", Scopes: allScopes}, "")
	s.Post(t, "Credentials.Add", `{"verified":"lena@example.org"}`, bearer(key, "u2")...).Want(t, 200, "")
	s.AwaitSettled()
	for query, want := range map[string]string{
		"zoe":              "u1",
		"lee ZO":           "u1",
		"лен":              "u2",
		"garde":            "u1 u2",
		"gardener":         "u1",
		"@Gardener":        "u1",
		"u2":               "u2",
		"Lena@Example.org": "u2",
		"zoe@example.org":  "",
		"@nobody":          "",
		"?!":               "",
	} {
		out := s.findUsers(t, query)
		for _, id := range []string{"u1", "u2"} {
			if got, want := strings.Count(out, "\n"+id), strings.Count(want, id); got != want {
				t.Errorf("%q finds %s %d times, want %d:\n%s", query, id, got, want, out)
			}
		}
	}
	wantContains(t, "the user", s.showUser(t, "lena@example.org"), "Лена Garden", "email l…@example.org", "token")
	wantContains(t, "the audit log", s.auditedActions(t), "[user.list search]", "[user.find u2]", "[user.view u2]", "!example.org", "!garde")
}

func TestUserFind_BoundsEachPage(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	t.Parallel()
	s := startWithAccounts(t, 10_500)
	var page console.Page[console.User]
	s.openConsole(t).request("/admin/users", `{"query":"p777"}`, &page)
	if len(page.Items) != 1 || page.Next == 0 {
		t.Errorf("the first page is %v, want the exact match and a cursor", page)
	}
	wantContains(t, "the search", s.findUsers(t, "nobody"), "no matching users", "!--after")
	wantContains(t, "the search", s.findUsers(t, "ann lee7777"), "\np7777 ")
	list := cli.UserListCmd{UserListFlags: cli.UserListFlags{UserFlags: s.userCommandFlags()}}
	wantContains(t, "the list", outputOf(t, &list), "--after")
	list.All = true
	if got := strings.Count(outputOf(t, &list), "\np"); got != 10_500 {
		t.Errorf("--all lists %d users, want 10500", got)
	}
}

func TestUserShow_EscapesDeviceNames(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir(), builtInAccounts)
	s.Post(t, "SignIn.Finish", `{"installation":{"secret":"twenty-two or more characters","app":"a\u001b[2Jb\nc"},"request_id":"1","sign_up":true,
		"proof":{"name":"gardener","answer":"correct horse"}}`).Want(t, 200, "")
	wantContains(t, "the user", s.showUser(t, "@gardener"), "a\uFFFD[2Jb⏎c", "!\x1b")
}

func TestUserInvite_RecordsWhoInvitedWhom(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir(), builtInAccounts, "tenants.demo.policy.sign_up=invited")
	invite := func(roles ...string) (created adminapi.OneTimeInvitation) {
		cmd := cli.UserInviteCmd{UserFlags: s.userCommandFlags(), Roles: roles, Days: 1}
		cmd.JSON = true
		must(t, json.Unmarshal([]byte(outputOf(t, &cmd)), &created))
		return created
	}
	signUp := func(name, link string) servertest.Response {
		return s.Post(t, "SignIn.Finish", fmt.Sprintf(`{%s,"request_id":%q,"sign_up":true,"invitation":{"link":%q},
			"proof":{"name":%q,"answer":"correct horse"}}`, installation, name, path.Base(link), name))
	}
	admin, revoked := invite("admin"), invite()
	outputOf(t, &cli.UserRevokeInvitationCmd{UserFlags: s.userCommandFlags(), ID: revoked.ID})
	wantContains(t, "the invitations", outputOf(t, &cli.UserInvitationsCmd{UserFlags: s.userCommandFlags()}), admin.ID, "admin", "!"+revoked.ID)
	signUp("stranger", revoked.URL).Want(t, 404, "invitation_invalid")

	gardener := signUp("gardener", admin.URL).Want(t, 200, "created")
	personal := s.Post(t, "PersonalLinks.Create", `{"request_id":"1"}`, bearer(gardener.Field("access_token"))...).Want(t, 200, "").Field("token")
	sailor := signUp("sailor", personal).Want(t, 200, "created")
	s.AwaitSettled()
	flat := func(user string) string { return strings.Join(strings.Fields(s.showUser(t, user)), " ") }
	wantContains(t, "the admin", flat("@gardener"), "Invited by: the operator", "Invited: "+sailor.Field("user_id"), "admin (inactive until")
	wantContains(t, "the friend", flat("@sailor"), "Invited by: "+gardener.Field("user_id"), "Invited: -")
}

func TestUser_SuspendsAndSignsOut(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir(), builtInAccounts)
	laptop := s.signInOn(t, "laptop", "gardener", "1", true)
	phone := s.signInOn(t, "phone", "gardener", "2", false)
	target := s.userTarget("@gardener")

	outputOf(t, &cli.UserSuspendCmd{UserTarget: target, Reason: "Left the team"})
	wantContains(t, "the user", s.showUser(t, "@gardener"), "suspended: Left the team")
	outputOf(t, &cli.UserReinstateCmd{UserTarget: target})
	s.Post(t, "Dialogs.Sync", `{}`, bearer(laptop.access)...).Want(t, 200, "")

	one := cli.UserSignOutCmd{UserTarget: target, Device: s.deviceIDOf(t, phone)}
	must(t, one.Execute(nil, io.Discard))
	wantContains(t, "the error", fmt.Sprint(one.Execute(nil, io.Discard)), "has no signed-in device")
	s.refreshOn(t, phone).Want(t, 401, "device_signed_out")
	all := cli.UserSignOutCmd{UserTarget: target, All: true}
	if err := all.Execute(strings.NewReader("\n"), io.Discard); err == nil {
		t.Error("all devices were signed out without a confirmation")
	}
	s.Post(t, "Devices.List", `{}`, bearer(laptop.access)...).Want(t, 200, `"method":"PASSWORD"`)
	must(t, all.Execute(strings.NewReader("yes\n"), io.Discard))
	s.refreshOn(t, laptop).Want(t, 401, "device_signed_out")
	audited := s.auditedActions(t)
	wantContains(t, "the audit log", audited, "[user.sign_out")
	for _, action := range []string{"[user.suspend", "[user.reinstate"} {
		if n := strings.Count(audited, action); n != 1 {
			t.Errorf("the audit log has %d entries for %s], want 1", n, action)
		}
	}
}

func TestUserReset_RemovesRolesAndTellsTheUser(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir(), builtInAccounts)
	s.signInOn(t, "laptop", "gardener", "1", true)
	outputOf(t, &cli.UserAddRoleCmd{UserTarget: s.userTarget("@gardener"), Roles: []string{"admin", "auditor"}})
	wantContains(t, "the roles", outputOf(t, &cli.UserRemoveRoleCmd{UserTarget: s.userTarget("@gardener"), Roles: []string{"auditor"}}), ": admin (")

	in := s.redeemResetLink(t, s.resetAccess(t, "@gardener"), "a brand new one").Want(t, 200, "access_token")
	wantContains(t, "the user", s.showUser(t, "@gardener"), "no roles")
	servertest.Eventually(t, "the notice arrives", func() bool {
		return strings.Contains(s.Post(t, "ServiceMessages.SecurityNotices", `{}`, bearer(in.Field("access_token"))...).Text, "reset access to your account")
	})
	wantContains(t, "the audit log", s.auditedActions(t), "[user.reset_access "+in.Field("user_id"), "[staff.remove")
}

func TestUserReset_NeedsBuiltInSignIn(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	s.MustCall(t, "ann", "Profiles.Change", `{"first_name":"Ann"}`, new(any))
	for user, want := range map[string]string{"ann": `accounts = "kith"`, "nobody": "no such user", "ann@example.org": "no such user"} {
		err := (&cli.UserResetCmd{UserTarget: s.userTarget(user), Yes: true}).Execute(nil, io.Discard)
		wantContains(t, "the error", fmt.Sprint(err), want)
	}
}

func TestUserReset_SurvivesRestore(t *testing.T) {
	f := newRestoreFixture(t)
	old := f.signIn(t, "laptop", "correct horse", true)
	at := f.mark(t)
	ticket := f.resetAccess(t, "@gardener")
	f.redeemResetLink(t, ticket, "a brand new one").Want(t, 200, "access_token")
	f.restore(t, at)

	f.Post(t, "Devices.List", `{}`, bearer(old.Field("access_token"))...).Want(t, 401, "")
	f.signIn(t, "phone", "correct horse", false).Want(t, 403, "password_incorrect")
	f.redeemResetLink(t, ticket, "yet another one").Want(t, 403, "reset_link_invalid")
	f.signIn(t, "phone", "a brand new one", false).Want(t, 200, "access_token")
}

func TestConsole_SaysIfCasesHaveNoStaff(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	s.MustCall(t, "bob", "Profiles.Change", `{"first_name":"Bob"}`, new(any))
	outputOf(t, &cli.UserAddRoleCmd{UserTarget: s.userTarget("bob"), Roles: []string{"admin"}})
	s.clientFor(t, "ann").call("Cases.Open", `{"request_id":"1","kind":"SUPPORT","text":"Help"}`)
	p := s.openConsole(t)
	p.await("/admin/overview", "Cases need review")
	wantContains(t, "the overview", p.request("/admin/overview", "{}"), "kith user add-role @USERNAME support", "!Staff review")
	outputOf(t, &cli.UserAddRoleCmd{UserTarget: s.userTarget("bob"), Roles: []string{"support"}})
	p.await("/admin/overview", "Staff review them in the web client")
}

// BenchmarkUserFind searches all users for a name that nobody has.
func BenchmarkUserFind(b *testing.B) {
	for _, people := range []int{10_000, 100_000} {
		s := startWithAccounts(b, people)
		b.Run(fmt.Sprint(people), func(b *testing.B) {
			for b.Loop() {
				s.findUsers(b, "nobody")
			}
		})
		s.Close(b)
	}
}
