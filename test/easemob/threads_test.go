package easemob_test

import (
	"fmt"
	"strings"
	"testing"

	"kith.example/internal/server/servertest"
)

// threadRequest sends a message to the group, and returns the body of a request that creates a thread on it.
func (c testChat) threadRequest(name, owner string) string {
	c.t.Helper()
	message := fmt.Sprintf(`{"from":"ann","to":["%s"],"type":"txt","body":{"msg":"root"}}`, c.id)
	root := c.rest("POST messages/chatgroups", message).want(200, "").get("data." + c.id)
	return fmt.Sprintf(`{"group_id":%s,"msg_id":"%s","name":%q,"owner":%q}`, c.id, root, name, owner)
}

func (c testChat) createThread(name, owner string) (id, request string) {
	c.t.Helper()
	request = c.threadRequest(name, owner)
	return c.rest("POST thread", request).want(200, "").get("data.thread_id"), request
}

func TestThreads_Manage(t *testing.T) {
	g := newTestGroup(t)
	id, create := g.createThread("Lunch", "bob")
	thread := testChat{g.app, id, "thread/" + id}
	thread.check("group_thread", []step{
		{call: "POST thread", body: create, status: 403, want: `{"error":"group_error"}`},
		{call: "POST thread", body: strings.Replace(create, `"bob"`, `"cat"`, 1), status: 404},
		{call: "POST thread", body: strings.Replace(create, "Lunch", strings.Repeat("a", 65), 1), status: 400},
		{call: "PUT $CHAT", body: `{"name":"Dinner"}`, want: `{"data":{"name":"Dinner"}}`},
		{call: "GET $CHAT/users", want: `{"data":{"affiliations":["bob"]}}`},
		{call: "POST $CHAT/users", body: `{"usernames":["ann","cat"]}`, want: `{"data":{"status":"ok"}}`},
		{call: "GET $CHAT/users", want: `{"data":{"affiliations":["bob","ann"]}}`},
		{call: "POST messages/chatgroups", body: `{"from":"bob","to":["$ID"],"type":"txt","body":{"msg":"Pizza"},"is_thread":true}`},
		{call: "Messages.History", as: "ann", body: thisChat, want: `{"events":[{"by":"bob"}]}`},
		{call: "GET thread", want: `{"entities":[{"id":"$ID"}]}`},
		{call: "GET threads/user/ann", want: `{"entities":[{"id":"$ID","name":"Dinner","owner":"bob","groupId":"` + g.id + `"}]}`},
		{call: "DELETE $CHAT/users", body: `{"usernames":["ann","cat"]}`, want: `{"entities":[{"user":"ann","result":true},{"user":"cat","result":false}]}`},
		{call: "GET threads/chatgroups/" + g.id + "/user/ann", want: `{"entities":[]}`},
		{call: "GET threads/chatgroups/" + g.id + "/user/bob", want: `{"entities":[{"id":"$ID"}]}`},
		{call: "DELETE $CHAT", want: `{"data":{"status":"ok"}}`},
		{call: "GET $CHAT/users", status: 404},
		{call: "GET thread", want: `{"entities":[]}`},
		{call: "DELETE thread/" + g.id, status: 404},
		{call: "POST thread", body: create, want: `{"data":{"thread_id":"$ID"}}`},
	})
}

func TestThreads_RepliesAreInTheHistory(t *testing.T) {
	g := newTestGroup(t)
	thread, _ := g.createThread("Lunch", "bob")
	reply := fmt.Sprintf(`{"from":"bob","to":["%s"],"type":"txt","body":{"msg":"Pizza"},"is_thread":true}`, thread)
	id := g.rest("POST messages/chatgroups", reply).want(200, "").get("data." + thread)
	record, ok := g.history()[id]
	if !ok {
		t.Fatalf("the history lacks the reply %s", id)
	}
	record.want(200, `{"chat_type":"groupchat","from":"bob","to":"`+thread+`"}`)
}

func TestThreads_PagesCoverAllGroups(t *testing.T) {
	first := newTestGroup(t)
	second := testChat{app: first.app, id: first.rest("POST chatgroups", `{"groupname":"Two","owner":"ann"}`).want(200, "").get("data.groupid")}
	want := map[string]bool{}
	for _, g := range []testChat{first, first, first, second, second} {
		id, _ := g.createThread("Topic", "ann")
		want[id] = true
	}
	for _, path := range []string{"thread", "threads/user/ann"} {
		servertest.Eventually(t, path+" lists each thread once", func() bool {
			var pages string
			for cursor := ""; ; {
				page := first.rest("GET "+path+"?limit=2&cursor="+cursor, "").want(200, "")
				pages += page.Text
				if !strings.Contains(page.Text, `"properties":{"cursor"`) {
					break
				}
				cursor = page.get("properties.cursor")
			}
			for id := range want {
				if strings.Count(pages, `"id":"`+id+`"`) != 1 {
					return false
				}
			}
			return true
		})
	}
}
