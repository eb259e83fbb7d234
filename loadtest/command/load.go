package command

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"kith.example/gateway/wire"
	"kith.example/internal/cli"
	"kith.example/internal/config"
	"kith.example/internal/server"
	"kith.example/internal/server/gctune"
	"kith.example/loadtest"
	"kith.example/loadtest/echo"
	"kith.example/loadtest/exit"
	"kith.example/loadtest/features"
	"kith.example/loadtest/inprocess"
	"kith.example/loadtest/simclient"
)

// LoadCmd groups the load test commands.
type LoadCmd struct {
	Scenario  LoadRunCmd       `cmd:"" name:"run" help:"Run a scenario, which defines a workload and its pass criteria."`
	Scenarios LoadScenariosCmd `cmd:"" help:"List the built-in scenarios, or print one."`
	Compare   LoadCompareCmd   `cmd:"" passthrough:"" help:"Benchmark Kith against other servers. See kith load compare --help."`
	Capacity  LoadCapacityCmd  `cmd:"" help:"Find the highest rate at which a scenario meets its SLO."`
	Diff      LoadDiffCmd      `cmd:"" help:"Compare two saved results."`
	AB        LoadABCmd        `cmd:"" name:"ab" help:"Compare two server binaries by running a workload against both at the same time."`
	Show      LoadShowCmd      `cmd:"" help:"Show a saved result, or convert it to HTML or CSV."`

	Direct    LoadDirectCmd    `cmd:"" help:"Measure direct messaging between pairs of users."`
	Group     LoadGroupCmd     `cmd:"" help:"Measure message fan-out in one group."`
	Churn     LoadChurnCmd     `cmd:"" set:"rate=2000" help:"Measure direct messaging while users connect and disconnect."`
	Day       LoadDayCmd       `cmd:"" set:"rate=500" help:"Measure a mix of messages, edits, read receipts, typing, history, reconnects and backend calls."`
	Phones    LoadPhonesCmd    `cmd:"" help:"Measure the day workload on phones, with TLS, short sessions and push notifications."`
	Storm     LoadStormCmd     `cmd:"" set:"rate=2000" help:"Measure a reconnect storm while other users keep sending messages."`
	Connect   LoadConnectCmd   `cmd:"" help:"Measure connection setup, with and without conversations to recover."`
	Idle      LoadIdleCmd      `cmd:"" help:"Measure server memory per idle connection."`
	Sockets   LoadSocketsCmd   `cmd:"" help:"Open as many idle connections as this machine allows, and extrapolate to 1 million."`
	Files     LoadFilesCmd     `cmd:"" help:"Measure file transfers and their effect on message latency."`
	Nearby    LoadNearbyCmd    `cmd:"" help:"Measure people nearby across several cities and a crowded stadium."`
	Tribe     LoadTribeCmd     `cmd:"" help:"Measure posting and a busy comment thread in a large tribe."`
	Virtual   LoadVirtualCmd   `cmd:"" help:"Measure how message cost scales to 1 million users, without sockets."`
	Search    LoadSearchCmd    `cmd:"" help:"Measure search over 1 million messages, during and after indexing."`
	Assistant LoadAssistantCmd `cmd:"" help:"Measure many assistant answers streaming concurrently."`
	Push      LoadPushCmd      `cmd:"" help:"Measure push notifications to offline users."`
	Tenants   LoadTenantsCmd   `cmd:"" help:"Measure how much a tenant far over its quota slows down another."`
	Bots      LoadBotsCmd      `cmd:"" help:"Measure the cost of bot updates, and many waiting long polls."`
	Calls     LoadCallsCmd     `cmd:"" help:"Measure relayed voice calls and their effect on message latency."`
	Import    LoadImportCmd    `cmd:"" help:"Measure kith import of 1 million messages, and its effect on message latency."`
	Ops       LoadOpsCmd       `cmd:"" name:"operations" help:"Measure how the cost of each operation grows with ten times the data."`
	Echo      LoadEchoCmd      `cmd:"" help:"Run the direct workload against a plain echo server for a network baseline."`

	Worker     LoadWorkerCmd `cmd:"" hidden:"" help:"Run as a load worker process until standard input closes."`
	EchoServer EchoServerCmd `cmd:"" name:"echo-server" hidden:"" help:"Run the echo server until standard input closes."`
}

// Help returns the detailed help for `kith load`.
func (LoadCmd) Help() string {
	return "By default, senders run in a closed loop: a new message is sent when an earlier one has been acknowledged and " +
		"delivered to all recipients. Each message carries a keyed hash, so the test detects lost, duplicated, " +
		"unexpected and reordered messages. It also verifies the history of a sample of conversations.\n\n" +
		"  kith load run direct --spawn\n  kith load direct --spawn --inflight 8 --json direct.json\n\nExit codes:\n\n" +
		"  1   message verification failed\n  2   invalid flags or scenario\n  4   the server rejected a request\n" +
		"  6   not enough file descriptors or ports\n  7   --slo or --rate was not met\n  8   the server crashed or is unreachable\n" +
		"  9   a load process failed or fell behind\n  10  a result file could not be read or written"
}

// loadFlags are shared by the load tests that connect to a server.
type loadFlags struct {
	Spawn    bool     `help:"Start a temporary server for the test, with fsync enabled."`
	Dir      string   `placeholder:"DIR" help:"Directory for the spawned server's store, on the disk you want to measure. Default: the system temporary directory."`
	Addr     string   `placeholder:"HOST:PORT" help:"Address of a running server. The direct, group and day tests accept a comma-separated list of nodes. Default: from the configuration."`
	Internal string   `placeholder:"HOST:PORT" help:"Internal address of the server or of each node, used to read CPU, memory and fsync metrics. Default without --addr: from the configuration."`
	File     string   `name:"config" short:"c" placeholder:"FILE" help:"Configuration file of the running server. Its keys must be on this machine so that the test can issue tokens."`
	DataDir  string   `name:"data-dir" placeholder:"DIR" help:"Data directory of the running server (data_dir; default: data)."`
	Set      []string `name:"set" sep:"none" placeholder:"KEY=VALUE" help:"Override a configuration setting. Can be repeated."`
	Tenant   string   `placeholder:"NAME" help:"Tenant for the simulated users. Default: the only configured tenant."`
	Profile  string   `placeholder:"FILE" help:"Save a CPU profile of the server (a memory profile for the idle test)."`

	SigningKey string `placeholder:"FILE" help:"Private key in PEM format, for a running server's tenant that is configured with its public key."`

	Raw bool `help:"Use protobuf over raw TCP instead of WebSocket. --addr is then the TCP address. History is still verified through the configured WebSocket address."`
	TLS bool `name:"tls" help:"Connect with TLS. With --spawn, a certificate is generated automatically."`
	reportFlags

	together   bool // the load is split across several processes
	oneAddress bool // all nodes share one client address
	nodes      int  // number of nodes to spawn; zero if the test does not support clusters
	sets       int  // number of replica sets to spawn, each with that many nodes; zero for one set
	gateways   int  // number of gateways to spawn
}

// nodeFlags are shared by the load tests that support clusters.
type nodeFlags struct {
	Nodes int `default:"1" help:"Number of cluster nodes to start with --spawn. Users are distributed across them."`
	Sets  int `placeholder:"N" help:"Number of replica sets to start with --spawn: 1 (the default), 2, 4 or 8. Each has --nodes nodes."`
	gatewayFlag
}

type gatewayFlag struct {
	Gateways int `placeholder:"N" help:"Number of gateways to start with --spawn. Users then connect only to the gateways."`
}

// allowGateways validates --gateways and applies it to c.
func (f gatewayFlag) allowGateways(c *loadFlags) error {
	if f.Gateways < 0 || f.Gateways > loadtest.MaxGateways || f.Gateways > 0 && !c.Spawn {
		return usage(fmt.Sprintf("--gateways must be from 0 to %d and requires --spawn", loadtest.MaxGateways))
	}
	c.gateways = f.Gateways
	return nil
}

// allow validates --nodes, --sets and --gateways, and enables cluster support in c.
func (f nodeFlags) allow(c *loadFlags) error {
	if f.Nodes < 1 || f.Nodes > loadtest.MaxNodes || f.Nodes > 1 && !c.Spawn {
		return usage(fmt.Sprintf("--nodes must be from 1 to %d and requires --spawn; use --addr for running nodes", loadtest.MaxNodes))
	}
	if f.Sets != 0 && f.Sets != 1 {
		if !loadtest.IsValidSetCount(f.Sets) || !c.Spawn || f.Nodes%2 == 0 {
			return usage("--sets must be 1, 2, 4 or 8, and requires --spawn and an odd number of --nodes")
		}
		c.sets = f.Sets
	}
	c.nodes = f.Nodes
	return f.allowGateways(c)
}

// messageFlags are shared by the load tests that send messages.
type messageFlags struct {
	Rate     int           `default:"${rate=0}" help:"Total messages per second, sent on a fixed schedule (open loop). Latency is measured from the scheduled time. Use 0 for a closed loop."`
	InFlight int           `name:"inflight" default:"8" help:"Maximum in-flight messages per sender. In an open loop, only unacknowledged messages count."`
	Size     int           `default:"128" help:"Length of a message's text in bytes."`
	Duration time.Duration `default:"10s" help:"Duration of the measurement."`
	Warmup   time.Duration `default:"2s" help:"Warm-up time before the measurement starts."`
	protocolFlag
}

type protocolFlag struct {
	Protocol string `default:"protobuf" enum:"protobuf,json" help:"Client protocol: protobuf or json."`
}

func (f protocolFlag) codec() simclient.Centrifuge {
	if f.Protocol == "json" {
		return simclient.Centrifuge{Dialect: wire.Dialect{Protocol: wire.JSON, Payload: wire.JSONPayload}}
	}
	return simclient.Centrifuge{Dialect: wire.Dialect{Protocol: wire.Protobuf, Payload: wire.ProtoPayload}}
}

func (f messageFlags) plan(kind string) (loadtest.Plan, error) {
	switch {
	case f.InFlight < 1 || f.InFlight > loadtest.MaxInFlight:
		return loadtest.Plan{}, usage(fmt.Sprintf("--inflight is %d; it must be from 1 to %d", f.InFlight, loadtest.MaxInFlight))
	case f.Rate < 0 || f.Rate > loadtest.MaxRate:
		return loadtest.Plan{}, usage(fmt.Sprintf("--rate is %d; it must be from 1 to %d, or 0 for a closed loop", f.Rate, loadtest.MaxRate))
	case f.Duration < time.Second || f.Warmup < 0:
		return loadtest.Plan{}, usage("--duration must be at least 1s, and --warmup must not be negative")
	}
	return loadtest.Plan{Kind: kind, Rate: f.Rate, InFlight: f.InFlight, Size: f.Size, Duration: f.Duration, Warmup: f.Warmup, Codec: f.codec()}, nil
}

// LoadDirectCmd measures direct conversations.
type LoadDirectCmd struct {
	loadFlags
	messageFlags
	nodeFlags
	processFlags
	Users     int  `default:"400" help:"Number of users (two per conversation)."`
	WithEcho  bool `name:"echo" help:"Run the same load against a plain echo server first, and compare latencies."`
	Encrypted bool `help:"Use end-to-end encrypted chats: send random ciphertext for a text of --size, and acknowledge each delivery. A running server needs encrypt_directs."`
}

// Help returns the detailed help for `kith load direct`.
func (LoadDirectCmd) Help() string {
	return `Examples:

  kith load direct --spawn
  kith load direct --spawn --inflight 1 --raw --echo
  kith load direct --spawn --encrypted
  kith load direct --spawn --nodes 3
  kith load direct --spawn --nodes 3 --gateways 2
  kith load direct --spawn --nodes 3 --sets 4 --gateways 1
  kith load direct --addr 10.0.0.1:8000,10.0.0.2:8000,10.0.0.3:8000

If a cluster node fails, its users reconnect to another node, recover missed events and retry unacknowledged
requests.`
}

// Run implements `kith load direct`.
func (c *LoadDirectCmd) Run() error {
	plan, err := c.plan("direct")
	if err = cmp.Or(err, c.allow(&c.loadFlags)); err != nil {
		return err
	}
	plan.Users = c.Users
	plan.Encrypted = c.Encrypted
	all, err := c.processes(&c.loadFlags)
	switch {
	case err != nil:
		return err
	case c.Encrypted && (all != nil || c.WithEcho):
		return usage("--encrypted needs a single load process, and cannot be used with --echo")
	case c.Encrypted:
		return c.measure(plan, c.Users, loadtest.Direct, "tenants."+loadtest.Tenant+".policy.encrypt_directs=true")
	case all != nil && c.WithEcho:
		return usage("--echo needs a single load process")
	case all != nil:
		return c.measure(plan, c.Users, all.Direct)
	}
	return c.measure(plan, c.Users, func(ctx context.Context, s *loadtest.Server, p loadtest.Plan) (*loadtest.Report, error) {
		if !c.WithEcho {
			return loadtest.Direct(ctx, s, p)
		}
		beside := p
		beside.Progress = p.Progress.Unrecorded()
		bare, err := echoLoad(ctx, beside)
		if err != nil {
			return nil, err
		}
		report, err := loadtest.Direct(ctx, s, p)
		if report != nil {
			report.Echo = bare
		}
		return report, err
	})
}

// LoadGroupCmd measures message fan-out in a group.
type LoadGroupCmd struct {
	loadFlags
	messageFlags
	nodeFlags
	Members int `default:"1000" help:"Number of connected members."`
	Senders int `default:"10" help:"Number of members who send messages."`
}

// Help returns the detailed help for `kith load group`.
func (LoadGroupCmd) Help() string {
	return `Examples:

  kith load group --spawn --members 1000 --senders 10
  kith load group --spawn --nodes 3 --gateways 2`
}

// Run implements `kith load group`.
func (c *LoadGroupCmd) Run() error {
	plan, err := c.plan("group")
	if err = cmp.Or(err, c.allow(&c.loadFlags)); err != nil {
		return err
	}
	plan.Members, plan.Senders = c.Members, c.Senders
	return c.measure(plan, c.Members, loadtest.Group)
}

// LoadIdleCmd measures idle connections.
type LoadIdleCmd struct {
	loadFlags
	processFlags
	Connections int           `default:"15000" help:"Number of connections, one per user. Memory per connection is calculated from the growth after the first third."`
	Warmup      time.Duration `default:"8s" help:"Time to wait before each memory reading. If it is too short, the reading includes garbage from connection setup."`
}

// Help returns the detailed help for `kith load idle`.
func (LoadIdleCmd) Help() string {
	return `Examples:

  kith load idle --spawn --connections 4000`
}

// Run implements `kith load idle`.
func (c *LoadIdleCmd) Run() error {
	codec := simclient.Centrifuge{Dialect: wire.Dialect{Protocol: wire.Protobuf, Payload: wire.ProtoPayload}}
	plan := loadtest.Plan{Kind: "idle", Connections: c.Connections, Warmup: c.Warmup, Codec: codec, Size: loadtest.MaxSize}
	all, err := c.processes(&c.loadFlags)
	if err != nil {
		return err
	}
	if all != nil {
		plan.Duration = c.Warmup
		return c.measure(plan, c.Connections, all.Hold)
	}
	return c.measure(plan, c.Connections, loadtest.Idle)
}

// LoadFilesCmd measures uploads and downloads.
type LoadFilesCmd struct {
	loadFlags
	Users    int           `default:"16" help:"Number of users. Each pair of users transfers one file at a time."`
	Size     string        `default:"256KiB" help:"Size of a document, such as 4096 or 200MiB."`
	Images   bool          `help:"Send JPEG images instead of documents, which adds thumbnail generation."`
	Width    int           `default:"2048" help:"Width of an image in pixels."`
	Stored   int           `placeholder:"N" help:"Upload N small files first."`
	Duration time.Duration `default:"10s" help:"Duration of the measurement. No new transfers start after it ends."`
	Warmup   time.Duration `default:"2s" help:"Warm-up time. Also the duration of the text-only baseline."`
}

// Help returns the detailed help for `kith load files`.
func (LoadFilesCmd) Help() string {
	return `Examples:

  kith load files --spawn --images
  kith load files --spawn --users 8 --size 200MiB
  kith load files --spawn --stored 100000

Each file is uploaded with tus, sent, downloaded by its recipient and verified byte for byte. The exit code is
1 on any mismatch. This test can write gigabytes. Without --spawn, the files stay on the server until you
erase the test users.`
}

// Run implements `kith load files`.
func (c *LoadFilesCmd) Run() error {
	size, ok := config.ParseInt(c.Size, "size_bytes")
	switch {
	case !ok:
		return usage("--size must be " + config.WantInt("size_bytes"))
	case c.Raw:
		return usage("files need HTTP, so --raw cannot be used")
	case c.Duration < time.Second || c.Warmup < 0 || c.Stored < 0:
		return usage("--duration must be at least 1s, and --warmup and --stored must not be negative")
	}
	plan := loadtest.Plan{
		Kind:     "files",
		Users:    c.Users,
		Size:     int(size),
		Images:   c.Images,
		Width:    c.Width,
		Stored:   c.Stored,
		Duration: c.Duration,
		Warmup:   c.Warmup,
	}
	// Transfers may use half of the HTTP connections, and a stricter per-user limit applies once half of
	// that share is in use. Allow four times the need to stay below both thresholds.
	conns := 4 * (c.Users + features.FileConnections)
	return c.measure(plan, c.Users, features.Files, fmt.Sprint("http.max_conns=", conns), fmt.Sprint("http.max_conns_per_ip=", conns))
}

// LoadNearbyCmd measures the people nearby feature.
type LoadNearbyCmd struct {
	Users   int `default:"1000000" help:"Total number of users sharing their location, including the stadium."`
	Cities  int `default:"50" help:"Number of cities."`
	Stadium int `default:"100000" help:"Number of users crowded into a single cell."`
	Finds   int `default:"3000" help:"Number of nearby queries of each kind."`
	Moves   int `default:"50000" help:"Maximum number of users who move."`
	inProcessFlags
}

// Help returns the detailed help for `kith load nearby`.
func (LoadNearbyCmd) Help() string {
	return `Examples:

  kith load nearby
  kith load nearby --users 30000 --cities 5 --stadium 5000 --in-memory

The server runs in-process with a temporary store and no sockets, and its clock skips ahead to each location
update. Queries over all users are compared with a baseline of the first 1,000. The exit code is 1 if a query
returns wrong results or a location update is lost.`
}

// Run implements `kith load nearby`.
func (c *LoadNearbyCmd) Run() error {
	switch {
	case c.Cities < 1 || c.Cities > inprocess.MaxCities:
		return usage(fmt.Sprintf("--cities must be from 1 to %d", inprocess.MaxCities))
	case c.Stadium < 1 || c.Users-c.Stadium < inprocess.FewSharers:
		return usage(fmt.Sprintf("--stadium must be at least 1, and --users must exceed it by at least %d", inprocess.FewSharers))
	case c.Finds < 1 || c.Moves < 1:
		return usage("--finds and --moves must be at least 1")
	}
	return c.run(loadtest.Plan{Kind: "nearby", Users: c.Users, Cities: c.Cities, Stadium: c.Stadium, Finds: c.Finds, Moves: c.Moves}, inprocess.Nearby)
}

// LoadTribeCmd measures posts and comments in a large tribe.
type LoadTribeCmd struct {
	Members  int           `default:"100000" help:"Number of members."`
	Online   int           `default:"20000" help:"Number of members who have the tribe and the thread open."`
	Posts    int           `default:"60000" help:"Number of posts to measure. The same number of messages and comments is measured."`
	Comments int           `default:"1000" help:"Comments per minute in the busy thread."`
	Size     int           `default:"100" help:"Text size of each post, message and comment, in bytes."`
	Duration time.Duration `default:"1m" help:"Duration of the busy thread phase."`
	inProcessFlags
}

// Help returns the detailed help for `kith load tribe`.
func (LoadTribeCmd) Help() string {
	return `Examples:

  kith load tribe
  kith load tribe --members 5000 --online 1000 --duration 10s --in-memory

The server runs in-process with a temporary store and real sessions, but no sockets. The cost of posts is
compared with group messages. The exit code is 1 if a frame is lost, the thread sends more than one frame per
second, or a ban is not enforced.`
}

// Run implements `kith load tribe`.
func (c *LoadTribeCmd) Run() error {
	switch {
	case c.Online < inprocess.FewestOnline || c.Members < c.Online || c.Members > 100_000:
		return usage(fmt.Sprintf("--online must be at least %d, and --members must be between --online and 100000", inprocess.FewestOnline))
	case c.Posts < 10 || c.Comments < 1 || c.Duration < time.Second:
		return usage("--posts must be at least 10, --comments at least 1, and --duration at least 1s")
	case c.Size < 1 || c.Size > 1000:
		return usage("--size must be from 1 to 1000 (the maximum comment length)")
	}
	plan := loadtest.Plan{
		Kind:     "tribe",
		Members:  c.Members,
		Online:   c.Online,
		Posts:    c.Posts,
		Comments: c.Comments,
		Size:     c.Size,
		Duration: c.Duration,
	}
	return c.run(plan, inprocess.Tribe)
}

// LoadSearchCmd measures indexing and search.
type LoadSearchCmd struct {
	Logs     []string `arg:"" type:"existingfile" help:"IRC logs in the kith feed format. They are repeated as needed to reach --messages."`
	Messages int      `default:"1000000" help:"Number of messages."`
	Chats    int      `default:"150" help:"Number of groups to spread the messages across. The searching user is a member of all of them."`
	Searches int      `default:"20" help:"Number of searches of each kind."`
	inProcessFlags
}

// Help returns the detailed help for `kith load search`.
func (LoadSearchCmd) Help() string {
	return `Examples:

  kith load search ubuntu-irc/*.txt
  kith load search 2008-04-20.txt --messages 50000 --chats 10 --in-memory

The server runs in-process with a temporary store. The first message is dated 3 years before the rest. The
exit code is 1 if a search misses a message, returns a duplicate, or returns a revoked message.`
}

// Run implements `kith load search`.
func (c *LoadSearchCmd) Run() error {
	if c.Messages < 1000 || c.Chats < 1 || c.Chats > 1000 || c.Searches < 1 {
		return usage("--messages must be at least 1000, --chats from 1 to 1000, and --searches at least 1")
	}
	return c.run(loadtest.Plan{Kind: "search", Logs: c.Logs, Messages: c.Messages, Chats: c.Chats, Searches: c.Searches}, inprocess.Search)
}

// inProcessFlags are shared by the load tests that run the server in-process.
type inProcessFlags struct {
	Warmup   time.Duration `default:"2m" help:"Maximum time to wait for compaction after each phase. Unfinished compaction work counts toward the next phase."`
	Dir      string        `placeholder:"DIR" xor:"store" help:"Directory for the store, on the disk you want to measure. Default: the system temporary directory."`
	InMemory bool          `name:"in-memory" xor:"store" help:"Keep the store in memory to exclude disk I/O."`
	Cache    string        `default:"256MiB" help:"Block cache size (storage.cache_bytes)."`
	Profile  string        `placeholder:"FILE" help:"Save a CPU profile of the test's main phase."`
	reportFlags
}

func (f inProcessFlags) run(plan loadtest.Plan, load func(context.Context, loadtest.Plan, string) (*loadtest.Report, error)) error {
	cache, ok := config.ParseInt(f.Cache, "cache_bytes")
	switch {
	case !ok || cache < 1:
		return usage("--cache must be " + config.WantInt("cache_bytes"))
	case f.Warmup < 0:
		return usage("--warmup must not be negative")
	}
	plan.Warmup = f.Warmup
	plan.Dir = f.Dir
	plan.InMemory = f.InMemory
	plan.CacheBytes = cache
	gctune.Configure(os.Getenv, os.DirFS("/"))
	plan.Profile = f.Profile
	if !f.InMemory {
		f.store = cmp.Or(f.Dir, os.TempDir())
	}
	return f.report(plan, func(ctx context.Context, p loadtest.Plan) (*loadtest.Report, error) {
		return load(ctx, p, server.Version)
	})
}

// LoadEchoCmd measures a bare echo server.
type LoadEchoCmd struct {
	messageFlags
	Users int `default:"400" help:"Number of users (two per conversation)."`
	reportFlags
}

// Help returns the detailed help for `kith load echo`.
func (LoadEchoCmd) Help() string {
	return `Examples:

  kith load echo --users 400 --inflight 8`
}

// Run implements `kith load echo`.
func (c *LoadEchoCmd) Run() error {
	plan, err := c.plan("echo")
	if err != nil {
		return err
	}
	plan.Users = c.Users
	return c.report(plan, echoLoad)
}

// echoLoad starts an echo server and runs the direct workload against it.
func echoLoad(ctx context.Context, p loadtest.Plan) (report *loadtest.Report, err error) {
	program, err := kithProgram()
	if err != nil {
		return nil, fmt.Errorf("locate the kith executable: %w", err)
	}
	child, err := loadtest.SpawnEcho(ctx, program, "")
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, child.Stop()) }()
	p.Kind = "echo"
	p.Codec = simclient.Echo{}
	p.Profile = ""
	p.Watch(ctx, &child.Server)
	report, err = loadtest.Direct(ctx, &child.Server, p)
	return report, child.Diagnose(ctx, err)
}

// spareConnections are additional connections for creating a group and reading the history.
const spareConnections = 50

// A loadRun runs a plan against a server.
type loadRun func(ctx context.Context, s *loadtest.Server, p loadtest.Plan) (*loadtest.Report, error)

// measure runs plan against a running server or, with --spawn, against a new server configured with
// settings (KEY=VALUE).
func (c *loadFlags) measure(plan loadtest.Plan, connections int, run loadRun, settings ...string) error {
	plan.Profile = c.Profile
	if c.Raw {
		plan.Codec = simclient.Centrifuge{Dialect: wire.Dialect{Protocol: wire.Protobuf, Payload: wire.ProtoPayload}, Raw: true}
	}
	if c.Spawn {
		c.store = cmp.Or(c.Dir, os.TempDir())
	}
	return c.report(plan, func(ctx context.Context, p loadtest.Plan) (report *loadtest.Report, err error) {
		if !c.Spawn {
			server, err := c.runningNodes()
			if err != nil {
				return nil, exit.With(exit.Usage, err)
			}
			p.Watch(ctx, server)
			report, err = server.RunExternal(ctx, func() (*loadtest.Report, error) { return run(ctx, server, p) })
			return report, server.Diagnose(ctx, err)
		}
		if c.Addr != "" || c.Internal != "" || c.SigningKey != "" {
			return nil, usage("--spawn cannot be used with --addr or --internal, or with --signing-key")
		}
		settings = append(settings, c.Set...)
		perNode, err := c.perNode(connections)
		if err != nil {
			return nil, err
		}
		program, err := kithProgram()
		if err != nil {
			return nil, fmt.Errorf("locate the kith executable: %w", err)
		}
		if c.nodes >= loadtest.MaxNodes {
			settings = append(settings, fmt.Sprint("cluster.voters=", loadtest.MaxNodes))
		}
		bucket, removeKey, err := c.bucket()
		if err != nil {
			return nil, err
		}
		defer removeKey()
		limit, nodeLimit := perNode+spareConnections, perNode+spareConnections
		if c.gateways > 0 {
			nodeLimit = spareConnections
		}
		spawn := func(more ...string) (*loadtest.Child, error) {
			return loadtest.Spawn(ctx, program, c.Dir, nodeLimit, c.Raw, c.TLS, slices.Concat(settings, bucket, more)...)
		}
		child, err := spawn()
		if err != nil {
			return nil, exit.With(exit.Server, err)
		}
		defer func() { err = errors.Join(err, exit.With(exit.Server, child.Stop())) }()
		if c.oneAddress {
			settings = append(settings, loadtest.SharedAddress(child.Address, c.Raw)...)
		}
		server, err := c.grow(ctx, child, limit, spawn)
		if err != nil {
			return nil, exit.With(exit.Server, err)
		}
		p.Watch(ctx, server)
		if report, err = run(ctx, server, p); report != nil && (c.nodes > 1 || c.sets > 1 || c.gateways > 0) {
			report.Parameters.Nodes = c.nodes
			report.Parameters.Sets = c.sets
			report.Parameters.Gateways = c.gateways
		}
		return report, server.Diagnose(ctx, err)
	})
}

// bucket returns the S3 settings that a split requires, if any, and a function that deletes their key file.
func (c *loadFlags) bucket() (settings []string, removeKey func(), err error) {
	if c.sets == 0 {
		return nil, func() {}, nil
	}
	dir, err := os.MkdirTemp("", "kith-load-")
	if err == nil {
		settings, err = loadtest.UnusedBucket(dir)
	}
	return settings, func() { _ = os.RemoveAll(dir) }, err // The key is not a secret.
}

// grow adds the remaining nodes, sets and gateways to child, and returns the server that users connect to.
func (c *loadFlags) grow(ctx context.Context, child *loadtest.Child, perGateway int, spawn func(...string) (*loadtest.Child, error)) (*loadtest.Server, error) {
	if c.nodes > 1 {
		if err := child.Grow(ctx, c.nodes, spawn); err != nil {
			return nil, err
		}
	}
	if err := child.Split(ctx, c.sets, spawn); err != nil {
		return nil, err
	}
	if c.gateways == 0 {
		return &child.Server, nil
	}
	return child.AddGateways(ctx, c.gateways, perGateway)
}

// runningNodes returns the first server in --addr, with any remaining nodes in its Others field.
func (c *loadFlags) runningNodes() (*loadtest.Server, error) {
	addrs, internals := strings.Split(c.Addr, ","), strings.Split(c.Internal, ",")
	switch {
	case len(addrs) > 1 && c.nodes == 0:
		return nil, usage("only the direct, group and day tests accept multiple addresses")
	case len(addrs) > 1 && slices.Contains(addrs, ""), c.Internal != "" && len(internals) != len(addrs):
		return nil, usage("--addr needs one address per node, and --internal, if set, needs the same number")
	case len(slices.Compact(slices.Sorted(slices.Values(internals)))) < len(internals):
		return nil, usage("--internal lists the same node twice")
	}
	var nodes []*loadtest.Server
	for i, addr := range addrs {
		one := *c
		one.Addr = addr
		one.Internal = internals[i%len(internals)]
		node, err := one.running()
		if err != nil {
			return nil, err
		}
		nodes = append(nodes, node)
		if i > 0 {
			nodes[0].Others = nodes[1:]
		}
	}
	return nodes[0], nil
}

// running returns the running server that the flags specify.
func (c *loadFlags) running() (*loadtest.Server, error) {
	cfg, err := config.Load(config.Flags{File: c.File, DataDir: c.DataDir, Set: c.Set}, os.Environ())
	if err != nil {
		return nil, err
	}
	at := c.Addr
	webSocket := c.Addr
	internal := c.Internal
	if c.Addr == "" {
		at = cfg.Listen.WS
		if internal == "" {
			internal = cfg.Listen.Internal
		}
	}
	if c.Addr == "" {
		if err := (&cli.AdminFlags{File: c.File, DataDir: c.DataDir, Set: c.Set, Addr: internal}).RefuseWrongServer(); err != nil {
			return nil, err
		}
	}
	if c.Addr == "" || c.Raw {
		webSocket = cfg.Listen.WS
	}
	if c.Addr == "" && c.Raw {
		at = cfg.Listen.TCP
	}
	if at == "" {
		return nil, usage("the configuration has no address for raw TCP (listen.tcp); specify it with --addr")
	}
	s := &loadtest.Server{Address: at, TLS: c.TLS, DataDir: cfg.DataDir, URL: "ws://" + webSocket + wire.SocketPath}
	web := cmp.Or(c.Addr, cfg.Listen.ForHTTP())
	s.HTTP = "http://" + web
	if c.TLS {
		s.URL = "wss://" + webSocket + wire.SocketPath
		s.HTTP = "https://" + web
	}
	if internal != "" {
		s.Internal = "http://" + internal
	}
	s.Tenant = c.Tenant
	if s.Tenant == "" {
		if s.Tenant, err = cfg.TenantNamed(""); err != nil {
			return nil, err
		}
	}
	s.Token = (&cli.TokenCmd{Tenant: c.Tenant, Device: "load", TTL: "1h", SigningKey: c.SigningKey}).Issuer(cfg)
	return s, nil
}

// EchoServerCmd runs the echo server that load tests use as a baseline.
type EchoServerCmd struct {
	SyncDir string `placeholder:"DIR" help:"Sync each message to a file in this directory before forwarding it."`
}

// Run serves until standard input ends.
func (c *EchoServerCmd) Run() error {
	return echo.Serve(func(address string) error {
		return json.NewEncoder(os.Stdout).Encode(map[string]string{"address": address})
	}, os.Stdin, c.SyncDir)
}
