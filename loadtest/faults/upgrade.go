package main

import (
	"cmp"
	"fmt"
	"os/exec"
	"slices"
	"time"
)

// mixedTime is how long the load runs after each process is upgraded, so that each mix of versions does some work.
const mixedTime = time.Second

// binary returns the program that the process runs.
func (n *node) binary() string {
	if n.upgraded {
		return *program
	}
	return cmp.Or(*upgradeFrom, *program)
}

// upgrade restarts one process at a time with the new binary, as docs/upgrade.md describes. Gateways may be upgraded
// before or after the nodes, so one goes first and the others last.
func (tb *testbed) upgrade(t *tally) error {
	h := tb.record()
	defer h.stop()
	early := min(1, len(tb.gateways))
	var points []syncPoint
	for _, n := range slices.Concat(tb.gateways[:early], tb.nodes, tb.gateways[early:]) {
		if tb.syncer != nil {
			points = append(points, tb.syncer.mark())
		}
		if err := tb.upgradeProcess(n); err != nil {
			return fmt.Errorf("upgrade %s: %w", n.name, err)
		}
	}
	if tb.syncer != nil {
		tb.syncer.check(points...)
		tb.roamer.check()
	}
	if err := cmp.Or(h.check(*inside, t), tb.compare()); err != nil {
		return fmt.Errorf("after the upgrade: %w", err)
	}
	out, err := tb.nodes[0].clusterCommand("check").CombinedOutput()
	fmt.Printf("kith cluster check:\n%s", out)
	return err
}

// upgradeProcess replaces one process. While a node's set has both versions, the node takes a turn as the leader,
// and the stores are compared.
func (tb *testbed) upgradeProcess(n *node) error {
	if !n.gateway {
		tb.await("kith cluster status to permit a restart", func() bool { return n.clusterCommand("status").Run() == nil })
	}
	tb.note("upgrading %s", n.name)
	tb.must(tb.load.Mark())
	if tb.err != nil {
		return tb.err
	}
	i := &injection{testbed: tb, victim: n}
	n.upgraded = true
	i.term()
	tb.awaitHealthy()
	tb.sleep(mixedTime) // The other nodes keep their leader, which may have the old version.
	if !n.gateway {
		tb.await(n.name+" to lead", func() bool { return n.clusterCommand("lead", n.name).Run() == nil })
		tb.awaitHealthy()
		tb.sleep(mixedTime)
	}
	i.measure("upgrade")
	if tb.err != nil {
		return tb.err
	}
	fmt.Printf("Upgraded %s: slowest ack %v, %d disconnects.\n", n.name, i.slowest.Round(time.Millisecond), i.dropped)
	return tb.compare()
}

// clusterCommand returns a `kith cluster` command for the node. It uses the new binary, which an operator installs
// before the restart.
func (n *node) clusterCommand(args ...string) *exec.Cmd {
	return exec.CommandContext(n.testbed.ctx, *program,
		slices.Concat([]string{"cluster"}, args, []string{"--addr", n.ip + ":" + internalPort, "--data-dir", n.DataDir})...)
}
