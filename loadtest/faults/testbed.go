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
	// patience bounds every wait for the cluster. A starved machine needs a fraction of it.
	patience = 40 * time.Second
	// pollEvery is how often the nodes are asked meanwhile.
	pollEvery = 40 * time.Millisecond
)

// A site is the nodes, and the network between them. After its first error its methods do nothing, so a fault reads like a script.
type site struct {
	ctx    context.Context
	random *rand.Rand
	log    *os.File // of all nodes, and of the faults
	nodes  []*node
	load   *loadtest.Steady
	err    error
}

// open starts a single server, and grows it to a cluster.
func (s *site) open(dir string) (server *loadtest.Server, err error) {
	if s.log, err = os.OpenFile(filepath.Join(dir, logName), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600); err != nil {
		return nil, err
	}
	dir = filepath.Join(dir, "nodes")
	s.run("mount", "--mkdir", "-t", "tmpfs", "nodes", dir)
	s.must(os.WriteFile("/proc/sys/net/ipv4/ip_forward", []byte("1"), 0))
	for i := range nodeCount {
		s.nodes = append(s.nodes, s.newNode(dir, i+1))
	}
	first := s.nodes[0]
	first.start()
	s.await("the first node to start", func() bool { return first.status().Node != "" })
	for _, n := range s.nodes[1:] {
		n.join(first)
		first.Others = append(first.Others, &n.Server)
	}
	s.whole()
	token, err := loadtest.Tokens(first.DataDir)
	for _, n := range s.nodes {
		n.Token = token
	}
	return &first.Server, cmp.Or(s.err, err)
}

func (s *site) close() {
	for _, n := range s.nodes {
		n.thaw()
		n.kill()
	}
}

// try lets one fault happen, and waits until nothing is left of it.
func (s *site) try(number int, f fault, t *tally) error {
	leader := s.whole()
	if s.err != nil {
		return s.err
	}
	b := &blow{site: s, leader: leader, victim: leader, leads: s.random.IntN(2) == 0}
	if !b.leads {
		b.victim = s.others(leader)[s.random.IntN(nodeCount-1)]
	}
	s.note("fault %d: %s at %s; %s leads", number, f.name, b.victim.name, leader.name)
	s.must(s.load.Mark())
	f.do(b)
	s.note("fault %d is over; failover %v", number, b.failover)
	if s.whole(); s.err == nil {
		s.must(s.load.Settle())
	}
	if s.err != nil {
		for _, n := range s.nodes {
			s.note("%s says %+v", n.name, n.status())
		}
		return s.err
	}
	t.add(f.name, b)
	return nil
}

// whole waits until each node says that all serve, with the same leader, which it returns.
func (s *site) whole() (leader *node) {
	s.await("all nodes to serve", func() bool {
		leader = nil
		for _, n := range s.nodes {
			status := n.status()
			if !loadtest.Whole(status, nodeCount) || leader != nil && leader.name != status.Leader ||
				slices.ContainsFunc(status.Nodes, func(n cluster.NodeStatus) bool { return n.DiskLow }) {
				return false
			}
			leader = s.nodes[slices.IndexFunc(s.nodes, func(n *node) bool { return n.name == status.Leader })]
		}
		return true
	})
	return leader
}

// compare does what `kith cluster check` does. It also looks for a loss that nodes mend by themselves, but slowly.
func (s *site) compare() error {
	var c cluster.ComparisonResult
	s.await("a comparison of all stores", func() bool {
		c = cluster.ComparisonResult{}
		return s.nodes[0].Cluster(s.ctx, httpapi.ClusterRequest{Do: httpapi.ClusterCheck}, &c) == nil && c.Away == nil
	})
	if len(c.Groups) != 1 {
		s.must(fmt.Errorf("the stores differ after entry %d: %v", c.Entry, c.Groups))
	}
	if s.said("because=stale") > 0 {
		s.must(errors.New("a search index did not fit its store, and was built anew"))
	}
	return s.err
}

// copies returns how many copies of the store were fetched, apart from those at the beginning.
func (s *site) copies() int { return s.said("the copy of the store is complete") - (nodeCount - 1) }

// said returns how often the nodes have logged a text.
func (s *site) said(text string) int {
	all, err := os.ReadFile(s.log.Name())
	s.must(err)
	return bytes.Count(all, []byte(text))
}

func (s *site) others(but *node) []*node {
	return slices.DeleteFunc(slices.Clone(s.nodes), func(n *node) bool { return n == but })
}

// await waits for a condition. It fails if a node ends that has no reason to.
func (s *site) await(what string, done func() bool) {
	for end := time.Now().Add(patience); s.err == nil && !done(); s.sleep(pollEvery) {
		for _, n := range s.nodes {
			if n.process != nil && n.ended() && !n.mayEnd {
				s.must(fmt.Errorf("%s has ended by itself: %v", n.name, n.process.ProcessState))
			}
		}
		if time.Now().After(end) {
			s.must(fmt.Errorf("waited %v for %s", patience, what))
		}
	}
}

func (s *site) sleep(d time.Duration) {
	select {
	case <-s.ctx.Done():
		s.must(context.Cause(s.ctx))
	case <-time.After(d):
	}
}

// upTo waits for a random time.
func (s *site) upTo(d time.Duration) { s.sleep(time.Duration(s.random.Int64N(int64(d)))) }

func (s *site) must(err error) { s.err = cmp.Or(s.err, err) }

func (s *site) note(format string, args ...any) {
	_, _ = fmt.Fprintf(s.log, "time=%s %s\n", time.Now().UTC().Format("2006-01-02T15:04:05.000Z"), fmt.Sprintf(format, args...)) // It only explains.
}

func (s *site) run(args ...string) { s.feed("", args...) }

// feed runs a command with an input.
func (s *site) feed(input string, args ...string) {
	if s.err != nil {
		return
	}
	cmd := exec.Command(args[0], args[1:]...)
	cmd.Stdin = strings.NewReader(input)
	if out, err := cmd.CombinedOutput(); err != nil {
		s.must(errors.Join(fmt.Errorf("%s: %s", cmd, bytes.TrimSpace(out)), err))
	}
}

// A way is what one node connects to another.
type way struct{ from, to *node }

// both returns the ways between a node and some others.
func both(n *node, others ...*node) (ways []way) {
	for _, other := range others {
		ways = append(ways, way{n, other}, way{other, n})
	}
	return ways
}

// cut drops all packets of some ways, without telling anybody, until the returned function is called. The connections that
// are made in the other direction go on, and so do those of people.
func (s *site) cut(ways []way) (mend func()) {
	change := func(verb string) {
		var rules strings.Builder
		for _, w := range ways {
			fmt.Fprintf(&rules, "rule %s from %s to %s ipproto tcp dport %s blackhole\n", verb, w.from.ip, w.to.ip, clusterPort)
			fmt.Fprintf(&rules, "rule %s from %s to %s ipproto tcp sport %s blackhole\n", verb, w.to.ip, w.from.ip, clusterPort)
		}
		s.feed(rules.String(), "ip", "-batch", "-")
	}
	change("add")
	return func() { change("del") }
}
