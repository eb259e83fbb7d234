package easemob_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"kith/internal/service/easemob"
)

// budgetExemptions lists the endpoints, other than GET and DELETE, that an app over its budget can call. They store nothing, or
// use only the commands in test/server/testdata/budget_exemptions.txt.
var budgetExemptions = []string{
	// These read or deliver data without storing it.
	"POST users/batch/status", "POST metadata/user/get", "POST messages/chatrooms", "POST callbacks/storage/retry",
	// These sign users in, or protect them.
	"POST token", "PUT users/{user}/password", "POST users/{user}/blocks/users",
	// These moderate.
	"POST users/{user}/deactivate", "POST messages/msg_recall", "POST messages/recall",
	"PUT chatgroups/{id}", "POST chatgroups/{id}/announcement", "POST chatgroups/{id}/admin", "POST chatgroups/{id}/mute",
	"POST chatgroups/{id}/ban", "POST chatgroups/{id}/blocks/users", "POST chatgroups/{id}/blocks/users/{user}",
	"POST chatrooms/{id}/admin", "POST chatrooms/{id}/mute", "POST chatrooms/{id}/blocks/users", "POST chatrooms/{id}/blocks/users/{user}",
}

func TestBudget_CoversEveryEndpoint(t *testing.T) {
	t.Parallel()
	if now := time.Now().UTC(); now.Add(5*time.Minute).Day() != now.Day() {
		t.Skip("the daily budgets would reset during the test")
	}
	a := newApp(t)
	a.users("ann", "bob", "cat", "dan", "eve")
	const chat = `{"groupname":"Shop","name":"Shop","description":"Tea","public":true,"owner":"ann","members":["bob"]}`
	group := a.rest("POST chatgroups", chat).want(200, "").get("data.groupid")
	room := a.rest("POST chatrooms", chat).want(200, "").get("data.id")
	a.rest("POST users/eve/deactivate", "").want(200, "")
	a.server.AwaitSettled()
	a.admin("tenants/set", map[string]any{"tenant": a.name, "settings": map[string]string{"policy.tenant_daily_write_bytes": "4"}})

	bodies := map[string]string{
		"POST users":                       `{"username":"new","password":"123"}`,
		"PUT users/{user}":                 `{"nickname":"New"}`,
		"PUT metadata/user/{user}":         "sign=new",
		"POST chatrooms/{id}/announcement": `{"announcement":"New"}`,
		"POST chatgroups":                  chat,
		"POST chatrooms":                   chat,
		"PUT chatrooms/{id}":               `{"name":"New"}`,
		"POST chatgroups/{id}/users":       `{"usernames":["cat"]}`,
		"POST messages":                    `{"target_type":"users","target":["bob"],"from":"ann","msg":{"type":"txt","msg":"Hello"}}`,
		"POST messages/users":              `{"to":["bob"],"from":"ann",` + hello + `}`,
		"POST messages/chatgroups":         `{"to":["` + group + `"],"from":"ann",` + hello + `}`,
	}
	paths := strings.NewReplacer("chatgroups/{id}", "chatgroups/"+group, "chatrooms/{id}", "chatrooms/"+room, "{user}/activate", "eve/activate",
		"{user}", "cat", "{other}", "dan")
	for _, endpoint := range easemob.Endpoints() {
		if strings.HasPrefix(endpoint, "GET ") || strings.HasPrefix(endpoint, "DELETE ") || slices.Contains(budgetExemptions, endpoint) {
			continue
		}
		var got reply
		if endpoint == "POST chatfiles" {
			got = a.upload("content")
		} else {
			got = a.rest(paths.Replace(endpoint), bodies[endpoint])
		}
		if got.StatusCode != 429 || !strings.Contains(got.Text, "daily_storage_limit") || got.Header.Get("Retry-After") == "" {
			t.Errorf("%s = %d %s, want 429 with a retry time, or an entry in budgetExemptions", endpoint, got.StatusCode, strings.TrimSpace(got.Text))
		}
	}
}
