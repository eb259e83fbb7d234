package loadtest

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"kith/actors/cluster"
	"kith/gateway/httpapi"
)

const (
	// MaxNodes is the largest cluster for messaging workloads. It equals the maximum number of voters.
	MaxNodes = 5
	// MaxFleet is the largest cluster for the sockets workload. It equals the maximum cluster size.
	MaxFleet = 16
	// growTimeout limits the wait for all nodes to become ready.
	growTimeout = 3 * time.Minute
)

// nodes returns all nodes of the server's cluster, or the single server.
func (s *Server) nodes() []*Server { return append([]*Server{s}, s.Others...) }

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

// usageOfAll sums the usage of all nodes. In a cluster, it returns zero if any node's usage is
// unavailable.
func (s *Server) usageOfAll(ctx context.Context) (sum Usage, err error) {
	for _, n := range s.nodes() {
		u, err := n.Usage(ctx)
		if err != nil && s.Others == nil {
			return sum, err
		}
		if err != nil || u.RSS == 0 {
			return Usage{}, nil
		}
		sum = Usage{sum.CPU + u.CPU, sum.System + u.System, sum.RSS + u.RSS, sum.Fsyncs + u.Fsyncs}
	}
	return sum, nil
}

// profileAll profiles all nodes concurrently, and writes the profiles to file, file.2, file.3 and so on.
func (s *Server) profileAll(ctx context.Context, file string, d time.Duration) error {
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
func (s *Server) Cluster(ctx context.Context, what httpapi.ClusterRequest, answer any) error {
	text, _ := json.Marshal(what) // Encoding this struct cannot fail.
	text, err := s.request(ctx, http.MethodPost, "/admin/cluster/do", bytes.NewReader(text), 0)
	if err != nil {
		return err
	}
	return json.Unmarshal(text, answer)
}

// IsClusterHealthy reports whether the cluster has a leader, the given number of ready nodes, and the full
// fault tolerance for its size.
func IsClusterHealthy(s cluster.Status, nodes int) bool {
	return s.Leader != "" && len(s.Nodes) == nodes && s.Spare >= (min(nodes, MaxNodes)-1)/2 &&
		!slices.ContainsFunc(s.Nodes, func(n cluster.NodeStatus) bool { return !n.Ready })
}

// Grow turns the server into the leader of a cluster of the given size. It calls spawn with the join
// settings of each new node, and waits until the cluster is healthy.
func (c *Child) Grow(ctx context.Context, nodes int, spawn func(settings ...string) (*Child, error)) error {
	const anyPort = "127.0.0.1:0"
	ctx, cancel := context.WithTimeout(ctx, growTimeout)
	defer cancel()
	for n := 2; n <= nodes; n++ {
		var i httpapi.Invitation
		if err := c.Cluster(ctx, httpapi.ClusterRequest{Do: httpapi.ClusterInvite, Listen: anyPort}, &i); err != nil {
			return fmt.Errorf("invite a node: %w", err)
		}
		other, err := spawn(fmt.Sprint("cluster.name=load-", n), "cluster.listen="+anyPort, "cluster.join="+i.Join)
		if err != nil {
			return err
		}
		c.grown, c.Others = append(c.grown, other), append(c.Others, &other.Server)
	}
	for s := (cluster.Status{}); !IsClusterHealthy(s, nodes); time.Sleep(ShowEvery) {
		if err := c.Cluster(ctx, httpapi.ClusterRequest{}, &s); err != nil {
			return fmt.Errorf("wait for %d nodes to be ready: %w", nodes, err)
		}
	}
	return nil
}
