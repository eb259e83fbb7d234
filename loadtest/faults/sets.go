package main

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"kith.example/actors/cluster/health"
	"kith.example/actors/entity"
	"kith.example/gateway/adminapi"
	"kith.example/loadtest"
)

// setFaults are added to the faults if the testbed has several replica sets.
var setFaults = []fault{
	{"kill-leaders", 4, func(i *injection) { i.killAll(i.leaders) }},
	{"kill-set", 3, func(i *injection) { i.killAll(i.setOf(i.victim)) }},
	{"kill-set-long", 1, func(i *injection) {
		i.duration = long
		i.killAll(i.setOf(i.victim))
	}},
	{"cut-from-sets", 5, func(i *injection) { i.cutFromSets(i.victim) }},
	{"cut-set", 4, func(i *injection) { i.cutFromSets(i.setOf(i.victim)...) }},
	{"cut-from-sets-long", 2, func(i *injection) {
		i.duration = long
		i.cutFromSets(i.victim)
	}},
	{"cut-set-long", 1, func(i *injection) {
		i.duration = long
		i.cutFromSets(i.setOf(i.victim)...)
	}},
}

func (i *injection) killAll(victims []*node) {
	i.leads = true
	i.restart(victims, i.duration)
}

// restart kills the victims, and starts them again after at least the given time.
func (tb *testbed) restart(victims []*node, after time.Duration) {
	for _, n := range victims {
		n.kill()
	}
	tb.sleep(after)
	tb.upTo(election)
	for _, n := range victims {
		n.start()
	}
}

// cutFromSets partitions nodes of the victim's set from all other sets.
func (i *injection) cutFromSets(nodes ...*node) {
	var routes []route
	for _, n := range i.nodes {
		if n.shards != i.victim.shards {
			routes = append(routes, routesBetween(n, nodes...)...)
		}
	}
	defer i.partition(routes)()
	i.sleep(i.duration)
	i.upTo(2 * election)
}

// setOf returns the nodes of member's replica set.
func (tb *testbed) setOf(member *node) []*node { return tb.owners(member.shards) }

func (tb *testbed) owners(shards entity.ShardRange) []*node {
	return slices.DeleteFunc(slices.Clone(tb.nodes), func(n *node) bool { return n.shards != shards })
}

// hasExpectedOwners reports whether s assigns exactly the expected shards to each node. The expected ranges
// never overlap, so if this holds for every node's status, each shard has one owner.
func (tb *testbed) hasExpectedOwners(s health.Status) bool {
	listed := map[string]string{}
	for _, set := range s.Sets {
		for _, n := range set.Nodes {
			listed[n.Name] += set.Shards // A node in two sets matches no range.
		}
	}
	return !slices.ContainsFunc(tb.nodes, func(n *node) bool { return listed[n.name] != n.shards.String() })
}

// grow splits the cluster until it has the requested number of sets.
func (tb *testbed) grow(t *tally) error {
	if *setCount > 1 {
		tb.syncer = tb.newSyncer()
	}
	for _, shards := range loadtest.PlanSplits(*setCount) {
		if err := tb.split(shards, t); err != nil {
			return fmt.Errorf("split shards %v: %w", shards, err)
		}
	}
	return nil
}

// split adds learners to the set that owns shards, and splits it under load, with all checks.
func (tb *testbed) split(shards entity.ShardRange, t *tally) error {
	voters := tb.owners(shards)
	learners := tb.addNodes(voters[0], nodeCount)
	tb.awaitHealthy()
	if tb.err != nil {
		return tb.err
	}
	h := tb.record()
	defer h.stop()
	tb.syncer.beforeSplits = append(tb.syncer.beforeSplits, tb.syncer.mark())
	i := &injection{testbed: tb, leader: tb.byName(voters[0].status().Leader)}
	name := "split"
	req := adminapi.ClusterRequest{Do: adminapi.ClusterSplit, Set: shards.First, Onto: namesOf(learners)}
	request := func() error { return voters[0].Cluster(tb.ctx, req, new(any)) }
	tb.note("splitting shards %v onto %v", shards, req.Onto)
	tb.must(tb.load.Mark())
	if *splitKills > 0 {
		name = "split-kill"
		i.interruptSplit(request, voters, learners)
	} else {
		tb.must(request())
	}
	middle := (shards.First + shards.End) / 2
	for n := range nodeCount {
		voters[n].shards.End, learners[n].shards.First = middle, middle
	}
	tb.awaitHealthy()
	if tb.err != nil {
		return tb.err
	}
	i.measure(name)
	t.of[name] = append(t.of[name], i)
	fmt.Printf("Split shards %v: slowest ack %v, %d disconnects. Each shard has one owner.\n", shards, i.slowest.Round(time.Millisecond), i.dropped)
	tb.syncer.check()
	return cmp.Or(h.check(*inside, t), tb.compare())
}

const (
	// A kill follows the proposal of a split by minKillDelay to maxKillDelay. The distribution is logarithmic,
	// because the first stages of a split take milliseconds and the last ones take an election.
	minKillDelay, maxKillDelay = 500 * time.Microsecond, time.Second
	// proposingSplit is what a leader logs just before it proposes a split.
	proposingSplit = "splitting the replica set"
	// insideSplit marks the log line of a kill that preceded the response to the request for a split.
	insideSplit = "inside the split"
)

// interruptSplit requests a split, kills some of its nodes at a random moment, and restarts them. Like an
// operator, it repeats the request if the split has not begun.
func (i *injection) interruptSplit(request func() error, voters, learners []*node) {
	leader := cmp.Or(i.leader, voters[0])
	n := i.random.IntN(nodeCount)
	choices := [][]*node{{leader}, {voters[n]}, {learners[n]}, {leader, learners[n]}, voters, learners, slices.Concat(voters, learners)}
	victims := choices[i.random.IntN(len(choices))]
	proposed := make(chan struct{})
	done := make(chan struct{})
	i.splitProposed.Store(&proposed)
	delay := float64(minKillDelay) * math.Pow(float64(maxKillDelay/minKillDelay), i.random.Float64())
	go func() { // Exits when the request returns or times out.
		defer close(done)
		i.note("the request for the split returned: %v", request())
	}()
	select {
	case <-done:
	case <-proposed:
	}
	moment := insideSplit
	began := time.Now()
	select {
	case <-done:
		moment = "after the response"
	case <-time.After(time.Duration(delay)):
	}
	line := fmt.Sprintf("Killing %s at %v, %s; %s leads.", strings.Join(namesOf(victims), ", "), time.Since(began).Round(time.Millisecond), moment, leader.name)
	fmt.Println(line)
	i.note("%s", line)
	i.leads = slices.Contains(victims, leader)
	i.restart(victims, 0)
	<-done
	i.await("the split to begin", func() bool {
		s := voters[0].status()
		return len(s.Sets) > len(i.leaders) || s.Leader != "" && request() == nil
	})
}

func namesOf(nodes []*node) (names []string) {
	for _, n := range nodes {
		names = append(names, n.name)
	}
	return names
}
