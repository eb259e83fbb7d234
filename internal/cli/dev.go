package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"syscall"

	"kith.example/gateway/adminapi"
	"kith.example/internal/config"
	"kith.example/internal/demo"
	"kith.example/internal/demo/devcluster"
	"kith.example/internal/demo/replay"
	"kith.example/internal/server"
	"kith.example/internal/server/gctune"
	"kith.example/internal/service/signin"
)

// DevCmd runs a development server with a demo town of simulated users.
type DevCmd struct {
	config.Flags

	Keep  bool    `help:"Use the configured data directory and keep it on exit. Default: a temporary directory."`
	Pace  float64 `placeholder:"N" help:"Speed multiplier for simulated activity. Default: 1, or 10 with --logs."`
	Clock uint16  `default:"1" placeholder:"N" help:"Speed multiplier for the server's clock. At 60, people nearby updates every 15 seconds and encounters appear within minutes. Tokens expire by that clock, so pass a long --ttl to kith token."`
	Logs  string  `placeholder:"DIR" help:"Replay the IRC logs in this directory instead of running the demo. Each .txt file holds one day in the kith feed format."`
	Days  int     `default:"3" placeholder:"N" help:"Number of log files to replay concurrently, each in its own group."`
	Seed  uint64  `placeholder:"N" help:"Random seed for choosing log files and reactions. Default: random."`
	Nodes int     `default:"1" placeholder:"N" help:"Number of nodes: 1, or 3 for a cluster whose nodes you can kill and restart from the keyboard."`

	Gateways uint8  `placeholder:"N" help:"Number of gateways in front of the nodes, up to 6. Requires --nodes 3. Default: clients connect to the nodes."`
	Sets     uint8  `placeholder:"N" help:"Number of replica sets, each with 3 nodes: 1 (the default) or 2. Two sets require --nodes 3 and --s3-server."`
	S3Server string `name:"s3-server" placeholder:"PROGRAM" help:"Path to versitygw, the S3 server that stores the files of two replica sets."`

	Model     string `placeholder:"URL" help:"URL of an OpenAI-compatible server, such as llama.cpp or Ollama, for the assistant and translation. Default: a fake model."`
	ModelName string `placeholder:"NAME" help:"Model to use with --model. Default: the first chat model that the server lists."`

	Behind    string `hidden:"" help:"Run as a development cluster node behind the proxy at this URL."`
	AsGateway bool   `hidden:"" help:"With --behind, run as a gateway instead of a node."`
	FakeModel string `hidden:"" help:"URL of the development cluster's fake model."`
}

// maxClockSpeed advances the clock by 10 minutes per second. Timers are checked once per second, so a much
// faster clock would skip the shortest nearby tick, which is 15 minutes.
const maxClockSpeed = 600

// Help returns the detailed help for `kith dev`.
func (DevCmd) Help() string {
	return "Examples:\n\n  kith dev\n  kith dev --clock 60\n  kith dev --nodes 3\n  kith dev --nodes 3 --gateways 2\n  kith dev --model http://127.0.0.1:11434/v1\n\n" +
		"Runs a server with simulated users who chat with each other and reply to your messages. Each one has its own " +
		"connection and uses the public API. The simulation pauses while no real user is online. Press Ctrl-C to stop.\n\n" +
		demo.StaffHint + "\n\n" +
		"Try the bots @ferry_bot, which has buttons and inline mode, and @shop_bot, which accepts fake payments.\n\n" +
		"At /developers, you can sign up as a developer, create an app, and buy a plan with a fake card.\n\n" +
		"If you turn on people nearby, simulated users appear around you. If you turn on crossed paths, the demo also " +
		"simulates your phone's Bluetooth.\n\n" +
		"Unless you pass --model or configure an assistant, the server includes Echo, a fake assistant that only " +
		"quotes its input. Translations, transcripts and payments are also fake, and are labeled as such.\n\n" +
		"With --logs, each day of an IRC log is replayed as a group instead. Its users join, type, send, mention, " +
		"react and read, but do not reply to you."
}

// Run implements `kith dev`.
func (c *DevCmd) Run() error {
	c.Profile = config.DevProfile
	c.Portal = true
	if c.Behind != "" {
		return c.runBehindProxy()
	}
	payments, url, err := demo.StartFakePayments()
	if err != nil {
		return err
	}
	defer payments.Close()
	c.Set = append([]string{"payments.fake_url=" + url}, c.Set...) // Settings that need a provider are validated on load.
	cfg, err := config.Load(c.Flags, os.Environ())
	if err = cmp.Or(err, c.checkSets()); err != nil {
		return err
	}
	return c.run(cfg)
}

// run applies the flags to cfg, and runs the server until the user quits.
func (c *DevCmd) run(cfg config.Config) (err error) {
	if c.Pace < 0 {
		return fmt.Errorf("--pace is %v; it must be greater than 0", c.Pace)
	}
	if c.Pace == 0 {
		c.Pace = 1
		if c.Logs != "" {
			c.Pace = 10
		}
	}
	cfg.ClockSpeed = c.Clock
	switch {
	case c.Clock < 1 || c.Clock > maxClockSpeed:
		return fmt.Errorf("--clock is %d; it must be from 1 to %d", c.Clock, maxClockSpeed)
	case c.Clock > 1 && c.Keep:
		return errors.New("--clock cannot be used with --keep: it would expire data early and leave future timestamps in the data directory")
	case c.Nodes > 1 && (c.Nodes != devcluster.SetSize || c.Keep || c.Clock > 1 || c.Logs != "" || cfg.TLS.Set() || cfg.IsPublic()):
		return usage("--nodes must be 1 or 3; a 3-node cluster requires a loopback address and does not support TLS, --keep, --clock or --logs")
	case !c.Keep:
		cfg.Backup.ManualOnly = true                           // No later server would expire the backups of a temporary store.
		if cfg.Backup.Dir, err = cfg.BackupDir(); err != nil { // Keep backups outside the temporary directory.
			return err
		}
		permanent := cfg.DataDir
		if cfg.DataDir, err = os.MkdirTemp("", "kith-dev-"); err != nil {
			return fmt.Errorf("create data directory: %w", err)
		}
		defer func() { err = errors.Join(err, keepBackupKey(os.Stdout, cfg, permanent), os.RemoveAll(cfg.DataDir)) }()
	}
	if err := c.resolveModel(); err != nil {
		return err
	}
	model, err := demo.StartFakeAssistant()
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, model.Stop()) }()
	if c.Nodes == devcluster.SetSize {
		return c.runNodes(cfg, model.URL)
	}
	c.configureModel(&cfg)
	model.Configure(&cfg)
	demo.OfferPremium(&cfg)
	cfg.Mailbox = mailbox(cfg, os.Stdout)
	gctune.Configure(os.Getenv, os.DirFS("/"))
	n, err := server.New(cfg, server.NewLog(cfg.Log), false)
	if err != nil {
		return err
	}
	n.Reread = func() (config.Config, error) {
		again, err := config.Load(c.Flags, os.Environ())
		again.Mailbox = cfg.Mailbox
		again.Payments = cfg.Payments
		again.DataDir = cfg.DataDir
		again.Operator = cfg.Operator
		again.ClockSpeed = cfg.ClockSpeed
		c.configureModel(&again)
		model.Configure(&again)
		demo.OfferPremium(&again)
		return again, err
	}
	go n.ManageMemory() // Runs until the node stops.
	if err := n.Start(); err != nil {
		return errors.Join(err, n.DB.Close())
	}
	return c.runDemo(n)
}

// runDemo runs the simulated users until the node stops.
func (c *DevCmd) runDemo(n *server.Node) error {
	signals := stopSignals()
	defer signal.Stop(signals)
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	over := make(chan error, 1)
	go func() { over <- c.simulateUsers(ctx, n) }() // Runs until ctx is canceled.
	ended := wait(n.Log, n.Failed, signals, n.Config.ShutdownTimeout, n.Stop)
	stop()
	return errors.Join(ended, <-over)
}

// simulateUsers runs the demo or the log replay until ctx is done. It prints the banner once the server is
// ready for visitors.
func (c *DevCmd) simulateUsers(ctx context.Context, n *server.Node) error {
	serve := ServeCmd{Flags: c.Flags}
	if !c.Keep {
		serve.DataDir = n.Config.DataDir
		serve.temporary = true
	}
	welcome := func() error { return serve.printBanner(os.Stdout, n) }
	if c.Logs != "" {
		return errors.Join(welcome(), c.replay(ctx, n))
	}
	t, err := demo.Open(ctx, townOf(n, c.Pace))
	switch {
	case ctx.Err() != nil:
		return nil
	case err != nil:
		n.Log.Error("demo setup failed; running without simulated users (retry without --keep or custom settings)", "error", err)
		return welcome()
	}
	err = welcome()
	fmt.Println("\n" + demo.StaffHint)
	t.Run(ctx)
	return err
}

// townOf returns the configuration for running the built-in demo against n.
func townOf(n *server.Node, pace float64) demo.Config {
	return demo.Config{
		URL: n.WebSocketURL(), HTTP: n.HTTPURL(), Pace: pace, Now: n.Host.Now, Clock: float64(n.Config.ClockSpeed),
		Token: townTokens(n),
		MakeStaff: func(user string) error {
			req := adminapi.ChangeStaffRequest{User: user, Add: allStaffRoles}
			return callSocket(n.OperatorSocket.Addr().String(), "/admin/staff/change", req, &adminapi.StaffMember{})
		},
		CallAdmin: func(path string, body any) error {
			return callSocket(n.OperatorSocket.Addr().String(), path, body, new(any))
		},
		Newcomers: func() []string { return connectedAccounts(n) },
		OnError:   func(err error) { n.Log.Warn("simulated user failed", "error", err) },
	}
}

// connectedAccounts returns the connected users who signed up, as opposed to those who were given a token.
func connectedAccounts(n *server.Node) (ids []string) {
	for _, p := range n.LocalPresence() {
		if t := n.Tenants.Get(p.Tenant); t != nil && t.CanBeDefault() && signin.IsGeneratedID(p.User) {
			ids = append(ids, p.User)
		}
	}
	return ids
}

// replay replays random batches of log files until ctx is done.
func (c *DevCmd) replay(ctx context.Context, n *server.Node) error {
	logs, err := filepath.Glob(filepath.Join(c.Logs, "*.txt"))
	if err != nil {
		return fmt.Errorf("--logs: %w", err)
	}
	if len(logs) == 0 || c.Days < 1 {
		fmt.Printf("No chat logs (*.txt) found in %s; nothing to replay.\n", c.Logs)
		return nil
	}
	if c.Seed == 0 {
		c.Seed = rand.Uint64()
	}
	fmt.Printf("\nann, bob and cat are members of these groups (to watch one: kith tail c:NUMBER --as ann --data-dir %s):\n\n", n.Config.DataDir)
	rng := rand.New(rand.NewPCG(c.Seed, 0))
	for ctx.Err() == nil {
		slices.Sort(logs)
		rng.Shuffle(len(logs), func(i, j int) { logs[i], logs[j] = logs[j], logs[i] })
		err := replay.Run(ctx, replay.Config{
			URL:   n.WebSocketURL(),
			Token: townTokens(n),
			Logs:  logs[:min(c.Days, len(logs))], Pace: c.Pace, Visitors: demoUsers, Seed: rng.Uint64(),
			Say: func(sentence string) { fmt.Println(" ", sentence) },
		})
		if err != nil {
			return fmt.Errorf("replay the logs: %w", err)
		}
	}
	return nil
}

// townTokens returns a function that issues tokens for the demo, which acts both as simulated users and as
// visitors while it adds them to groups.
func townTokens(n *server.Node) func(user string) (string, error) {
	return func(user string) (string, error) {
		return (&TokenCmd{User: user, Device: "town", TTL: "24h"}).issue(n.Config, n.Host.Now())
	}
}

// mailbox returns a mailbox that displays sign-in codes. It returns nil for a public server, because
// anyone who can read the codes can sign in as any user.
func mailbox(c config.Config, out io.Writer) *signin.Mailbox {
	switch {
	case c.IsPublic():
		return nil
	case onTerminal(out):
		return &signin.Mailbox{Terminal: out}
	}
	return &signin.Mailbox{}
}
