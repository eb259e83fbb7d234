package main

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"kith.example/gateway/client"
)

// testCluster is a cluster of server processes, with two users who chat through it.
type testCluster struct {
	*testing.T
	dirs   [3]string
	nodes  [3]process
	tokens map[string]string
	here   string // the JSON prefix of a request for their conversation
	said   int
}

func (c *testCluster) start(i int, version string, set ...string) {
	c.nodes[i] = serve(c.T, c.dirs[i], version, append(set, fmt.Sprint("cluster.name=n", i), "log.level=error")...)
}

func (c *testCluster) cluster(i int, args ...string) (string, error) {
	cmd := program(c.T, c.dirs[i], append(append([]string{"cluster"}, args...), "--addr", c.nodes[i].Internal)...)
	cmd.Stderr = nil
	out, err := cmd.Output()
	return string(out), err
}

// await repeats a command until it succeeds.
func (c *testCluster) await(i int, args ...string) string {
	c.Helper()
	for end := time.Now().Add(time.Minute); ; time.Sleep(100 * time.Millisecond) {
		if out, err := c.cluster(i, args...); err == nil {
			return out
		} else if time.Now().After(end) {
			c.Fatalf("kith cluster %s: %v\n%s", args, err, out)
		}
	}
}

func (c *testCluster) call(i int, user, method, request string) (string, error) {
	reply, err := client.Post(c.Context(), c.nodes[i].HTTP, c.tokens[user], method, []byte(request))
	return string(reply), err
}

func (c *testCluster) want(i int, user, method, request, part string) string {
	c.Helper()
	reply, err := c.call(i, user, method, request)
	if err != nil || !strings.Contains(reply, part) {
		c.Fatalf("%s on n%d: %s, %v; want %q", method, i, reply, err, part)
	}
	return reply
}

// exchangeMessages sends a message through each node, and reads it on the next one.
func (c *testCluster) exchangeMessages() {
	c.Helper()
	for i := range c.nodes {
		c.said++
		text := fmt.Sprintf(`"word %d"`, c.said)
		c.want(i, "ann", "Messages.Send", c.here+`,"content":{"text":{"text":`+text+`}}}`, "seq")
		c.want((i+1)%len(c.nodes), "bob", "Messages.History", c.here+"}", text)
	}
}

// replace restarts node i with another version, as in a rolling upgrade, and checks that the cluster still works.
func (c *testCluster) replace(i int, version string) {
	c.Helper()
	c.nodes[i].stop()
	c.start(i, version)
	for i := range c.nodes {
		c.await(i, "status")
	}
	c.exchangeMessages()
}

func newTestCluster(t *testing.T) *testCluster {
	f := &testCluster{T: t, dirs: [3]string{t.TempDir(), t.TempDir(), t.TempDir()}, tokens: map[string]string{}}
	f.start(0, earlier)
	for i := 1; i < len(f.nodes); i++ {
		var invitation struct{ Join string }
		if err := json.Unmarshal([]byte(f.await(0, "invite", "--json", "--listen", "127.0.0.1:0")), &invitation); err != nil {
			t.Fatal(err)
		}
		f.start(i, earlier, "cluster.listen=127.0.0.1:0", "cluster.join="+invitation.Join)
	}
	for i := range f.nodes {
		f.await(i, "status")
	}
	for _, user := range []string{"ann", "bob"} {
		f.tokens[user] = strings.TrimSpace(wantOutput(t, f.dirs[0], nil, "token", user))
	}
	f.want(1, "bob", "Directs.Open", `{"user_id":"ann"}`, "")
	var direct struct {
		ID json.Number `json:"conversation_id"`
	}
	if err := json.Unmarshal([]byte(f.want(2, "ann", "Directs.Open", `{"user_id":"bob"}`, "")), &direct); err != nil {
		t.Fatal(err)
	}
	f.here = `{"conversation_id":` + direct.ID.String()
	return f
}

// A cluster with mixed versions works with a leader of either version, and a node can be rolled back mid-upgrade.
func TestCluster_RollingUpgrade(t *testing.T) {
	f := newTestCluster(t)
	f.replace(1, current)
	if status := f.await(0, "lead", "n0"); !strings.Contains(status, "Finish the upgrade") {
		t.Errorf("the status does not mention the versions:\n%s", status)
	}
	if _, err := f.call(1, "ann", "Todos.Add", f.here+`,"text":"too early"}`); err == nil || !strings.Contains(err.Error(), "when all nodes are upgraded") {
		t.Errorf("a method that the leader does not know: %v", err)
	}
	f.await(0, "lead", "n1")
	f.want(1, "ann", "Todos.Add", f.here+`,"text":"sweep"}`, "seq") // The older nodes store unknown rows and events.
	f.exchangeMessages()
	f.replace(1, earlier)
	for i := range f.nodes {
		f.replace(i, current)
	}
	for i := range f.nodes {
		f.want(i, "bob", "Todos.List", f.here+"}", "sweep")
	}
	if out := f.await(0, "check"); !strings.Contains(out, "n0, n1, n2 are equal") {
		t.Errorf("kith cluster check says %s", out)
	}
	for i, n := range f.nodes {
		n.stop()
		wantOutput(t, f.dirs[i], []string{"problems: 0"}, "verify")
	}
}
