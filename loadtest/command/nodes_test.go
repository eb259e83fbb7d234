package command

import (
	"encoding/json"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"kith.example/internal/cli"
	"kith.example/internal/server/servertest"
	"kith.example/loadtest"
)

func TestLoadNodes_SurvivesNodeLoss(t *testing.T) {
	t.Parallel()
	a, b, c := startCluster(t)
	addrs := []string{a.WebSocketAddr(), b.WebSocketAddr(), c.WebSocketAddr()}
	direct := LoadDirectCmd{
		loadFlags: loadFlags{
			Addr:        strings.Join(addrs, ","),
			DataDir:     a.Dir,
			reportFlags: reportFlags{JSON: filepath.Join(t.TempDir(), "report"), NoProgress: true},
		},
		messageFlags: messageFlags{InFlight: 4, Size: 128, Duration: time.Second, protocolFlag: protocolFlag{"json"}}, nodeFlags: nodeFlags{Nodes: 1}, Users: 2,
	}
	must(t, direct.Run())
	text, err := os.ReadFile(direct.JSON)
	must(t, err)
	r := &loadtest.Report{}
	must(t, json.Unmarshal(text, r))
	if r.Parameters.Nodes != 3 {
		t.Errorf("the report has %d nodes, want 3", r.Parameters.Nodes)
	}

	server, err := direct.runningNodes()
	must(t, err)
	plan, err := direct.plan("steady")
	must(t, err)
	plan.Users = 16
	plan.Pace = 2 * time.Millisecond
	load, _, err := loadtest.StartBackground(t.Context(), server, plan)
	must(t, err)
	for i := range 40 {
		if i == 20 {
			a.Close(t)
		}
		_, err := load.LongestStall()
		must(t, err)
	}
	r, err = load.End(t.Context())
	must(t, err)
	if r.Moves.Ended == 0 {
		t.Errorf("the moves are %+v, want some after ended connections", r.Moves)
	}
}

func TestLoadNodes_WarnsOfPartialUsage(t *testing.T) {
	t.Parallel()
	a, b, _ := startCluster(t)
	direct := LoadDirectCmd{
		loadFlags: loadFlags{
			Addr:        a.WebSocketAddr(),
			Internal:    a.adminFlags().Addr,
			DataDir:     a.Dir,
			reportFlags: reportFlags{JSON: filepath.Join(t.TempDir(), "report"), NoProgress: true},
		},
		messageFlags: messageFlags{InFlight: 1, Size: 128, Duration: time.Second, protocolFlag: protocolFlag{"json"}}, nodeFlags: nodeFlags{Nodes: 1}, Users: 2,
	}
	must(t, direct.Run())
	text, err := os.ReadFile(direct.JSON)
	must(t, err)
	r := &loadtest.Report{}
	must(t, json.Unmarshal(text, r))
	if r.Parameters.Nodes != 3 || !strings.Contains(string(text), "only 1 of the cluster's 3 nodes") {
		t.Errorf("the report has %d nodes, and warns %q", r.Parameters.Nodes, r.Warnings)
	}
	if r.Fsyncs != nil && *r.Fsyncs < r.Acked/20 { // A log entry holds at most two messages.
		t.Errorf("%d fsyncs for %d messages", *r.Fsyncs, r.Acked)
	}
	direct.Addr = b.WebSocketAddr()
	servertest.WantError(t, "the listener of another node", direct.Run(), "saw none of the connections")
}

// startCluster starts three nodes and waits until all of them are voters.
func startCluster(t *testing.T) (a, b, c *testServer) {
	t.Helper()
	start := func(name string, set ...string) *testServer {
		s, err := servertest.StartNode(t, t.TempDir(), name, set...)
		must(t, err)
		return &testServer{s}
	}
	join := func(name string) *testServer {
		invitation, err := a.Host.Invite(servertest.UniqueAddr())
		must(t, err)
		return start(name, "cluster.listen="+servertest.UniqueAddr(), "cluster.join="+invitation)
	}
	a = start("a", "listen.ws="+servertest.UniqueAddr()) // Clients keep dialing this address after the node stops.
	b, c = join("b"), join("c")
	for _, s := range []*testServer{a, b, c} {
		servertest.Eventually(t, "the cluster is healthy", func() bool {
			return (&cli.ClusterStatusCmd{ClusterFlags: cli.ClusterFlags{AdminFlags: s.adminFlags()}}).Execute(io.Discard) == nil
		})
	}
	return a, b, c
}
