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
	// MaxNodes bounds the nodes of a cluster for a load with messages: as many as can vote.
	MaxNodes = 5
	// MaxFleet bounds the nodes that only hold sockets: as many as a cluster can have.
	MaxFleet = 16
	// growTimeout bounds the wait until all of them serve.
	growTimeout = 3 * time.Minute
)

// nodes returns all nodes of the server's cluster, or the single server.
func (s *Server) nodes() []*Server { return append([]*Server{s}, s.Others...) }

// reachable returns the nodes that take connections, or else the first one, so that its error is seen.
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

// usageOfAll adds up what all nodes have used. It is zero if one of several does not say.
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

// profileAll saves the profile of the first node in a file, and those of the others in file.2, file.3 and so on.
func (s *Server) profileAll(ctx context.Context, file string, d time.Duration) error {
	results := make(chan error, len(s.Others))
	for i, n := range s.Others {
		go func() { results <- n.Profile(ctx, fmt.Sprint(file, ".", i+2), d) }() // It is waited for below.
	}
	err := s.Profile(ctx, file, d)
	for range s.Others {
		err = errors.Join(err, <-results)
	}
	return err
}

// Cluster asks a node for something that `kith cluster` does.
func (s *Server) Cluster(ctx context.Context, what httpapi.ClusterRequest, answer any) error {
	text, _ := json.Marshal(what) // It cannot fail.
	text, err := s.request(ctx, http.MethodPost, "/admin/cluster/do", bytes.NewReader(text), 0)
	if err != nil {
		return err
	}
	return json.Unmarshal(text, answer)
}

// IsClusterHealthy reports whether a node's cluster has a leader and a number of nodes, which all serve. Of an even number, one has no vote.
func IsClusterHealthy(s cluster.Status, nodes int) bool {
	return s.Leader != "" && len(s.Nodes) == nodes && s.Spare >= (min(nodes, MaxNodes)-1)/2 &&
		!slices.ContainsFunc(s.Nodes, func(n cluster.NodeStatus) bool { return !n.Ready })
}

// Grow makes the server the leader of a cluster. Each further node is started by spawn, with some more settings.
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
			return fmt.Errorf("wait until %d nodes serve: %w", nodes, err)
		}
	}
	return nil
}
