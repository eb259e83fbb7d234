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
	"time"

	"kith/actors/cluster"
	"kith/gateway/httpapi"
	"kith/loadtest"
)

const (
	nodeCount = 3
	logName   = "log"
	// waitTimeout bounds every wait for the cluster. A starved machine needs a fraction of it.
	waitTimeout = 40 * time.Second
	// pollEvery is how often the nodes are asked meanwhile.
	pollEvery = 40 * time.Millisecond
)

// testbed holds the nodes and the network between them. After the first error its methods do
// nothing, so a fault needs no error handling.
type testbed struct {
	ctx    context.Context
	random *rand.Rand
	log    *os.File // of all nodes, and of the faults
	nodes  []*node
	load   *loadtest.Background
	err    error
}

// open starts a single server, and grows it to a cluster.
func (tes *testbed) open(dir string) (server *loadtest.Server, err error) {
	if tes.log, err = os.OpenFile(filepath.Join(dir, logName), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600); err != nil {
		return nil, err
	}
	dir = filepath.Join(dir, "nodes")
	tes.run("mount", "--mkdir", "-t", "tmpfs", "nodes", dir)
	tes.must(os.WriteFile("/proc/sys/net/ipv4/ip_forward", []byte("1"), 0))
	for i := range nodeCount {
		tes.nodes = append(tes.nodes, tes.newNode(dir, i+1))
	}
	first := tes.nodes[0]
	first.start()
	tes.await("the first node to start", func() bool { return first.status().Node != "" })
	for _, n := range tes.nodes[1:] {
		n.join(first)
		first.Others = append(first.Others, &n.Server)
	}
	tes.awaitHealthy()
	token, err := loadtest.Tokens(first.DataDir)
	for _, n := range tes.nodes {
		n.Token = token
	}
	return &first.Server, cmp.Or(tes.err, err)
}

func (tes *testbed) close() {
	for _, n := range tes.nodes {
		n.thaw()
		n.kill()
	}
}

// inject lets one fault happen, and waits until nothing is left of it.
func (tes *testbed) inject(number int, f fault, t *tally) error {
	leader := tes.awaitHealthy()
	if tes.err != nil {
		return tes.err
	}
	b := &injection{testbed: tes, leader: leader, victim: leader, leads: tes.random.IntN(2) == 0}
	if !b.leads {
		b.victim = tes.others(leader)[tes.random.IntN(nodeCount-1)]
	}
	tes.note("fault %d: %s at %s; %s leads", number, f.name, b.victim.name, leader.name)
	tes.must(tes.load.Mark())
	f.do(b)
	tes.note("fault %d is over; failover %v", number, b.failover)
	if tes.awaitHealthy(); tes.err == nil {
		tes.must(tes.load.Drain())
	}
	if tes.err != nil {
		for _, n := range tes.nodes {
			tes.note("%s says %+v", n.name, n.status())
		}
		return tes.err
	}
	t.add(f.name, b)
	return nil
}

// awaitHealthy waits until each node says that all serve, with the same leader, which it returns.
func (tes *testbed) awaitHealthy() (leader *node) {
	tes.await("all nodes to serve", func() bool {
		leader = nil
		for _, n := range tes.nodes {
			status := n.status()
			if !loadtest.IsClusterHealthy(status, nodeCount) || leader != nil && leader.name != status.Leader ||
				slices.ContainsFunc(status.Nodes, func(n cluster.NodeStatus) bool { return n.DiskLow }) {
				return false
			}
			leader = tes.nodes[slices.IndexFunc(tes.nodes, func(n *node) bool { return n.name == status.Leader })]
		}
		return true
	})
	return leader
}

// compare does what `kith cluster check` does. It also looks for a loss that nodes mend by themselves, but slowly.
func (tes *testbed) compare() error {
	var c cluster.ComparisonResult
	tes.await("a comparison of all stores", func() bool {
		c = cluster.ComparisonResult{}
		return tes.nodes[0].Cluster(tes.ctx, httpapi.ClusterRequest{Do: httpapi.ClusterCheck}, &c) == nil && c.Away == nil
	})
	if len(c.Groups) != 1 {
		tes.must(fmt.Errorf("the stores differ after entry %d: %v", c.Entry, c.Groups))
	}
	if tes.countLogged("because=stale") > 0 {
		tes.must(errors.New("a search index did not fit its store, and was built anew"))
	}
	return tes.err
}

// copies returns how many copies of the store were fetched, apart from those at the beginning.
func (tes *testbed) copies() int {
	return tes.countLogged("the copy of the store is complete") - (nodeCount - 1)
}

// countLogged returns how often the nodes have logged a text.
func (tes *testbed) countLogged(text string) int {
	all, err := os.ReadFile(tes.log.Name())
	tes.must(err)
	return bytes.Count(all, []byte(text))
}

func (tes *testbed) others(but *node) []*node {
	return slices.DeleteFunc(slices.Clone(tes.nodes), func(n *node) bool { return n == but })
}

// await waits for a condition. It fails if a node ends that has no reason to.
func (tes *testbed) await(what string, done func() bool) {
	for end := time.Now().Add(waitTimeout); tes.err == nil && !done(); tes.sleep(pollEvery) {
		for _, n := range tes.nodes {
			if n.process != nil && n.ended() && !n.mayEnd {
				tes.must(fmt.Errorf("%s has ended by itself: %v", n.name, n.process.ProcessState))
			}
		}
		if time.Now().After(end) {
			tes.must(fmt.Errorf("waited %v for %s", waitTimeout, what))
		}
	}
}

func (tes *testbed) sleep(d time.Duration) {
	select {
	case <-tes.ctx.Done():
		tes.must(context.Cause(tes.ctx))
	case <-time.After(d):
	}
}

// upTo waits for a random time.
func (tes *testbed) upTo(d time.Duration) { tes.sleep(time.Duration(tes.random.Int64N(int64(d)))) }

func (tes *testbed) must(err error) { tes.err = cmp.Or(tes.err, err) }

func (tes *testbed) note(format string, args ...any) {
	_, _ = fmt.Fprintf(tes.log, "time=%s %s\n", time.Now().UTC().Format("2006-01-02T15:04:05.000Z"), fmt.Sprintf(format, args...)) // It only explains.
}

func (tes *testbed) run(args ...string) { tes.runWithInput("", args...) }

// runWithInput runs a command with an input.
func (tes *testbed) runWithInput(input string, args ...string) {
	if tes.err != nil {
		return
	}
	cmd := exec.Command(args[0], args[1:]...)
	cmd.Stdin = strings.NewReader(input)
	if out, err := cmd.CombinedOutput(); err != nil {
		tes.must(errors.Join(fmt.Errorf("%s: %s", cmd, bytes.TrimSpace(out)), err))
	}
}

// route is the connection from one node to another.
type route struct{ from, to *node }

// routesBetween returns the ways between a node and some others.
func routesBetween(n *node, others ...*node) (ways []route) {
	for _, other := range others {
		ways = append(ways, route{n, other}, route{other, n})
	}
	return ways
}

// partition drops all packets of some ways, without telling anybody, until the returned function is called. The connections that
// are made in the other direction go on, and so do those of people.
func (tes *testbed) partition(ways []route) (mend func()) {
	change := func(verb string) {
		var rules strings.Builder
		for _, w := range ways {
			fmt.Fprintf(&rules, "rule %s from %s to %s ipproto tcp dport %s blackhole\n", verb, w.from.ip, w.to.ip, clusterPort)
			fmt.Fprintf(&rules, "rule %s from %s to %s ipproto tcp sport %s blackhole\n", verb, w.to.ip, w.from.ip, clusterPort)
		}
		tes.runWithInput(rules.String(), "ip", "-batch", "-")
	}
	change("add")
	return func() { change("del") }
}
