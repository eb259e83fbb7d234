package easemob_test

import (
	"slices"
	"strings"
	"testing"

	"kith.example/internal/server/servertest"
	"kith.example/internal/service/easemob"
)

// budgetExemptions lists the endpoints, other than GET, that an app over its budget can call. They store nothing, or
// use only the commands in test/server/testdata/budget_exemptions.txt.
var budgetExemptions = []string{
	// These read or deliver data without storing it.
	"POST users/batch/status", "POST metadata/user/get", "POST messages/chatrooms", "POST callbacks/storage/retry",
	// These sign users in, or protect them.
	"POST token", "PUT users/{user}/password", "POST users/{user}/blocks/users",
	// This uses the command that also deletes attributes, and stores at most 2 KiB per user.
	"PUT metadata/user/{user}",
	// These moderate.
	"POST users/{user}/deactivate", "POST messages/msg_recall", "POST messages/recall",
	"PUT chatgroups/{id}", "POST chatgroups/{id}/announcement", "POST chatgroups/{id}/admin", "POST chatgroups/{id}/mute",
	"POST chatgroups/{id}/ban", "POST chatgroups/{id}/blocks/users", "POST chatgroups/{id}/blocks/users/{user}",
	"POST chatrooms/{id}/admin", "POST chatrooms/{id}/mute", "POST chatrooms/{id}/blocks/users", "POST chatrooms/{id}/blocks/users/{user}",
}

// budgetDeletions lists the DELETE endpoints that must succeed for an app over its budget, in the order of the test's calls.
// "DELETE chatrooms/{id}/ban" and "DELETE thread/{id}/users" are refused, because they change a setting and delete no content.
var budgetDeletions = []string{
	"DELETE thread/{id}", "DELETE metadata/user/{user}", "DELETE users/{user}/contacts/users/{other}", "DELETE users/{user}/blocks/users/{other}",
	"DELETE chatgroups/{id}/admin/{user}", "DELETE chatgroups/{id}/mute/{user}", "DELETE chatgroups/{id}/blocks/users/{user}",
	"DELETE chatgroups/{id}/ban", "DELETE chatgroups/{id}/users/{user}", "DELETE chatgroups/{id}",
	"DELETE chatrooms/{id}/admin/{user}", "DELETE chatrooms/{id}/mute/{user}", "DELETE chatrooms/{id}/blocks/users/{user}",
	"DELETE chatrooms/{id}", "DELETE users/{user}",
}

const shopChat = `{"groupname":"Shop","name":"Shop","description":"Tea","public":true,"owner":"ann","members":["bob"]}`

// newBudgetApp returns an app with five users, a group and a room.
func newBudgetApp(t *testing.T) (a *app, group, room string) {
	t.Helper()
	servertest.AvoidMidnight(t)
	a = newApp(t)
	a.users("ann", "bob", "cat", "dan", "eve")
	group = a.rest("POST chatgroups", shopChat).want(200, "").get("data.groupid")
	room = a.rest("POST chatrooms", shopChat).want(200, "").get("data.id")
	return a, group, room
}

func (a *app) exhaustBudget() {
	a.t.Helper()
	a.server.AwaitSettled()
	a.admin("tenants/set", map[string]any{"tenant": a.name, "settings": map[string]string{"policy.tenant_daily_write_bytes": "4"}})
}

func TestBudget_AllowsDeletions(t *testing.T) {
	t.Parallel()
	a, group, room := newBudgetApp(t)
	thread, _ := testChat{app: a, id: group}.createThread("Tea", "bob")
	a.rest("PUT metadata/user/bob", "sign=old").want(200, "")
	a.rest("POST users/bob/contacts/users/cat", "").want(200, "")
	a.rest("POST users/bob/blocks/users", `{"usernames":["dan"]}`).want(200, "")
	a.rest("POST chatgroups/"+group+"/users", `{"usernames":["cat","dan"]}`).want(200, "")
	for _, chat := range []string{"chatgroups/" + group, "chatrooms/" + room} {
		a.rest("POST "+chat+"/admin", `{"newadmin":"bob"}`).want(200, "")
		a.rest("POST "+chat+"/mute", `{"usernames":["cat"],"mute_duration":-1}`).want(200, "")
		a.rest("POST "+chat+"/blocks/users/dan", "").want(200, "")
		a.rest("POST "+chat+"/ban", "").want(200, "")
	}
	a.exhaustBudget()

	paths := strings.NewReplacer("chatgroups/{id}", "chatgroups/"+group, "chatrooms/{id}", "chatrooms/"+room, "thread/{id}", "thread/"+thread, "mute/{user}", "mute/cat",
		"blocks/users/{user}", "blocks/users/dan", "blocks/users/{other}", "blocks/users/dan", "{user}", "bob", "{other}", "cat")
	for _, endpoint := range budgetDeletions {
		got := a.rest(paths.Replace(endpoint), "")
		if got.StatusCode != 200 || strings.Contains(got.Text, `"result":false`) {
			t.Errorf("%s = %d %s, want success", endpoint, got.StatusCode, strings.TrimSpace(got.Text))
		}
	}
}

func TestBudget_CoversEveryEndpoint(t *testing.T) {
	t.Parallel()
	a, group, room := newBudgetApp(t)
	a.rest("POST users/eve/deactivate", "").want(200, "")
	mutedRoom := a.rest("POST chatrooms", shopChat).want(200, "").get("data.id")
	emptyGroup := a.rest("POST chatgroups", shopChat).want(200, "").get("data.groupid")
	a.rest("POST chatrooms/"+mutedRoom+"/ban", "").want(200, "")
	thread, _ := testChat{app: a, id: group}.createThread("Tea", "bob")
	newThread := testChat{app: a, id: group}.threadRequest("Coffee", "bob")
	a.exhaustBudget()

	bodies := map[string]string{
		"POST users":                       `{"username":"new","password":"123"}`,
		"PUT users/{user}":                 `{"nickname":"New"}`,
		"POST chatrooms/{id}/announcement": `{"announcement":"New"}`,
		"POST chatgroups":                  shopChat,
		"POST chatrooms":                   shopChat,
		"PUT chatrooms/{id}":               `{"name":"New"}`,
		"POST chatgroups/{id}/users":       `{"usernames":["cat"]}`,
		"POST thread":                      newThread,
		"PUT thread/{id}":                  `{"name":"New"}`,
		"POST thread/{id}/users":           `{"usernames":["ann"]}`,
		"DELETE thread/{id}/users":         `{"usernames":["bob"]}`,
		"POST messages":                    `{"target_type":"users","target":["bob"],"from":"ann","msg":{"type":"txt","msg":"Hello"}}`,
		"POST messages/users/import":       `{"target":"bob","from":"ann",` + hello + `}`,
		"POST messages/chatgroups/import":  `{"target":"` + emptyGroup + `","from":"ann",` + hello + `}`,
		"POST messages/users":              `{"to":["bob"],"from":"ann",` + hello + `}`,
		"POST messages/chatgroups":         `{"to":["` + group + `"],"from":"ann",` + hello + `}`,
	}
	paths := strings.NewReplacer("chatgroups/{id}", "chatgroups/"+group, "chatrooms/{id}", "chatrooms/"+room, "{user}/activate", "eve/activate",
		"thread/{id}", "thread/"+thread, "DELETE chatrooms/{id}", "DELETE chatrooms/"+mutedRoom, "{user}", "cat", "{other}", "dan")
	for _, endpoint := range easemob.Endpoints() {
		if strings.HasPrefix(endpoint, "GET ") || slices.Contains(budgetDeletions, endpoint) || slices.Contains(budgetExemptions, endpoint) {
			continue
		}
		var got reply
		if endpoint == "POST chatfiles" {
			got = a.upload("content")
		} else {
			got = a.rest(paths.Replace(endpoint), bodies[endpoint])
		}
		if got.StatusCode != 429 || !strings.Contains(got.Text, "daily_storage_limit") || got.Header.Get("Retry-After") == "" {
			t.Errorf("%s = %d %s, want 429 with a retry time, or an entry in budgetExemptions or budgetDeletions", endpoint, got.StatusCode, strings.TrimSpace(got.Text))
		}
	}
}
