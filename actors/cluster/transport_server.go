package cluster

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"slices"
	"strconv"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/metadata"
	grpcpeer "google.golang.org/grpc/peer"
	"google.golang.org/grpc/status"

	"kith.example/actors/cluster/clusterpb"
	"kith.example/actors/entity"
)

// A role is what the key of an inbound connection proves about its sender.
type role uint8

const (
	roleUnauthenticated role = iota
	roleGateway
	roleNode
)

const methodPrefix = "/kith.cluster.Cluster/"

// allowedRoles lists the callers of each method. Only nodes can call the methods that are not listed.
var allowedRoles = map[string][]role{
	methodPrefix + "Join":     {roleUnauthenticated, roleNode},
	methodPrefix + "Commands": {roleGateway, roleNode},
	methodPrefix + "Feed":     {roleGateway, roleNode},
	methodPrefix + "Tunnel":   {roleGateway},
}

// service implements the methods of cluster.proto.
type service struct {
	*group
	clusterpb.UnsafeClusterServer // A missing method is a compile error.
}

func (g *group) newServer() *grpc.Server {
	secure := credentials.NewTLS(&tls.Config{
		MinVersion: tls.VersionTLS13, Certificates: g.transport.own, ClientAuth: tls.RequestClientCert, SessionTicketsDisabled: true,
	})
	server := grpc.NewServer(
		grpc.Creds(serverCredentials{secure}), grpc.ConnectionTimeout(connectTimeout),
		grpc.KeepaliveParams(keepalive.ServerParameters{Time: stallTimeout, Timeout: stallTimeout}),
		grpc.KeepaliveEnforcementPolicy(keepalive.EnforcementPolicy{MinTime: pingInterval / 2}),
		grpc.StaticStreamWindowSize(streamWindowBytes), grpc.StaticConnWindowSize(connWindowBytes), grpc.MaxRecvMsgSize(maxMessageBytes),
		grpc.UnaryInterceptor(func(ctx context.Context, req any, info *grpc.UnaryServerInfo, handle grpc.UnaryHandler) (reply any, err error) {
			err = g.intercept(ctx, info.FullMethod, func() (err error) {
				reply, err = handle(ctx, req)
				return err
			})
			return reply, err
		}),
		grpc.StreamInterceptor(func(server any, stream grpc.ServerStream, info *grpc.StreamServerInfo, handle grpc.StreamHandler) error {
			return g.intercept(stream.Context(), info.FullMethod, func() error { return handle(server, stream) })
		}),
	)
	clusterpb.RegisterClusterServer(server, service{group: g})
	return server
}

// intercept runs handle if the sender may call the method.
func (g *group) intercept(ctx context.Context, method string, handle func() error) error {
	if !g.enter() {
		return toStatus(entity.ErrServerStopping)
	}
	defer g.running.Done()
	if err := g.authorize(ctx, method); err != nil {
		return toStatus(err)
	}
	return toStatus(handle())
}

func (g *group) authorize(ctx context.Context, method string) error {
	role := senderOf(ctx).role
	allowed := allowedRoles[method]
	if allowed == nil && role != roleNode || allowed != nil && !slices.Contains(allowed, role) {
		return errNotAClusterNode
	}
	r := g.machine.membership.Load()
	if textField(ctx, setField) != "" && setOf(ctx) != r.Shards.First && method != methodPrefix+"Feed" { // Feed redirects its caller.
		return errWrongSet
	}
	if role != roleNode || method == methodPrefix+"Join" {
		return nil
	}
	cluster := numberField(ctx, clusterField)
	from := numberField(ctx, fromField)
	to := numberField(ctx, toField)
	switch {
	case cluster != 0 && cluster == r.Replaces:
		return errPeerRecovered
	case cluster != g.identity.Cluster:
		g.noteForeignCluster()
		return errClusterMismatch
	case slices.Contains(r.Removed, from):
		return errNodeRemoved
	case slices.Contains(r.Moved, from) && (method == methodPrefix+"Raft" || method == methodPrefix+"Gossip"):
		return errNodeMoved
	case from == 0 || from == g.identity.ID || to != 0 && to != g.identity.ID:
		return errPeerAddressReused
	}
	return nil
}

// toStatus converts a handler's error to a gRPC status that fromStatus can decode.
func toStatus(err error) error {
	if err == nil {
		return nil
	}
	cause, ok := entity.AsError(err)
	if !ok {
		cause = errPeerFailed.With(err) // Only operators see this detail.
	}
	s, _ := status.New(codes.Aborted, cause.Msg).WithDetails(cause.Proto()) // Encoding this type cannot fail.
	return s.Err()
}

// textField returns a value of the call's metadata, or "".
func textField(ctx context.Context, key string) string {
	if values := metadata.ValueFromIncomingContext(ctx, key); len(values) > 0 {
		return values[0]
	}
	return ""
}

func numberField(ctx context.Context, key string) uint64 {
	number, _ := strconv.ParseUint(textField(ctx, key), 10, 64) // Malformed input yields 0, which is not a valid ID.
	return number
}

// sender is the credentials.AuthInfo of an inbound connection.
type sender struct {
	credentials.TLSInfo
	role role
	pin  keyPin
}

func senderOf(ctx context.Context) sender {
	p, _ := grpcpeer.FromContext(ctx) // Every handler's context has a peer.
	return p.AuthInfo.(sender)
}

// serverCredentials assigns each connection its role once the handshake has proved its key.
type serverCredentials struct {
	credentials.TransportCredentials
}

// ServerHandshake implements credentials.TransportCredentials.
func (c serverCredentials) ServerHandshake(raw net.Conn) (net.Conn, credentials.AuthInfo, error) {
	conn, info, err := c.TransportCredentials.ServerHandshake(raw)
	if err != nil {
		return nil, nil, err
	}
	s := sender{TLSInfo: info.(credentials.TLSInfo)}
	s.pin = presentedPin(s.State)
	if s.role, err = raw.(*peerConn).authenticate(s.pin); err != nil {
		return nil, nil, errors.Join(err, conn.Close())
	}
	return conn, s, nil
}

// roleOf returns the role of a key under the current membership.
func (g *group) roleOf(pin keyPin) role {
	switch {
	case pin == g.transport.pin:
		return roleNode
	case g.machine.membership.Load().gatewayKey(pin) != nil:
		return roleGateway
	}
	return roleUnauthenticated
}

// serveUntil runs serve for a streaming handler, and returns early if ctx is done. The handler must then
// return, because only that interrupts serve's pending Send or Recv. ctx must derive from g.ctx.
func (g *group) serveUntil(ctx context.Context, serve func() error) error {
	result := make(chan error, 1)
	g.spawn(func() { result <- serve() })
	select {
	case err := <-result:
		return err
	case <-ctx.Done():
		return errStreamClosed
	}
}
