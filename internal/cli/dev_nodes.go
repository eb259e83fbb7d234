package cli

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"kith.example/actors/cluster/health"
	"kith.example/gateway/adminapi"
	"kith.example/internal/config"
	"kith.example/internal/demo"
	"kith.example/internal/service/signin"
)

const (
	devNodes        = 3                      // per replica set
	maxDevProcesses = 9                      // each process has a digit key
	devPoll         = 250 * time.Millisecond // matches the interval at which nodes exchange status
)

// A devCluster implements `kith dev --nodes 3`: one process per node or gateway, behind a reverse proxy.
type devCluster struct {
	cfg         config.Config // DataDir is the first node's directory
	nodeCount   int           // in all replica sets
	dir, url    string
	flags       []string // passed to each node
	gatewayJoin string   // the gateways' invitation
	out         io.Writer
	children    sync.WaitGroup

	mu       sync.Mutex // guards the fields below and writes to out
	nodes    []devNode  // the nodes, followed by the gateways; the length never changes
	nextNode int        // the proxy's round-robin counter
	codes    []string   // sign-in codes, newest first
	board    string     // the status table at the bottom of the screen
}

// A devNode is the process of a node or a gateway.
type devNode struct {
	banner
	process *os.Process // nil if the node is not running
	ready   bool
}

func (d *devCluster) name(i int) string {
	if i >= d.nodeCount {
		return fmt.Sprint("gateway-", i-d.nodeCount+1)
	}
	return fmt.Sprint("node-", i+1)
}

// runNodes runs a cluster under the temporary directory cfg.DataDir until the user quits.
func (c *DevCmd) runNodes(cfg config.Config, fakeModel string) error {
	listener, err := net.Listen("tcp", cfg.Listen.WS)
	if err != nil {
		return fmt.Errorf("listen for clients: %w", err)
	}
	d := &devCluster{cfg: cfg, dir: cfg.DataDir, url: "http://" + listener.Addr().String(), out: os.Stdout}
	d.nodeCount = c.nodeCount()
	d.nodes = make([]devNode, c.nodeCount()+int(c.Gateways))
	d.flags = []string{"--fake-model=" + fakeModel, "--model=" + c.Model, "--model-name=" + c.ModelName}
	d.cfg.DataDir = filepath.Join(d.dir, d.name(0))
	front := d.proxy()
	server := &http.Server{Handler: front, ReadHeaderTimeout: time.Minute}
	go func() { _ = server.Serve(listener) }() // A failure surfaces as connection errors in the demo.
	defer server.Close()
	defer d.children.Wait()
	ctx, quit := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	defer quit() // Canceling ctx kills the nodes.
	d.show(fmt.Sprintf("Starting %d nodes and setting up the demo…\n", d.nodeCount), "")
	if c.Sets > 1 {
		if err := d.startS3(ctx, c.S3Server); err != nil {
			return fmt.Errorf("start the S3 server: %w", err)
		}
	}
	t, err := d.grow(ctx, c.Pace)
	if ctx.Err() != nil {
		return nil
	} else if err != nil {
		return err
	}
	serve := ServeCmd{Flags: c.Flags}
	serve.DataDir = d.cfg.DataDir
	serve.ListenWS = listener.Addr().String()
	links := "  " + d.url + "\n\n" + serve.signInHint(d.cfg) + codesHint(d.url)
	if tenant := demoTenantOf(d.cfg, d.out); tenant != "" {
		links = d.signInLinks(front, tenant) + "\nOr sign up at " + signInAddress(d.url) + " with any email address. The code will appear here.\n"
	}
	d.show(fmt.Sprintf("\nKith is ready. Open each link in its own browser tab, then try killing a node while you chat:\n\n%s\n"+
		"Data, encryption keys and logs: %s\n", links, d.dir), "")
	defer disableEcho(true)()
	d.children.Go(func() { t.Run(ctx) })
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

func signInAddress(url string) string { return strings.Replace(url, "//127.0.0.1:", "//localhost:", 1) }

// grow starts the first node, joins the other nodes and the gateways by invitation, and sets up the demo.
func (d *devCluster) grow(ctx context.Context, pace float64) (*demo.Town, error) {
	for i := range len(d.nodes) {
		var args []string
		var invitation adminapi.Invitation
		switch first := (ClusterFlags{AdminFlags: d.adminFlags(0)}); {
		case i == d.nodeCount:
			if err := first.do(adminapi.ClusterRequest{Do: adminapi.ClusterInviteGateway}, &invitation); err != nil {
				return nil, err
			}
			d.gatewayJoin = invitation.Join
		case i > 0 && i < d.nodeCount:
			if err := first.do(adminapi.ClusterRequest{Do: adminapi.ClusterInvite, Listen: "127.0.0.1:0"}, &invitation); err != nil {
				return nil, err
			}
			args = []string{"KITH_CLUSTER__LISTEN=127.0.0.1:0", "KITH_CLUSTER__JOIN=" + invitation.Join}
		}
		if err := d.start(ctx, i, args...); err != nil {
			return nil, err
		}
		for d.pollStatus(ctx); !d.node(i).ready; d.pollStatus(ctx) {
			time.Sleep(devPoll / 5)
			if d.node(i).process == nil {
				log, err := os.ReadFile(filepath.Join(d.dir, d.name(i)+".log"))
				return nil, errors.Join(fmt.Errorf("%s exited:\n%s", d.name(i), log), err)
			}
		}
	}
	if d.nodeCount > devNodes {
		if err := d.split(ctx); err != nil {
			return nil, fmt.Errorf("split the cluster: %w", err)
		}
	}
	tokens := newSigner(d.cfg)
	return demo.Open(ctx, demo.Config{
		URL: "ws" + strings.TrimPrefix(d.url, "http") + "/connection/websocket", HTTP: d.url, Pace: pace,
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

func (d *devCluster) node(i int) devNode {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.nodes[i]
}

func (d *devCluster) adminFlags(i int) AdminFlags {
	return AdminFlags{Addr: d.node(i).Internal, DataDir: filepath.Join(d.dir, d.name(i))}
}

func (d *devCluster) change(i int, do func(*devNode)) {
	d.mu.Lock()
	defer d.mu.Unlock()
	do(&d.nodes[i])
}

// start runs node or gateway i as a child process until ctx is done. The child exits when its stdin closes, so it
// cannot outlive this process.
func (d *devCluster) start(ctx context.Context, i int, environ ...string) error {
	dir := filepath.Join(d.dir, d.name(i))
	log, err := os.OpenFile(dir+".log", os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	if err != nil {
		return err
	}
	defer log.Close()
	cmd := exec.CommandContext(ctx, ownExecutable(), append(slices.Concat(os.Args[1:], d.flags), "--behind", d.url, "--data-dir", dir,
		"--listen-ws", "127.0.0.1:0", "--listen-internal", "127.0.0.1:0", "--set", "backup.schedule=", "--set", "cluster.name="+d.name(i),
		"--set", "payments.fake_url="+d.cfg.Payments.FakeURL)...)
	cmd.Args[0] = os.Args[0]
	cmd.Env = append(os.Environ(), environ...)
	cmd.Stderr = log
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if i >= d.nodeCount {
		cmd.Args = append(cmd.Args, "--as-gateway")
		cmd.Env = append(cmd.Env, "KITH_CLUSTER__JOIN="+d.gatewayJoin)
	}
	_, inErr := cmd.StdinPipe()
	out, err := cmd.StdoutPipe()
	if err = cmp.Or(inErr, err); err == nil {
		err = cmd.Start()
	}
	if err != nil {
		return fmt.Errorf("start %s: %w", d.name(i), err)
	}
	d.change(i, func(n *devNode) { n.process = cmd.Process })
	d.children.Go(func() { // Runs until the node exits.
		for lines := bufio.NewScanner(out); lines.Scan(); {
			if w := (banner{}); json.Unmarshal(lines.Bytes(), &w) == nil {
				d.change(i, func(n *devNode) { n.banner = w })
			} else {
				d.storeCode(lines.Text())
			}
		}
		_ = cmd.Wait() // The node's log contains the reason for the exit.
		d.change(i, func(n *devNode) { *n = devNode{} })
	})
	return nil
}

// pollStatus updates each process's readiness and returns the cluster status, preferably as reported by a
// ready node.
func (d *devCluster) pollStatus(ctx context.Context) (s health.Status) {
	s.Verdict = "No node is responding."
	fromReady := false
	for i := range len(d.nodes) {
		ctx, cancel := context.WithTimeout(ctx, 4*devPoll)
		admin := d.adminFlags(i)
		ready := false
		if admin.Addr != "" {
			ready = isReady(ctx, admin.Addr)
			if its := (health.Status{}); i < d.nodeCount && (ready && !fromReady || s.Node == "") &&
				admin.call(ctx, http.MethodGet, "/admin/cluster", nil, &its) == nil {
				s = its
				fromReady = ready
			}
		}
		cancel()
		d.change(i, func(n *devNode) { n.ready = ready && n.process != nil })
	}
	return s
}

// isReady checks /readyz at an internal URL. It does not use AdminFlags, because a gateway has no data directory.
func isReady(ctx context.Context, url string) bool {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url+"/readyz", nil)
	if err != nil {
		return false
	}
	resp, err := http.DefaultClient.Do(req)
	return err == nil && resp.Body.Close() == nil && resp.StatusCode == http.StatusOK
}

// handleKeys refreshes the status table and handles key presses until the user quits.
func (d *devCluster) handleKeys(ctx context.Context, keys <-chan byte) {
	for ctx.Err() == nil {
		s := d.pollStatus(ctx)
		d.show("", d.statusTable(s))
		var key byte
		select {
		case key = <-keys:
		case <-time.After(devPoll):
		}
		if key == 'q' {
			return
		}
		for i := range len(d.nodes) {
			switch n, named := d.node(i), key == byte('1'+i); {
			case n.process != nil && (named || key == 'k' && leads(s, d.name(i))):
				_ = n.process.Kill() // The process may have just exited.
			case named:
				if err := d.start(ctx, i); err != nil {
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

func (d *devCluster) statusTable(s health.Status) string {
	p := paletteFor(d.out)
	text := "\n"
	width := len(d.name(len(d.nodes) - 1))
	for i := range len(d.nodes) {
		n := d.node(i)
		state := "follower"
		colour := green
		more := ""
		switch {
		case n.process == nil:
			state, colour = "down", magenta
			if i < d.nodeCount && s.Spare > 0 {
				s.Verdict = "The other nodes have not detected the failure yet."
			}
		case !n.ready:
			state, colour = "waiting", yellow
		case i >= d.nodeCount:
			state = "ready"
		case leads(s, d.name(i)):
			state = "leader"
			colour = bold + ";" + green
		}
		for _, seen := range s.AllNodes() {
			if seen.Name == d.name(i) && n.ready {
				more = fmt.Sprintf("%3d clients   %s", seen.Connections, p.paint(faint, "kith console --addr "+strings.TrimPrefix(n.Internal, "http://")))
			}
		}
		for _, seen := range s.Gateways {
			if seen.Name == d.name(i) && n.ready {
				more = fmt.Sprintf("%3d clients   %s", seen.Connections, p.paint(faint, "feed from "+seen.Feed))
			}
		}
		text += fmt.Sprintf("  %s  %-*s  %s  %s\n", p.paint(cyan, fmt.Sprint(i+1)), width, d.name(i),
			setColumn(s, d.name(i))+p.paint(colour, fmt.Sprintf("%-8s", state)), more)
	}
	leader := "the leader"
	if d.nodeCount > devNodes {
		leader = "both leaders"
	} else if s.Spare < 0 { // Replace the operator-oriented verdict with a simpler one.
		s.Verdict = "No quorum. New messages are queued until a second node is running."
	}
	return text + "\n  " + s.Verdict + "\n\n" +
		p.paint(cyan, fmt.Sprintf("  k: kill %s   1 to %d: kill or start that process   q: quit", leader, len(d.nodes))) +
		"\n"
}

// show prints lines above the status table. A nonempty board replaces the table.
func (d *devCluster) show(lines, board string) {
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
