package server_test

import (
	"fmt"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"kith.example/actors/pb"
	"kith.example/gateway/adminapi"
	"kith.example/internal/server/servertest"
)

func TestGroups_ExternalIDCreatesOneChatAcrossSets(t *testing.T) {
	t.Parallel()
	a, b := startTwoSets(t, "tenants.demo.profile=embedded")
	app := bearer(a.runKey(t, adminapi.KeysRequest{Create: "shop", Scopes: []string{"users", "moderate"}}, ""))
	users := []string{a.userIn(t, 0, "tutor"), a.userIn(t, 32, "pupil")}
	for _, id := range users {
		a.Post(t, "Users.Create", fmt.Sprintf(`{"user_id":%q,"first_name":"Sam"}`, id), app...).Want(t, 200, "created")
	}
	for booking := range 6 {
		request := fmt.Sprintf(`{"name":"Lesson","user_ids":[%q,%q],"details":{"external_id":"booking:%d"}}`, users[0], users[1], booking)
		var ids [4]string
		var created atomic.Int32
		var calls sync.WaitGroup
		for i, node := range []*testServer{a, b, a, b} {
			calls.Go(func() {
				reply := node.Post(t, "Groups.Create", request, app...).Want(t, 200, "conversation_id")
				ids[i] = reply.Field("conversation_id")
				if strings.Contains(reply.Text, `"created":true`) {
					created.Add(1)
				}
			})
		}
		calls.Wait()
		id := b.Post(t, "Groups.Get", fmt.Sprintf(`{"external_id":"booking:%d"}`, booking), app...).Want(t, 200, `"members":2`).Field("conversation_id")
		if ids != [4]string{id, id, id, id} || created.Load() != 1 {
			t.Errorf("the calls return %v with %d creations, want %s and 1", ids, created.Load(), id)
		}
	}
}

// The account budget is far smaller than the bookings, so the test also shows that the tenant has no user's quota.
func TestDialogs_InboxOf5000BookingsOpensWithOneCall(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	t.Parallel()
	const bookings, unreadEvery, workers = 5000, 50, 20
	s := startServer(t, t.TempDir(), "tenants.demo.profile=embedded",
		"tenants.demo.policy.requests_per_minute=0", // A call is charged for its duration, which depends on the machine's load.
		"tenants.demo.policy.key_requests_per_minute=0", "tenants.demo.policy.account_daily_write_bytes=65536")
	app := bearer(s.runKey(t, adminapi.KeysRequest{Create: "shop", Scopes: []string{"users", "moderate", "system"}}, ""))
	post := func(method, format string, args ...any) servertest.Response {
		reply := s.Post(t, method, fmt.Sprintf(format, args...), app...)
		for reply.StatusCode == http.StatusTooManyRequests { // Backpressure
			s.AwaitSettled()
			reply = s.Post(t, method, fmt.Sprintf(format, args...), app...)
		}
		return reply.Want(t, 200, "")
	}
	create := func(customType string, number int, isUnread bool) {
		id := post("Groups.Create", `{"name":"Lesson","user_ids":["tutor"],"details":{"external_id":"%s:%d","custom_type":%[1]q,"metadata":"paid"}}`,
			customType, number).Field("conversation_id")
		if isUnread {
			post("Messages.Send", `{"conversation_id":%s,"content":{"text":{"text":"Confirmed"}}}`, id)
		}
	}
	post("Users.Create", `{"user_id":"tutor","first_name":"Sam"}`)
	create("support", 0, true)
	var calls sync.WaitGroup
	for first := range workers {
		calls.Go(func() {
			for i := first; i < bookings; i += workers {
				create("booking", i, i%unreadEvery == 0)
			}
		})
	}
	calls.Wait()
	s.AwaitSettled()

	tutor := s.connect(t, "tutor", "phone")
	for tab, want := range map[string]int{"booking": 50, "support": 1} {
		var page pb.ListDialogsResponse
		must(t, tutor.Call(t.Context(), "Dialogs.List", &pb.ListDialogsRequest{CustomType: &tab, Limit: 50, TotalsByType: true, People: true}, &page))
		if len(page.Dialogs) != want || page.Partial {
			t.Errorf("the tab %s has %d chats with partial = %t, want %d", tab, len(page.Dialogs), page.Partial, want)
		}
		for _, d := range page.Dialogs {
			if details := d.Info.GetDetails(); !strings.HasPrefix(details.GetExternalId(), tab) || details.GetMetadata() != "paid" {
				t.Fatalf("the tab %s has a chat with the details %v", tab, details)
			}
		}
		var badges []string
		for _, of := range page.TotalsByType {
			badges = append(badges, fmt.Sprint(of.CustomType, " ", of.Totals.Unread))
		}
		if got, want := strings.Join(badges, ", "), "booking 100, support 1"; got != want {
			t.Errorf("the badges are %s, want %s", got, want)
		}
	}
}
