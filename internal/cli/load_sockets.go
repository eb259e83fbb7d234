package cli

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"os"
	"slices"
	"strings"
	"time"

	"kith/gateway/wire"
	"kith/internal/config"
	"kith/internal/server"
	"kith/loadtest"
	"kith/loadtest/exit"
	"kith/loadtest/simclient"
)

// processFlags are the flags of the loads that several processes can carry out together.
type processFlags struct {
	Processes int      `placeholder:"N" help:"Spread the users over N load processes on this machine, each of which can make 19,000 connections."`
	Workers   []string `name:"worker" sep:"none" placeholder:"COMMAND" help:"One more load process, started by a command that runs kith, such as 'ssh load1 kith'. It must reach the server at --addr. Can be repeated."`
}

// processes returns the commands that start them, or nil if this process does it alone.
func (f processFlags) processes(c *loadFlags) (all loadtest.Processes, _ error) {
	if f.Processes < 0 || f.Processes > loadtest.MaxProcesses-len(f.Workers) {
		return nil, usage(fmt.Sprintf("a load can have from 1 to %d processes", loadtest.MaxProcesses))
	}
	program, err := os.Executable()
	if err != nil {
		return nil, fmt.Errorf("find this program: %w", err)
	}
	for range f.Processes {
		all = append(all, []string{program, "load", "worker"})
	}
	for _, command := range f.Workers {
		if strings.TrimSpace(command) == "" {
			return nil, usage("--worker needs a command, such as 'ssh load1 kith'")
		}
		all = append(all, append(strings.Fields(command), "load", "worker"))
	}
	c.together = all != nil
	return all, nil
}

// LoadWorkerCmd is one of several load processes.
type LoadWorkerCmd struct{}

// Run follows the orders on standard input until it ends.
func (*LoadWorkerCmd) Run() error {
	return loadtest.Work(context.Background(), os.Stdin, os.Stdout, time.Now)
}

// LoadSocketsCmd holds as many sockets as it can.
type LoadSocketsCmd struct {
	loadFlags
	processFlags
	Connections int           `placeholder:"N" help:"Number of connections, each of another user. Default with --spawn: as many as the limit of open files allows the nodes."`
	Nodes       int           `default:"1" help:"Number of server processes that --spawn starts as a cluster. All listen at one address."`
	Warmup      time.Duration `default:"10s" help:"Pause before the memory is read, after the first third and after all."`
	Duration    time.Duration `default:"50s" help:"How long all are held after that, to measure the CPU time of silence. It should span some pings."`
}

// Help is what `kith load sockets --help` says below its first line.
func (LoadSocketsCmd) Help() string {
	return `Examples:

  kith load sockets --spawn
  kith load sockets --spawn --nodes 8
  kith load sockets --addr 10.0.0.1:8000 --connections 38000 --worker 'ssh load1 kith' --worker 'ssh load2 kith'

It starts as many load processes as it needs. The report has the memory of a socket in the server and, with --spawn, in the kernel,
and what a million would need. A connection that ends, or one of a sample that gets no message in the end, fails the load.`
}

// Run measures.
func (c *LoadSocketsCmd) Run() error {
	switch {
	case c.Nodes < 1 || c.Nodes > loadtest.MaxFleet || c.Nodes > 1 && !c.Spawn:
		return usage(fmt.Sprintf("--nodes must be from 1 to %d, and needs --spawn", loadtest.MaxFleet))
	case c.Connections < 0 || c.Connections == 0 && !c.Spawn:
		return usage("--connections must be at least 1; it can be left out only with --spawn")
	case c.Duration < time.Second || c.Warmup < 0:
		return usage("--duration must be at least 1s, and --warmup not negative")
	}
	var set []string
	if c.Nodes > 1 {
		// Each node stores all users. With the usual sizes, their caches would fill meanwhile, and count as the memory of sockets.
		c.nodes, c.oneAddress, set = c.Nodes, true, []string{"listen.shared=true", "storage.cache_bytes=8MiB", "storage.mem_table_bytes=4MiB"}
	}
	connections, perNode := c.Connections, c.Connections
	if c.Spawn {
		room, err := nodeCapacity(c.Nodes)
		if err != nil {
			return err
		}
		most := min(c.Nodes*evenShare(room, c.Nodes), loadtest.MaxProcesses*loadtest.MaxConnections)
		if connections, perNode = cmp.Or(connections, most), room; connections > most {
			return exit.Errorf(exit.Machine, "the limit of open files allows %d server processes %d connections: raise it (ulimit -n), or use more --nodes", c.Nodes, most)
		}
	}
	if c.Processes == 0 && c.Workers == nil {
		c.Processes = (connections + loadtest.MaxConnections - 1) / loadtest.MaxConnections
	}
	all, err := c.processes(&c.loadFlags)
	if err != nil {
		return err
	}
	codec := simclient.Centrifuge{Dialect: wire.Dialect{Protocol: wire.Protobuf, Payload: wire.ProtoPayload}}
	return c.measure(loadtest.Plan{Kind: "sockets", Connections: connections, Warmup: c.Warmup, Duration: c.Duration, Codec: codec}, perNode, all.Hold, set...)
}

// evenShare returns how many connections a node may get on average, if none may get more than room. The kernel picks a node by a hash.
func evenShare(room, nodes int) int {
	if nodes == 1 {
		return room
	}
	const deviations = 4.5 // One node in 300,000 gets more.
	return room - int(deviations*math.Sqrt(float64(room)))
}

// nodeCapacity returns how many users can connect to each of the nodes that --spawn starts.
func nodeCapacity(nodes int) (int, error) {
	set := loadtest.SpawnedSettings()
	if nodes > 1 {
		set = slices.Concat(set, []string{"cluster.listen=127.0.0.1:0"})
	}
	cfg, err := config.Load(config.Flags{Set: set}, os.Environ())
	if err != nil {
		return 0, exit.With(exit.Usage, err)
	}
	room, err := server.MaxConnections(cfg)
	if room -= spareConnections; err == nil && room < 1 {
		return 0, exit.Errorf(exit.Machine, "the limit of open files leaves a server no room for connections: raise it (ulimit -n)")
	}
	return room, err
}

// perNode returns how many of a load's connections each node that --spawn starts must take: all, if it can, because users change nodes.
func (c *loadFlags) perNode(connections int) (int, error) {
	if !c.together {
		return connections, loadtest.CheckConnectionLimit(connections)
	}
	room, err := nodeCapacity(c.nodes)
	if err == nil && connections > room*max(c.nodes, 1) {
		return 0, exit.Errorf(exit.Machine, "the limit of open files allows each server process %d connections, which is too few for %d: raise it (ulimit -n), or use more nodes", room, connections)
	}
	return min(connections, room), err
}
