package command

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"os"
	"slices"
	"strings"
	"time"

	"kith.example/gateway/wire"
	"kith.example/internal/config"
	"kith.example/internal/server"
	"kith.example/loadtest"
	"kith.example/loadtest/exit"
	"kith.example/loadtest/machine"
	"kith.example/loadtest/simclient"
)

// processFlags are shared by the load tests that can be split across processes.
type processFlags struct {
	Processes int      `placeholder:"N" help:"Spread users across N local load processes. Each process supports 19,000 connections."`
	Workers   []string `name:"worker" sep:"none" placeholder:"COMMAND" help:"Command that runs kith as an additional load process, such as 'ssh load1 kith'. It must be able to reach --addr. Can be repeated."`
}

// processes returns the commands that start the workers, or nil if the test runs in this process.
func (f processFlags) processes(c *loadFlags) (all loadtest.Processes, _ error) {
	if f.Processes < 0 || f.Processes > loadtest.MaxProcesses-len(f.Workers) {
		return nil, usage(fmt.Sprintf("a load test can use from 1 to %d processes", loadtest.MaxProcesses))
	}
	program, err := os.Executable()
	if err != nil {
		return nil, fmt.Errorf("locate the kith-load executable: %w", err)
	}
	for range f.Processes {
		all = append(all, []string{program, "worker"})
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

// LoadWorkerCmd runs one worker of a multi-process load test.
type LoadWorkerCmd struct{}

// Run executes the coordinator's commands from standard input until EOF.
func (*LoadWorkerCmd) Run() error {
	return loadtest.Work(context.Background(), os.Stdin, os.Stdout, time.Now)
}

// LoadSocketsCmd measures the cost of holding as many idle connections as possible.
type LoadSocketsCmd struct {
	loadFlags
	processFlags
	gatewayFlag
	Connections int           `placeholder:"N" help:"Number of connections, one per user. Default with --spawn: the most that the open file limit allows."`
	Nodes       int           `default:"1" help:"Number of cluster nodes to start with --spawn. Without gateways, they share one listen address."`
	Rate        int           `placeholder:"N" help:"After the idle measurement, send N messages per second between sampled connections for another --warmup and --duration."`
	Warmup      time.Duration `default:"10s" help:"Time to wait before each memory reading (at one third of the connections, and at all of them)."`
	Duration    time.Duration `default:"50s" help:"How long to measure idle CPU usage after each memory reading. This should cover several ping intervals."`
}

// Help returns the detailed help for `kith load sockets`.
func (LoadSocketsCmd) Help() string {
	return `Examples:

  kith load sockets --spawn
  kith load sockets --spawn --nodes 8
  kith load sockets --spawn --gateways 56 --connections 1000000 --rate 1000 --set tenants.bench.policy.ping_interval=5m
  kith load sockets --addr 10.0.0.1:8000 --connections 38000 --worker 'ssh load1 kith' --worker 'ssh load2 kith'

Starts as many load processes as needed. The report shows server memory per connection, kernel memory per
connection (with --spawn), and a projection for 1 million connections. The test fails if a connection drops or
a sampled connection does not receive the final message.`
}

// Run implements `kith load sockets`.
func (c *LoadSocketsCmd) Run() error {
	switch {
	case c.Nodes < 1 || c.Nodes > loadtest.MaxFleet || c.Nodes > 1 && !c.Spawn:
		return usage(fmt.Sprintf("--nodes must be from 1 to %d, and needs --spawn", loadtest.MaxFleet))
	case c.Connections < 0 || c.Connections == 0 && !c.Spawn:
		return usage("--connections must be at least 1; it is optional only with --spawn")
	case c.Duration < time.Second || c.Warmup < 0:
		return usage("--duration must be at least 1s, and --warmup must not be negative")
	case c.Rate < 0 || c.Rate > loadtest.MaxRate:
		return usage(fmt.Sprintf("--rate must be from 0 to %d", loadtest.MaxRate))
	}
	if err := c.allowGateways(&c.loadFlags); err != nil {
		return err
	}
	var set []string
	if c.Nodes > 1 || c.Gateways > 0 {
		c.nodes = c.Nodes
	}
	if c.Nodes > 1 && c.Gateways == 0 {
		c.oneAddress = true
		// Every node stores all users. Default-sized caches would grow during the test and inflate the
		// measured memory per connection.
		set = []string{"storage.cache_bytes=8MiB", "storage.mem_table_bytes=4MiB"}
	}
	connections, perNode := c.Connections, c.Connections
	if c.Spawn {
		room, err := c.capacity()
		if err != nil {
			return err
		}
		most := min(c.listeners()*evenShare(room, c.listeners()), loadtest.MaxProcesses*loadtest.MaxConnections)
		connections = cmp.Or(connections, most)
		perNode = room
		if connections > most {
			return exit.Errorf(exit.Machine, "the open file limit restricts %d server processes to %d connections; raise it "+
				"(ulimit -n) or use more --nodes or --gateways", c.listeners(), most)
		}
	}
	if c.Processes == 0 && c.Workers == nil {
		c.Processes = (connections + loadtest.MaxConnections - 1) / loadtest.MaxConnections
	}
	all, err := c.processes(&c.loadFlags)
	if err != nil {
		return err
	}
	if c.Spawn {
		if err := c.checkMemory(connections, machine.AvailableBytes()); err != nil {
			return err
		}
	}
	codec := simclient.Centrifuge{Dialect: wire.Dialect{Protocol: wire.Protobuf, Payload: wire.ProtoPayload}}
	plan := loadtest.Plan{
		Kind:        "sockets",
		Connections: connections,
		Rate:        c.Rate,
		Warmup:      c.Warmup,
		Duration:    c.Duration,
		Codec:       codec,
	}
	return c.measure(plan, perNode, all.Hold, set...)
}

// The memory of a spawned run. A connection includes both of its sockets, its session, its user and its client.
const (
	connectionBytes = 16 << 10
	processBytes    = 35 << 20
	tlsBytes        = 8 << 10 // more per connection, at both ends
)

// checkMemory returns an error if a spawned run needs more than the available memory.
func (c *LoadSocketsCmd) checkMemory(connections int, available int64) error {
	fixed := int64(c.Nodes+c.Gateways+c.Processes) * processBytes
	each := int64(connectionBytes)
	if c.TLS {
		each += tlsBytes
	}
	need := fixed + int64(connections)*each
	if need <= available {
		return nil
	}
	const gib = 1 << 30
	return exit.Errorf(exit.Machine, "%d connections need about %.1f GiB of memory, but this machine has %.1f GiB available; use --connections %d or fewer",
		connections, float64(need)/gib, float64(available)/gib, max(0, available-fixed)/each)
}

// evenShare returns the average number of connections per node at which no node is likely to exceed room.
// The kernel assigns connections by hash, so the distribution is uneven.
func evenShare(room, nodes int) int {
	if nodes == 1 {
		return room
	}
	const deviations = 4.5 // A node exceeds room with a probability of 1 in 300,000.
	return room - int(deviations*math.Sqrt(float64(room)))
}

// capacity returns how many users can connect to each spawned gateway or, without gateways, to each node.
func (c *loadFlags) capacity() (int, error) {
	set := loadtest.SpawnedSettings()
	if c.nodes > 1 {
		set = slices.Concat(set, []string{"cluster.listen=127.0.0.1:0"})
	}
	cfg, err := config.Load(config.Flags{Set: set}, os.Environ())
	if err != nil {
		return 0, exit.With(exit.Usage, err)
	}
	limit := server.MaxConnections
	if c.gateways > 0 {
		limit = server.MaxGatewayConnections
	}
	room, err := limit(cfg)
	room -= spareConnections
	if err == nil && room < 1 {
		return 0, exit.Errorf(exit.Machine, "the open file limit is too low for the server to accept connections; raise it (ulimit -n)")
	}
	return room, err
}

// listeners returns the number of spawned processes that users connect to.
func (c *loadFlags) listeners() int { return cmp.Or(c.gateways, c.nodes, 1) }

// perNode returns the connection limit for each spawned node. Users can fail over between nodes, so each
// node accepts all connections if possible.
func (c *loadFlags) perNode(connections int) (int, error) {
	if !c.together {
		return connections, loadtest.CheckConnectionLimit(connections)
	}
	room, err := c.capacity()
	if err == nil && connections > room*c.listeners() {
		return 0, exit.Errorf(exit.Machine, "the open file limit allows %d connections per server process, but the test "+
			"needs %d in total; raise it (ulimit -n) or use more nodes", room, connections)
	}
	return min(connections, room), err
}
