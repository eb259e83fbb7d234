package main

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"kith.example/actors/cluster"
	"kith.example/actors/cluster/health"
	"kith.example/actors/entity"
	"kith.example/gateway/adminapi"
	"kith.example/loadtest"
)

const (
	nodeCount = 3 // per replica set
	logName   = "log"
	// waitTimeout limits each wait for the cluster. It is ample even on an overloaded machine.
	waitTimeout = 40 * time.Second
	// pollEvery is the polling interval of await, per replica set, because a status request probes all sets.
	pollEvery = 40 * time.Millisecond
)

// testbed holds the nodes and the network between them. After the first error its methods do
// nothing, so a fault needs no error handling.
type testbed struct {
	ctx      context.Context
	random   *rand.Rand
	log      *os.File // combined node and fault log
	dir      string   // contains the disks and namespaces
	bucket   []string // S3 settings; nil with one set
	token    func(user string) (string, error)
	syncer   *syncer // nil with one set
	leaders  []*node // of each set, as of the last awaitHealthy
	nodes    []*node
	gateways []*node
	load     *loadtest.Background
	roamer   *roamer // nil with one replica set
	err      error

	splitProposed atomic.Pointer[chan struct{}] // if set, closed when a node next logs proposingSplit
}

// open starts a single server, and grows it to a cluster. It returns the server that users connect to.
func (tb *testbed) open(dir string) (server *loadtest.Server, err error) {
	if tb.log, err = os.OpenFile(filepath.Join(dir, logName), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600); err != nil {
		return nil, err
	}
	tb.dir = filepath.Join(dir, "nodes")
	tb.run("mount", "--mkdir", "-t", "tmpfs", "nodes", tb.dir)
	tb.must(os.WriteFile("/proc/sys/net/ipv4/ip_forward", []byte("1"), 0))
	if *setCount > 1 {
		tb.bucket, err = loadtest.UnusedBucket(tb.dir)
		tb.must(err)
	}
	first := tb.newNode(entity.AllShards)
	first.start()
	tb.await("the first node to start", func() bool { return first.status().Node != "" })
	tb.token, err = loadtest.Tokens(first.DataDir)
	tb.must(err)
	first.Others = serversOf(tb.addNodes(first, nodeCount-1))
	first.Token = tb.token
	tb.awaitHealthy()
	server = &first.Server
	if *gatewayCount > 0 {
		server = tb.addGateways(*gatewayCount)
		tb.awaitHealthy()
	}
	return server, tb.err
}

// addNodes starts new nodes in member's replica set.
func (tb *testbed) addNodes(member *node, count int) (added []*node) {
	for range count {
		n := tb.newNode(member.shards)
		n.join(member)
		added = append(added, n)
	}
	return added
}

func serversOf(nodes []*node) (servers []*loadtest.Server) {
	for _, n := range nodes {
		servers = append(servers, &n.Server)
	}
	return servers
}

// processes returns the nodes, followed by the gateways.
func (tb *testbed) processes() []*node { return slices.Concat(tb.nodes, tb.gateways) }

func (tb *testbed) close() {
	if tb.err != nil {
		tb.ctx = context.WithoutCancel(tb.ctx) // A failed load cancels it.
		for _, n := range tb.nodes {
			tb.note("%s status: %+v", n.name, n.status())
		}
	}
	for _, n := range tb.processes() {
		n.thaw()
		n.kill()
	}
}

// inject runs one fault and waits for the cluster to recover fully.
func (tb *testbed) inject(number int, f fault, t *tally) error {
	tb.awaitHealthy()
	if tb.err != nil {
		return tb.err
	}
	leader := tb.leaders[tb.random.IntN(len(tb.leaders))]
	b := &injection{testbed: tb, leader: leader, victim: leader, leads: tb.random.IntN(2) == 0}
	if !b.leads {
		b.victim = tb.others(leader)[tb.random.IntN(nodeCount-1)]
	}
	tb.note("fault %d: %s at %s; %s leads", number, f.name, b.victim.name, leader.name)
	tb.must(tb.load.Mark())
	f.do(b)
	tb.note("fault %d is over; failover %v", number, b.failover)
	tb.awaitHealthy()
	if tb.err == nil {
		b.measure(f.name)
	}
	if tb.err != nil {
		return tb.err
	}
	t.of[f.name] = append(t.of[f.name], b)
	return nil
}

// awaitHealthy waits until all nodes report a healthy cluster, and agree on each set's shards and leader.
func (tb *testbed) awaitHealthy() {
	tb.await("all nodes and gateways to be ready, with one owner for each shard", func() bool {
		for i, n := range tb.nodes {
			status := n.status()
			var leaders []*node
			for _, set := range status.Sets {
				leaders = append(leaders, tb.byName(set.Leader))
			}
			if !health.IsHealthy(status, len(tb.nodes), nodeCount) || !tb.hasAllGateways(status) || !tb.hasExpectedOwners(status) ||
				slices.Contains(leaders, nil) || i > 0 && !slices.Equal(leaders, tb.leaders) ||
				slices.ContainsFunc(status.Nodes, func(n health.NodeStatus) bool { return n.DiskLow }) {
				return false
			}
			tb.leaders = leaders
		}
		return !slices.ContainsFunc(tb.gateways, func(g *node) bool { return !g.serves() })
	})
}

// compare checks that the stores are identical, like `kith cluster check`. It also fails if a node had to
// rebuild its search index, which is automatic but slow.
func (tb *testbed) compare() error {
	var c cluster.ComparisonResult
	tb.await("a comparison of all stores", func() bool {
		c = cluster.ComparisonResult{}
		return tb.nodes[0].Cluster(tb.ctx, adminapi.ClusterRequest{Do: adminapi.ClusterCheck}, &c) == nil &&
			!slices.ContainsFunc(c.BySet(), func(c cluster.ComparisonResult) bool { return c.Away != nil })
	})
	for _, c := range c.BySet() {
		if len(c.Groups) != 1 {
			tb.must(fmt.Errorf("the stores differ after entry %d: %v", c.Entry, c.Groups))
		}
	}
	if tb.countLogged("because=stale") > 0 {
		tb.must(errors.New("a search index was inconsistent with its store and had to be rebuilt"))
	}
	return tb.err
}

// copies returns the number of full store transfers, excluding the initial joins.
func (tb *testbed) copies() int {
	return tb.countLogged("snapshot installed") - (len(tb.nodes) - 1)
}

// countLogged counts the occurrences of text in the log.
func (tb *testbed) countLogged(text string) int {
	all, err := os.ReadFile(tb.log.Name())
	tb.must(err)
	return bytes.Count(all, []byte(text))
}

// byName returns the named node, or nil.
func (tb *testbed) byName(name string) *node {
	if i := slices.Index(namesOf(tb.nodes), name); i >= 0 {
		return tb.nodes[i]
	}
	return nil
}

// others returns the other nodes of a node's replica set.
func (tb *testbed) others(but *node) []*node {
	return slices.DeleteFunc(tb.setOf(but), func(n *node) bool { return n == but })
}

// await polls until done returns true. It fails on timeout or if a node exits unexpectedly.
func (tb *testbed) await(what string, done func() bool) {
	for end := time.Now().Add(waitTimeout); tb.err == nil && !done(); tb.sleep(pollEvery * time.Duration(*setCount)) {
		for _, n := range tb.processes() {
			if n.process != nil && n.ended() && !n.mayEnd {
				tb.must(fmt.Errorf("%s exited unexpectedly: %v", n.name, n.process.ProcessState))
			}
		}
		if time.Now().After(end) {
			tb.must(fmt.Errorf("timed out after %v waiting for %s", waitTimeout, what))
		}
	}
}

func (tb *testbed) sleep(d time.Duration) {
	select {
	case <-tb.ctx.Done():
		tb.must(context.Cause(tb.ctx))
	case <-time.After(d):
	}
}

// upTo sleeps for a random duration below d.
func (tb *testbed) upTo(d time.Duration) { tb.sleep(time.Duration(tb.random.Int64N(int64(d)))) }

func (tb *testbed) must(err error) { tb.err = cmp.Or(tb.err, err) }

func (tb *testbed) note(format string, args ...any) {
	_, _ = fmt.Fprintf(tb.log, "time=%s %s\n", time.Now().UTC().Format("2006-01-02T15:04:05.000Z"), fmt.Sprintf(format, args...)) // Logging is best effort.
}

func (tb *testbed) run(args ...string) { tb.runWithInput("", args...) }

func (tb *testbed) runWithInput(input string, args ...string) {
	if tb.err != nil {
		return
	}
	cmd := exec.Command(args[0], args[1:]...)
	cmd.Stdin = strings.NewReader(input)
	if out, err := cmd.CombinedOutput(); err != nil {
		tb.must(errors.Join(fmt.Errorf("%s: %s", cmd, bytes.TrimSpace(out)), err))
	}
}

// route is the connection from one node to another.
type route struct{ from, to *node }

// routesBetween returns the routes in both directions between n and each node in others.
func routesBetween(n *node, others ...*node) (routes []route) {
	for _, other := range others {
		routes = append(routes, route{n, other}, route{other, n})
	}
	return routes
}

// partition silently drops all packets on routes until heal is called. Client connections and connections
// dialed in the opposite direction are unaffected.
func (tb *testbed) partition(routes []route) (heal func()) {
	change := func(verb string) {
		var rules strings.Builder
		for _, w := range routes {
			fmt.Fprintf(&rules, "rule %s from %s to %s ipproto tcp dport %s blackhole\n", verb, w.from.ip, w.to.ip, clusterPort)
			fmt.Fprintf(&rules, "rule %s from %s to %s ipproto tcp sport %s blackhole\n", verb, w.to.ip, w.from.ip, clusterPort)
		}
		tb.runWithInput(rules.String(), "ip", "-batch", "-")
	}
	change("add")
	return func() { change("del") }
}
