// Package devcluster runs the cluster of `kith dev --nodes 3`: child processes on this machine, behind a reverse proxy.
package devcluster

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"sync"
	"syscall"
	"time"

	"kith.example/actors/cluster/health"
	"kith.example/gateway/adminapi"
)

const (
	// SetSize is the number of nodes in a replica set.
	SetSize = 3
	// PollInterval matches the interval at which nodes exchange status.
	PollInterval = 250 * time.Millisecond
)

// Config describes a Cluster.
type Config struct {
	Dir      string   // holds the data directory and the log of each process
	URL      string   // where the proxy listens
	Nodes    int      // in all replica sets
	Gateways int      // in front of the nodes
	Args     []string // the command line of kith dev for each process, without the program
	// FakePayments is the URL of the fake payment provider.
	FakePayments string

	// CallAdmin sends an operator's request to the node with an internal URL and a data directory.
	CallAdmin func(ctx context.Context, url, dataDir, method, path string, body, answer any) error
	// OnCode receives each line with a sign-in code.
	OnCode func(line string)
}

// A Cluster runs one process per node or gateway. Processes are numbered from 0, with the nodes first.
type Cluster struct {
	Config
	flags       []string // added to Args
	gatewayJoin string   // the gateways' invitation
	children    sync.WaitGroup

	mu       sync.Mutex // guards the fields below
	nodes    []Process  // the nodes, followed by the gateways; the length never changes
	nextNode int        // the proxy's round-robin counter
	codes    []string   // sign-in codes, newest first
}

// A Process is the state of a node or a gateway.
type Process struct {
	Addresses
	OS    *os.Process // nil if it is not running
	Ready bool
}

// Addresses holds the URLs that a process prints as JSON once it listens.
type Addresses struct {
	HTTP     string `json:"http"`
	Internal string `json:"internal"`
}

// New returns a Cluster without running processes. Call Grow to start them.
func New(c Config) *Cluster {
	return &Cluster{Config: c, nodes: make([]Process, c.Nodes+c.Gateways)}
}

// Len returns the number of nodes and gateways.
func (d *Cluster) Len() int { return len(d.nodes) }

// Wait blocks until all processes have exited.
func (d *Cluster) Wait() { d.children.Wait() }

// DataDir returns the data directory of process i.
func (d *Cluster) DataDir(i int) string { return filepath.Join(d.Dir, d.Name(i)) }

// changeCluster sends a cluster command to the first node.
func (d *Cluster) changeCluster(req adminapi.ClusterRequest, answer any) error {
	return d.CallAdmin(context.Background(), d.Process(0).Internal, d.DataDir(0), http.MethodPost, "/admin/cluster/do", req, answer)
}

// Name returns the name of process i.
func (d *Cluster) Name(i int) string {
	if i >= d.Nodes {
		return fmt.Sprint("gateway-", i-d.Nodes+1)
	}
	return fmt.Sprint("node-", i+1)
}

// Grow starts the first node, joins the other nodes and the gateways by invitation, and splits the cluster if it has
// enough nodes for two sets.
func (d *Cluster) Grow(ctx context.Context) error {
	for i := range len(d.nodes) {
		var args []string
		var invitation adminapi.Invitation
		switch {
		case i == d.Nodes:
			if err := d.changeCluster(adminapi.ClusterRequest{Do: adminapi.ClusterInviteGateway}, &invitation); err != nil {
				return err
			}
			d.gatewayJoin = invitation.Join
		case i > 0 && i < d.Nodes:
			if err := d.changeCluster(adminapi.ClusterRequest{Do: adminapi.ClusterInvite, Listen: "127.0.0.1:0"}, &invitation); err != nil {
				return err
			}
			args = []string{"KITH_CLUSTER__LISTEN=127.0.0.1:0", "KITH_CLUSTER__JOIN=" + invitation.Join}
		}
		if err := d.Start(ctx, i, args...); err != nil {
			return err
		}
		for d.PollStatus(ctx); !d.Process(i).Ready; d.PollStatus(ctx) {
			time.Sleep(PollInterval / 5)
			if d.Process(i).OS == nil {
				log, err := os.ReadFile(filepath.Join(d.Dir, d.Name(i)+".log"))
				return errors.Join(fmt.Errorf("%s exited:\n%s", d.Name(i), log), err)
			}
		}
	}
	if d.Nodes > SetSize {
		if err := d.split(ctx); err != nil {
			return fmt.Errorf("split the cluster: %w", err)
		}
	}
	return nil
}

// Process returns the state of process i.
func (d *Cluster) Process(i int) Process {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.nodes[i]
}

func (d *Cluster) change(i int, do func(*Process)) {
	d.mu.Lock()
	defer d.mu.Unlock()
	do(&d.nodes[i])
}

// Start runs node or gateway i as a child process until ctx is done. The child exits when its stdin closes, so it
// cannot outlive this process.
func (d *Cluster) Start(ctx context.Context, i int, environ ...string) error {
	dir := d.DataDir(i)
	log, err := os.OpenFile(dir+".log", os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	if err != nil {
		return err
	}
	defer func() { _ = log.Close() }() // Only the child writes to it.
	cmd := exec.CommandContext(ctx, ownExecutable(), append(slices.Concat(d.Args, d.flags), "--behind", d.URL, "--data-dir", dir,
		"--listen-ws", "127.0.0.1:0", "--listen-internal", "127.0.0.1:0", "--set", "backup.schedule=", "--set", "cluster.name="+d.Name(i),
		"--set", "payments.fake_url="+d.FakePayments)...)
	cmd.Args[0] = os.Args[0]
	cmd.Env = append(os.Environ(), environ...)
	cmd.Stderr = log
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if i >= d.Nodes {
		cmd.Args = append(cmd.Args, "--as-gateway")
		cmd.Env = append(cmd.Env, "KITH_CLUSTER__JOIN="+d.gatewayJoin)
	}
	_, inErr := cmd.StdinPipe()
	out, err := cmd.StdoutPipe()
	if err = cmp.Or(inErr, err); err == nil {
		err = cmd.Start()
	}
	if err != nil {
		return fmt.Errorf("start %s: %w", d.Name(i), err)
	}
	d.change(i, func(n *Process) { n.OS = cmd.Process })
	d.children.Go(func() { // Runs until the node exits.
		for lines := bufio.NewScanner(out); lines.Scan(); {
			if w := (Addresses{}); json.Unmarshal(lines.Bytes(), &w) == nil {
				d.change(i, func(n *Process) { n.Addresses = w })
			} else {
				d.storeCode(lines.Text())
			}
		}
		_ = cmd.Wait() // The node's log contains the reason for the exit.
		d.change(i, func(n *Process) { *n = Process{} })
	})
	return nil
}

// PollStatus updates each process's readiness and returns the cluster status, preferably as reported by a
// ready node.
func (d *Cluster) PollStatus(ctx context.Context) (s health.Status) {
	s.Verdict = "No node is responding."
	fromReady := false
	for i := range len(d.nodes) {
		ctx, cancel := context.WithTimeout(ctx, 4*PollInterval)
		internal := d.Process(i).Internal
		ready := false
		if internal != "" {
			ready = isReady(ctx, internal)
			if its := (health.Status{}); i < d.Nodes && (ready && !fromReady || s.Node == "") &&
				d.CallAdmin(ctx, internal, d.DataDir(i), http.MethodGet, "/admin/cluster", nil, &its) == nil {
				s = its
				fromReady = ready
			}
		}
		cancel()
		d.change(i, func(n *Process) { n.Ready = ready && n.OS != nil })
	}
	return s
}

// isReady checks /readyz at an internal URL. It does not use CallAdmin, because a gateway has no operator socket.
func isReady(ctx context.Context, url string) bool {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url+"/readyz", nil)
	if err != nil {
		return false
	}
	resp, err := http.DefaultClient.Do(req)
	return err == nil && resp.Body.Close() == nil && resp.StatusCode == http.StatusOK
}
