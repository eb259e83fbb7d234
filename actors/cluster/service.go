package cluster

import (
	"context"
	"slices"

	"kith.example/actors/cluster/clusterpb"
	"kith.example/actors/cluster/transport"
)

// Feed implements clusterpb.ClusterServer.
func (s service) Feed(stream clusterpb.Cluster_FeedServer) error {
	if !s.begun.Load() {
		return errNodeStarting
	}
	return s.feeds.Serve(stream)
}

// Tells implements clusterpb.ClusterServer.
func (s service) Tells(stream clusterpb.Cluster_TellsServer) error {
	first, err := stream.Recv()
	if err != nil {
		return err
	}
	r := s.tellReceiver.Load()
	if r == nil {
		return transport.ErrNoLeader
	}
	return r.Serve(s.Scope, stream, clusterpb.ShardsFromProto(first.Sender))
}

const (
	// maxPendingJoins limits concurrent join requests from unauthenticated peers, because each request
	// makes a call to the leader.
	maxPendingJoins = 8
)

// service implements the methods of cluster.proto.
type service struct {
	*group
	clusterpb.UnsafeClusterServer // A missing method is a compile error.
}

// admitCall rejects a call that is meant for another node, replica set or cluster, or that comes from a former member.
func (g *group) admitCall(ctx context.Context, method string) error {
	r := g.machine.Membership.Load()
	if transport.TextField(ctx, transport.SetField) != "" && transport.SetOf(ctx) != r.Shards.First && method != transport.MethodPrefix+"Feed" { // Feed redirects its caller.
		return transport.ErrWrongSet
	}
	if transport.SenderOf(ctx).Role != transport.RoleNode || method == transport.MethodPrefix+"Join" {
		return nil
	}
	cluster := transport.NumberField(ctx, transport.ClusterField)
	from := transport.NumberField(ctx, transport.FromField)
	to := transport.NumberField(ctx, transport.ToField)
	switch {
	case cluster != 0 && cluster == r.Replaces:
		return transport.ErrPeerRecovered
	case cluster != g.identity.Cluster:
		g.noteForeignCluster()
		return errClusterMismatch
	case slices.Contains(r.Removed, from):
		return transport.ErrNodeRemoved
	case slices.Contains(r.Moved, from) && (method == transport.MethodPrefix+"Raft" || method == transport.MethodPrefix+"Gossip"):
		return transport.ErrNodeMoved
	case from == 0 || from == g.identity.ID || to != 0 && to != g.identity.ID:
		return transport.ErrPeerAddressReused
	}
	return nil
}

// roleOf returns the role of a key under the current membership.
func (g *group) roleOf(pin transport.KeyPin) transport.Role {
	switch {
	case pin == g.transport.Pin:
		return transport.RoleNode
	case g.machine.Membership.Load().FindGatewayKey(pin) != nil:
		return transport.RoleGateway
	}
	return transport.RoleUnauthenticated
}

// Tunnel implements clusterpb.ClusterServer.
func (s service) Tunnel(stream clusterpb.Cluster_TunnelServer) error {
	if !s.begun.Load() {
		return errNodeStarting
	}
	return transport.ServeTunnel(s.Scope, stream, s.ServeHTTP)
}

// Invoke implements clusterpb.ClusterServer.
func (s service) Invoke(_ context.Context, req *clusterpb.InvokeRequest) (*clusterpb.InvokeResponse, error) {
	return s.handlers.Invoke(req)
}

// PutObject implements clusterpb.ClusterServer.
func (s service) PutObject(stream clusterpb.Cluster_PutObjectServer) error {
	f := s.files.Load()
	if f == nil {
		return errNodeStarting
	}
	return f.ServePutObject(stream)
}

// GetObject implements clusterpb.ClusterServer.
func (s service) GetObject(req *clusterpb.GetObjectRequest, stream clusterpb.Cluster_GetObjectServer) error {
	f := s.files.Load()
	if f == nil {
		return errNodeStarting
	}
	return f.ServeGetObject(s.Scope, req, stream)
}

// DeleteObject implements clusterpb.ClusterServer.
func (s service) DeleteObject(_ context.Context, req *clusterpb.DeleteObjectRequest) (*clusterpb.Empty, error) {
	f := s.files.Load()
	if f == nil {
		return nil, errNodeStarting
	}
	return &clusterpb.Empty{}, f.DeleteCopy(req.Name)
}

// Raft implements clusterpb.ClusterServer.
func (s service) Raft(stream clusterpb.Cluster_RaftServer) error {
	return s.peers.ServeRaft(stream)
}
