package main

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"kith/gateway/client"
)

// A fleet is a cluster of programs, with two people who talk through it.
type fleet struct {
	*testing.T
	dirs   [3]string
	nodes  [3]process
	tokens map[string]string
	here   string // the beginning of a request about their conversation
	said   int
}

func (f *fleet) start(i int, version string, set ...string) {
	f.nodes[i] = serve(f.T, f.dirs[i], version, append(set, fmt.Sprint("cluster.name=n", i), "log.level=error")...)
}

func (f *fleet) cluster(i int, args ...string) (string, error) {
	cmd := program(f.T, f.dirs[i], append(append([]string{"cluster"}, args...), "--addr", f.nodes[i].Internal)...)
	cmd.Stderr = nil
	out, err := cmd.Output()
	return string(out), err
}

// await repeats a command until it succeeds.
func (f *fleet) await(i int, args ...string) string {
	f.Helper()
	for end := time.Now().Add(time.Minute); ; time.Sleep(100 * time.Millisecond) {
		if out, err := f.cluster(i, args...); err == nil {
			return out
		} else if time.Now().After(end) {
			f.Fatalf("kith cluster %s: %v\n%s", args, err, out)
		}
	}
}

func (f *fleet) call(i int, user, method, request string) (string, error) {
	reply, err := client.Post(f.Context(), f.nodes[i].HTTP, f.tokens[user], method, []byte(request))
	return string(reply), err
}

func (f *fleet) want(i int, user, method, request, part string) string {
	f.Helper()
	reply, err := f.call(i, user, method, request)
	if err != nil || !strings.Contains(reply, part) {
		f.Fatalf("%s on n%d: %s, %v; want %q", method, i, reply, err, part)
	}
	return reply
}

// talk sends a message through each node, and reads it on the next one.
func (f *fleet) talk() {
	f.Helper()
	for i := range f.nodes {
		f.said++
		text := fmt.Sprintf(`"word %d"`, f.said)
		f.want(i, "ann", "Messages.Send", f.here+`,"content":{"text":{"text":`+text+`}}}`, "seq")
		f.want((i+1)%len(f.nodes), "bob", "Messages.History", f.here+"}", text)
	}
}

// replace does what the guide says for an upgrade.
func (f *fleet) replace(i int, version string) {
	f.Helper()
	f.nodes[i].stop()
	f.start(i, version)
	for i := range f.nodes {
		f.await(i, "status")
	}
	f.talk()
}

func newFleet(t *testing.T) *fleet {
	f := &fleet{T: t, dirs: [3]string{t.TempDir(), t.TempDir(), t.TempDir()}, tokens: map[string]string{}}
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
		f.tokens[user] = strings.TrimSpace(says(t, f.dirs[0], nil, "token", user))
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

// The upgrade stops half-way, with either version in the lead, and one node goes back before it is finished.
func TestAClusterIsUpgradedNodeByNode(t *testing.T) {
	f := newFleet(t)
	f.replace(1, current)
	if status := f.await(0, "lead", "n0"); !strings.Contains(status, "Finish the upgrade") {
		t.Errorf("the status does not mention the versions:\n%s", status)
	}
	if _, err := f.call(1, "ann", "Todos.Add", f.here+`,"text":"too early"}`); err == nil || !strings.Contains(err.Error(), "when all nodes are upgraded") {
		t.Errorf("a method that the leader does not know: %v", err)
	}
	f.await(0, "lead", "n1")
	f.want(1, "ann", "Todos.Add", f.here+`,"text":"sweep"}`, "seq") // The others store rows and events that they do not know.
	f.talk()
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
		says(t, f.dirs[i], []string{"problems: 0"}, "verify")
	}
}
