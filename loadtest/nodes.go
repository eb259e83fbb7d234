package loadtest

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"path/filepath"
	"runtime"
	"slices"
	"time"

	"kith.example/actors/cluster/health"
	"kith.example/gateway/adminapi"
)

const (
	// MaxNodes is the largest cluster for messaging workloads. It equals the maximum number of voters.
	MaxNodes = 5
	// MaxFleet is the largest cluster for the sockets workload. It equals the maximum cluster size.
	MaxFleet = 16
	// MaxGateways limits spawned gateways. It is enough for a million sockets at 20,000 open files each.
	MaxGateways = 64
	// growTimeout limits the wait for all nodes to become ready.
	growTimeout = 3 * time.Minute
	// changeTimeout is the additional time allowed for a cluster command, such as a split.
	changeTimeout = 30 * time.Second
)

// anyPort is a loopback address with a port that the kernel chooses.
const anyPort = "127.0.0.1:0"

// nodes returns the servers that users connect to: the gateways, the cluster's nodes or the single server.
func (s *Server) nodes() []*Server { return append([]*Server{s}, s.Others...) }

// processes returns all nodes and gateways.
func (s *Server) processes() []*Server { return append(s.nodes(), s.Backends...) }

// reachable returns the nodes that accept connections. If none does, it returns the first node so that the
// caller reports its error.
func (s *Server) reachable(ctx context.Context) []*Server {
	if s.Others == nil {
		return s.nodes()
	}
	all := slices.DeleteFunc(s.nodes(), func(n *Server) bool {
		ctx, cancel := context.WithTimeout(ctx, dialTimeout)
		defer cancel()
		conn, err := dialTCP(ctx, n.Address)
		return err != nil || conn.Close() != nil
	})
	if len(all) == 0 {
		return []*Server{s}
	}
	return all
}

// UsageOfAll returns the total usage of all processes, and that of each. In a cluster, it returns
// zero if any process's usage is unavailable.
func (s *Server) UsageOfAll(ctx context.Context) (sum Usage, each []Usage, err error) {
	for _, n := range s.processes() {
		u, err := n.Usage(ctx)
		if err != nil && s.Others == nil {
			return sum, nil, err
		}
		if err != nil || u.RSS == 0 {
			return Usage{}, nil, nil
		}
		sum = sum.plus(u)
		each = append(each, u)
	}
	return sum, each, nil
}

// MaxMetric returns the highest value of a metric in any process, or 0 if none has it.
func (s *Server) MaxMetric(ctx context.Context, name string) (highest float64, err error) {
	for _, n := range s.processes() {
		values, err := n.someMetrics(ctx, "/metrics", 0, name)
		if err != nil {
			return 0, err
		}
		highest = max(highest, values[name])
	}
	return highest, nil
}

// profileAll profiles all nodes concurrently, and writes the profiles to file, file.2, file.3 and so on.
func (s *Server) profileAll(ctx context.Context, file string, d time.Duration) error {
	if s.Backends != nil {
		s = s.Backends[0]
	}
	results := make(chan error, len(s.Others))
	for i, n := range s.Others {
		go func() { results <- n.Profile(ctx, fmt.Sprint(file, ".", i+2), d) }()
	}
	err := s.Profile(ctx, file, d)
	for range s.Others {
		err = errors.Join(err, <-results)
	}
	return err
}

// Cluster calls the admin API behind `kith cluster` and decodes the response into answer.
func (s *Server) Cluster(ctx context.Context, what adminapi.ClusterRequest, answer any) error {
	text, _ := json.Marshal(what) // Encoding this struct cannot fail.
	text, err := s.request(ctx, http.MethodPost, "/admin/cluster/do", bytes.NewReader(text), changeTimeout)
	if err != nil {
		return err
	}
	return json.Unmarshal(text, answer)
}

// Grow turns the server into the leader of a cluster of the given size. It calls spawn with the join
// settings of each new node, and waits until the cluster is healthy.
func (c *Child) Grow(ctx context.Context, nodes int, spawn func(settings ...string) (*Child, error)) error {
	c.voters = min(nodes, MaxNodes)
	_, err := c.addNodes(ctx, &c.Server, nodes-1, spawn)
	return err
}

// addNodes adds nodes to member's replica set, waits until the cluster is healthy, and returns their names.
func (c *Child) addNodes(ctx context.Context, member *Server, count int, spawn func(...string) (*Child, error)) (names []string, err error) {
	for range count {
		var i adminapi.Invitation
		if err := member.Cluster(ctx, adminapi.ClusterRequest{Do: adminapi.ClusterInvite, Listen: anyPort}, &i); err != nil {
			return nil, fmt.Errorf("invite a node: %w", err)
		}
		name := fmt.Sprint("load-", len(c.nodes())+1)
		other, err := spawn("cluster.name="+name, "cluster.listen="+anyPort, "cluster.join="+i.Join)
		if err != nil {
			return nil, err
		}
		c.grown = append(c.grown, other)
		c.Others = append(c.Others, &other.Server)
		names = append(names, name)
	}
	return names, c.awaitHealthy(ctx)
}

// awaitHealthy waits until every node reports a healthy cluster.
func (c *Child) awaitHealthy(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, growTimeout)
	defer cancel()
	for waiting := c.nodes(); len(waiting) > 0; {
		var s health.Status
		if err := waiting[0].Cluster(ctx, adminapi.ClusterRequest{}, &s); err != nil {
			return fmt.Errorf("wait for %d nodes to be ready: %w", len(c.nodes()), err)
		}
		if health.IsHealthy(s, len(c.nodes()), c.voters) {
			waiting = waiting[1:]
		} else {
			time.Sleep(ShowEvery)
		}
	}
	return nil
}

// AddGateways starts gateways for the server's cluster. It returns the first one, with the rest in Others.
// connections is the limit of each gateway. Stop also stops the gateways.
func (c *Child) AddGateways(ctx context.Context, gateways, connections int) (*Server, error) {
	ctx, cancel := context.WithTimeout(ctx, growTimeout)
	defer cancel()
	var i adminapi.Invitation
	if err := c.Cluster(ctx, adminapi.ClusterRequest{Do: adminapi.ClusterInviteGateway, Listen: anyPort}, &i); err != nil {
		return nil, fmt.Errorf("invite gateways: %w", err)
	}
	var all []*Server
	for n := 1; n <= gateways; n++ {
		g := &Child{options: options{c.program, connections, c.raw}, gateway: true}
		g.settings = append(slices.Clone(c.settings), fmt.Sprint("cluster.name=gateway-", n), "cluster.join="+i.Join)
		// As on a machine of its own, a gateway sizes its event loops and threads by the cores that it gets.
		g.env = []string{fmt.Sprint("GOMAXPROCS=", max(1, runtime.GOMAXPROCS(0)/gateways))}
		g.TLS = c.TLS
		g.Token = c.Token
		g.TokensOf = c.TokensOf
		if err := g.create(ctx, filepath.Dir(c.dir)); err != nil {
			return nil, err
		}
		c.grown = append(c.grown, g)
		all = append(all, &g.Server)
	}
	all[0].Backends = c.nodes()
	if gateways > 1 {
		all[0].Others = all[1:]
	}
	return all[0], nil
}

// SharedAddress returns the settings that make a process listen on the client address of another one.
func SharedAddress(address string, raw bool) []string {
	if raw {
		return []string{"listen.shared=true", "listen.tcp=" + address}
	}
	return []string{"listen.shared=true", "listen.ws=" + address}
}
