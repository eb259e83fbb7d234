package server_test

import (
	"fmt"
	"strings"
	"sync"
	"testing"

	"kith.example/gateway/adminapi"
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
		var ids, created [4]string
		var calls sync.WaitGroup
		for i, node := range []*testServer{a, b, a, b} {
			calls.Go(func() {
				reply := node.Post(t, "Groups.Create", request, app...).Want(t, 200, "conversation_id")
				ids[i] = reply.Field("conversation_id")
				created[i] = reply.Field("created")
			})
		}
		calls.Wait()
		id := b.Post(t, "Groups.Get", fmt.Sprintf(`{"external_id":"booking:%d"}`, booking), app...).Want(t, 200, `"members":2`).Field("conversation_id")
		if ids != [4]string{id, id, id, id} || strings.Count(fmt.Sprint(created), "true") != 1 {
			t.Errorf("the calls return %v with created = %v, want %s and one creation", ids, created, id)
		}
	}
}
