package easemob_test

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/internal/service/easemob"
)

// The test calls the host directly, because rate limits and password hashing would keep the calls from racing.
func TestUserQuota_IsExactUnderRace(t *testing.T) {
	t.Parallel()
	a := newApp(t, "policy.tenant_users=12")
	a.users("ann", "bob")
	caller := entity.KeyCaller(a.server.Tenants.WithAppKey("acme", "chat").Number, "shop", "")
	reasons := make([]string, 1000)
	var wg sync.WaitGroup
	for i := range reasons {
		call, _ := a.server.Host.Registry.NewInternalCall(caller, &pb.CreateUserRequest{UserId: fmt.Sprint("user", i)})
		wg.Go(func() {
			for {
				_, err := a.server.Host.Await(call)
				if refusal := entity.Public(err); refusal == nil {
					return
				} else if refusal.Code != entity.Overloaded {
					reasons[i] = refusal.Reason
					return
				}
			}
		})
	}
	wg.Wait()
	tally := map[string]int{}
	for _, reason := range reasons {
		tally[reason]++
	}
	if tally[""] != 10 || tally["tenant_user_quota_exceeded"] != 990 {
		t.Errorf("results = %v, want 10 successes and 990 quota errors", tally)
	}
	a.native("", "Users.List", "").want(200, `{"total":12}`)
}

func TestDirectory_DeletionFreesQuota(t *testing.T) {
	t.Parallel()
	a := newApp(t, "policy.tenant_users=2", "policy.tenant_groups=1")
	a.users("ann", "bob")
	const full, cat, chat = `{"error":"resource_limited"}`, `{"username":"cat","password":"123"}`, `{"name":"team","owner":"ann"}`
	group := a.rest("POST chatgroups", chat).want(200, "").get("data.groupid")
	a.run("error", []step{
		{call: "POST users", body: cat, status: 429, want: full},
		{call: "POST token", body: `{"grant_type":"inherit","username":"cat","autoCreateUser":true}`, status: 429, want: full},
		{call: "POST chatgroups", body: chat, status: 429, want: full},
		{call: "POST chatrooms", body: chat, status: 429, want: full},
		{call: "DELETE users/bob"},
		{call: "DELETE chatgroups/" + group},
		{call: "Users.List", want: `{"users":[{"user_id":"ann"}],"total":1}`},
		{call: "POST users", body: cat},
		{call: "POST chatrooms", body: chat},
		{call: "Rooms.List", want: `{"rooms":[{"name":"team","owner_id":"ann"}]}`},
	})
}

func TestGuide_MatchesRoutes(t *testing.T) {
	t.Parallel()
	guide, err := os.ReadFile("../../docs/easemob.md")
	must(t, err)
	rows := regexp.MustCompile("(?m)^\\| `([A-Z]+ \\S+)` \\| (Yes|No) \\|")
	params := regexp.MustCompile(`\{\w+\}`)
	routes := strings.Split(params.ReplaceAllString(strings.Join(easemob.Endpoints(), "\n"), "1"), "\n")
	a := newApp(t)
	for _, row := range rows.FindAllStringSubmatch(params.ReplaceAllString(string(guide), "1"), -1) {
		switch i := slices.Index(routes, row[1]); {
		case row[2] == "No":
			a.rest(row[1], "").want(501, `{"error":"not_implemented"}`)
		case i < 0:
			t.Errorf("the guide lists %s as supported, but it has no route", row[1])
		default:
			routes = slices.Delete(routes, i, i+1)
		}
	}
	if len(routes) > 0 {
		t.Errorf("the guide does not list these routes as supported: %q", routes)
	}
}
