package cli

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/signal"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"kith.example/actors/cluster/health"
	"kith.example/internal/config"
	"kith.example/internal/demo"
	"kith.example/internal/demo/devcluster"
	"kith.example/internal/service/signin"
)

const (
	maxDevProcesses = 9 // each process has a digit key
	maxDevSets      = 2 // leaves digit keys for three gateways
)

// A devScreen implements `kith dev --nodes 3`. It shows the status of a development cluster, and handles key presses.
type devScreen struct {
	*devcluster.Cluster
	cfg config.Config // DataDir is the first node's directory
	out io.Writer

	mu    sync.Mutex // guards board and writes to out
	board string     // the status table at the bottom of the screen
}

// runNodes runs a cluster under the temporary directory cfg.DataDir until the user quits.
func (c *DevCmd) runNodes(cfg config.Config, fakeModel string) error {
	listener, err := net.Listen("tcp", cfg.Listen.WS)
	if err != nil {
		return fmt.Errorf("listen for clients: %w", err)
	}
	d := &devScreen{cfg: cfg, out: os.Stdout}
	d.Cluster = devcluster.New(devcluster.Config{
		Dir:          cfg.DataDir,
		URL:          "http://" + listener.Addr().String(),
		Nodes:        c.nodeCount(),
		Gateways:     int(c.Gateways),
		Args:         slices.Concat(os.Args[1:], []string{"--fake-model=" + fakeModel, "--model=" + c.Model, "--model-name=" + c.ModelName}),
		FakePayments: cfg.Payments.FakeURL,
		CallAdmin: func(ctx context.Context, url, dataDir, method, path string, body, answer any) error {
			return (&AdminFlags{Addr: url, DataDir: dataDir}).call(ctx, method, path, body, answer)
		},
		OnCode: d.showCode,
	})
	d.cfg.DataDir = d.DataDir(0)
	front := d.Proxy()
	server := &http.Server{Handler: front, ReadHeaderTimeout: time.Minute}
	go func() { _ = server.Serve(listener) }() // A failure surfaces as connection errors in the demo.
	defer server.Close()
	defer d.Wait()
	var town sync.WaitGroup
	defer town.Wait()
	ctx, quit := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	defer quit() // Canceling ctx kills the nodes.
	d.show(fmt.Sprintf("Starting %d nodes and setting up the demo…\n", d.Nodes), "")
	if c.Sets > 1 {
		if err := d.StartS3(ctx, c.S3Server); err != nil {
			return fmt.Errorf("start the S3 server: %w", err)
		}
	}
	t, err := d.openTown(ctx, c.Pace)
	if ctx.Err() != nil {
		return nil
	} else if err != nil {
		return err
	}
	serve := ServeCmd{Flags: c.Flags}
	serve.DataDir = d.cfg.DataDir
	serve.ListenWS = listener.Addr().String()
	links := "  " + d.URL + "\n\n" + serve.signInHint(d.cfg) + codesHint(d.URL)
	if tenant := demoTenantOf(d.cfg, d.out); tenant != "" {
		links = d.signInLinks(front, tenant) + "\nOr sign up at " + signInAddress(d.URL) + " with any email address. The code will appear here.\n"
	}
	d.show(fmt.Sprintf("\nKith is ready. Open each link in its own browser tab, then try killing a node while you chat:\n\n%s\n"+
		"Data, encryption keys and logs: %s\n", links, d.Dir), "")
	defer disableEcho(true)()
	town.Go(func() { t.Run(ctx) })
	keys := make(chan byte)
	go func() { // Runs until stdin closes or the process exits.
		for key := []byte{0}; ; keys <- key[0] {
			if _, err := io.ReadFull(os.Stdin, key); err != nil {
				return
			}
		}
	}()
	d.handleKeys(ctx, keys)
	return nil
}

// openTown starts the cluster and sets up the demo.
func (d *devScreen) openTown(ctx context.Context, pace float64) (*demo.Town, error) {
	if err := d.Grow(ctx); err != nil {
		return nil, err
	}
	tokens := newSigner(d.cfg)
	return demo.Open(ctx, demo.Config{
		URL: "ws" + strings.TrimPrefix(d.URL, "http") + "/connection/websocket", HTTP: d.URL, Pace: pace,
		CallAdmin: func(path string, body any) error {
			return new(d.adminFlags(0)).call(ctx, http.MethodPost, path, body, new(any))
		},
		MakeStaff: func(user string) error {
			add := StaffAddCmd{StaffFlags: StaffFlags{AdminFlags: d.adminFlags(0)}, User: user, Roles: allStaffRoles}
			return add.Execute(io.Discard)
		},
		Token: func(user string) (string, error) {
			return tokens.issue(&TokenCmd{User: user, Device: "town", TTL: "24h"}, time.Now())
		},
	})
}

func (d *devScreen) adminFlags(i int) AdminFlags {
	return AdminFlags{Addr: d.Process(i).Internal, DataDir: d.DataDir(i)}
}

func (d *devScreen) showCode(line string) {
	if onTerminal(d.out) { // Never write codes to a log.
		d.show(line+"\n", "")
	}
}

func signInAddress(url string) string { return strings.Replace(url, "//127.0.0.1:", "//localhost:", 1) }

// handleKeys refreshes the status table and handles key presses until the user quits.
func (d *devScreen) handleKeys(ctx context.Context, keys <-chan byte) {
	for ctx.Err() == nil {
		s := d.PollStatus(ctx)
		d.show("", d.statusTable(s))
		var key byte
		select {
		case key = <-keys:
		case <-time.After(devcluster.PollInterval):
		}
		if key == 'q' {
			return
		}
		for i := range d.Len() {
			switch n, named := d.Process(i), key == byte('1'+i); {
			case n.OS != nil && (named || key == 'k' && leads(s, d.Name(i))):
				_ = n.OS.Kill() // The process may have just exited.
			case named:
				if err := d.Start(ctx, i); err != nil {
					d.show(err.Error()+"\n", "")
				}
			}
		}
	}
}

func leads(s health.Status, name string) bool {
	return slices.ContainsFunc(s.Sets, func(set health.SetStatus) bool { return set.Leader == name })
}

// setColumn returns the status table's cell for the replica set of a process. It is empty with only one set.
func setColumn(s health.Status, name string) string {
	if len(s.Sets) < 2 {
		return ""
	}
	label := ""
	for _, set := range s.Sets {
		if slices.ContainsFunc(set.Nodes, func(n health.NodeStatus) bool { return n.Name == name }) {
			label = fmt.Sprint("set ", set.ID)
		}
	}
	return fmt.Sprintf("%-8s", label)
}

func (d *devScreen) statusTable(s health.Status) string {
	p := paletteFor(d.out)
	text := "\n"
	width := len(d.Name(d.Len() - 1))
	for i := range d.Len() {
		n := d.Process(i)
		state := "follower"
		colour := green
		more := ""
		switch {
		case n.OS == nil:
			state, colour = "down", magenta
			if i < d.Nodes && s.Spare > 0 {
				s.Verdict = "The other nodes have not detected the failure yet."
			}
		case !n.Ready:
			state, colour = "waiting", yellow
		case i >= d.Nodes:
			state = "ready"
		case leads(s, d.Name(i)):
			state = "leader"
			colour = bold + ";" + green
		}
		for _, seen := range s.AllNodes() {
			if seen.Name == d.Name(i) && n.Ready {
				more = fmt.Sprintf("%3d clients   %s", seen.Connections, p.paint(faint, "kith console --addr "+strings.TrimPrefix(n.Internal, "http://")))
			}
		}
		for _, seen := range s.Gateways {
			if seen.Name == d.Name(i) && n.Ready {
				more = fmt.Sprintf("%3d clients   %s", seen.Connections, p.paint(faint, "feed from "+seen.Feed))
			}
		}
		text += fmt.Sprintf("  %s  %-*s  %s  %s\n", p.paint(cyan, fmt.Sprint(i+1)), width, d.Name(i),
			setColumn(s, d.Name(i))+p.paint(colour, fmt.Sprintf("%-8s", state)), more)
	}
	leader := "the leader"
	if d.Nodes > devcluster.SetSize {
		leader = "both leaders"
	} else if s.Spare < 0 { // Replace the operator-oriented verdict with a simpler one.
		s.Verdict = "No quorum. New messages are queued until a second node is running."
	}
	return text + "\n  " + s.Verdict + "\n\n" +
		p.paint(cyan, fmt.Sprintf("  k: kill %s   1 to %d: kill or start that process   q: quit", leader, d.Len())) +
		"\n"
}

// show prints lines above the status table. A nonempty board replaces the table.
func (d *devScreen) show(lines, board string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	board = cmp.Or(board, d.board)
	switch {
	case lines == "" && board == d.board:
	case onTerminal(d.out): // Disable line wrapping so that the table's height is known when erasing it.
		fmt.Fprint(d.out, "\r", strings.Repeat("\x1b[A", strings.Count(d.board, "\n")), "\x1b[J", lines, "\x1b[?7l", board, "\x1b[?7h")
	default:
		fmt.Fprint(d.out, lines, board)
	}
	d.board = board
}

// runBehindProxy runs one node or gateway of a development cluster. It prints its addresses as JSON,
// followed by sign-in codes, for the parent process to read.
func (c *DevCmd) runBehindProxy() error {
	go func() { // Exit when the parent process closes stdin.
		_, _ = io.Copy(io.Discard, os.Stdin) // Treat a read error like EOF.
		os.Exit(exitError)
	}()
	if c.AsGateway {
		return (&GatewayCmd{Flags: c.Flags, JSON: true}).Run()
	}
	box := &signin.Mailbox{Terminal: os.Stdout}
	serve := ServeCmd{Flags: c.Flags, JSON: true, adjust: func(cfg *config.Config) {
		c.configureModel(cfg)
		(&demo.FakeAssistant{URL: c.FakeModel}).Configure(cfg)
		demo.OfferPremium(cfg)
		cfg.Mailbox = box
		cfg.PublicURL = cmp.Or(cfg.PublicURL, signInAddress(c.Behind))
	}}
	return serve.Run()
}

// signInLinks registers and returns the demo users' sign-in links. The proxy serves them, so they survive
// node restarts.
func (d *devScreen) signInLinks(front *http.ServeMux, tenant string) (lines string) {
	for _, user := range demoUsers {
		path := signInPath + strings.ToLower(rand.Text()[:signInChars])
		front.HandleFunc(path, func(w http.ResponseWriter, r *http.Request) {
			token, err := (&TokenCmd{Tenant: tenant, User: user, Device: "laptop", TTL: "24h"}).issue(d.cfg, time.Now())
			if err != nil {
				http.Error(w, err.Error(), http.StatusInternalServerError)
				return
			}
			http.Redirect(w, r, tokenMark+token, http.StatusSeeOther)
		})
		lines += fmt.Sprintf("  %s   %s\n", user, d.URL+path)
	}
	return lines
}

// checkSets validates --sets and --gateways.
func (c *DevCmd) checkSets() error {
	switch most := maxDevProcesses - c.nodeCount(); {
	case c.Sets > maxDevSets || c.Sets > 1 && (c.Nodes != devcluster.SetSize || c.S3Server == ""):
		return usage("--sets must be 1 or 2; two sets require --nodes 3 and --s3-server, or run make cluster SETS=2")
	case c.Gateways > 0 && (c.Nodes != devcluster.SetSize || int(c.Gateways) > most):
		return usage(fmt.Sprintf("--gateways requires --nodes 3, and must be at most %d", most))
	}
	return nil
}

func (c *DevCmd) nodeCount() int { return devcluster.SetSize * int(max(1, c.Sets)) }
