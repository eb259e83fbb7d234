package transport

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

	"kith.example/actors/entity"
)

// A Role is what the key of an inbound connection proves about its sender.
type Role uint8

const (
	RoleUnauthenticated Role = iota
	RoleGateway
	RoleNode
)

// MethodPrefix starts the full name of each method of the Cluster service.
const MethodPrefix = "/kith.cluster.Cluster/"

// allowedRoles lists the callers of each method. Only nodes can call the methods that are not listed.
var allowedRoles = map[string][]Role{
	MethodPrefix + "Join":     {RoleUnauthenticated, RoleNode},
	MethodPrefix + "Commands": {RoleGateway, RoleNode},
	MethodPrefix + "Feed":     {RoleGateway, RoleNode},
	MethodPrefix + "Tunnel":   {RoleGateway},
}

// A interceptor decides which calls reach a node's handlers.
type interceptor struct {
	scope *Scope
	admit func(ctx context.Context, method string) error
}

// NewServer returns a gRPC server for a Listener, with the certificate of t. A call runs within s, and only if
// its sender's role allows the method and admit returns nil.
func NewServer(t *Client, s *Scope, admit func(ctx context.Context, method string) error) *grpc.Server {
	g := interceptor{scope: s, admit: admit}
	secure := credentials.NewTLS(&tls.Config{
		MinVersion: tls.VersionTLS13, Certificates: t.own, ClientAuth: tls.RequestClientCert, SessionTicketsDisabled: true,
	})
	return grpc.NewServer(
		grpc.Creds(serverCredentials{secure}), grpc.ConnectionTimeout(ConnectTimeout),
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

}

// intercept runs handle if the sender may call the method.
func (g interceptor) intercept(ctx context.Context, method string, handle func() error) error {
	if !g.scope.Enter() {
		return toStatus(entity.ErrServerStopping)
	}
	defer g.scope.Exit()
	if err := g.authorize(ctx, method); err != nil {
		return toStatus(err)
	}
	return toStatus(handle())
}

func (g interceptor) authorize(ctx context.Context, method string) error {
	role := SenderOf(ctx).Role
	allowed := allowedRoles[method]
	if allowed == nil && role != RoleNode || allowed != nil && !slices.Contains(allowed, role) {
		return errNotAClusterNode
	}
	return g.admit(ctx, method)
}

// toStatus converts a handler's error to a gRPC status that fromStatus can decode.
func toStatus(err error) error {
	if err == nil || status.Code(err) == codes.Unimplemented {
		return err
	}
	cause, ok := entity.AsError(err)
	if !ok {
		cause = errPeerFailed.With(err) // Only operators see this detail.
	}
	s, _ := status.New(codes.Aborted, cause.Msg).WithDetails(cause.Proto()) // Encoding this type cannot fail.
	return s.Err()
}

// TextField returns a value of the call's metadata, or "".
func TextField(ctx context.Context, key string) string {
	if values := metadata.ValueFromIncomingContext(ctx, key); len(values) > 0 {
		return values[0]
	}
	return ""
}

// NumberField returns a number from the call's metadata, or 0.
func NumberField(ctx context.Context, key string) uint64 {
	number, _ := strconv.ParseUint(TextField(ctx, key), 10, 64) // Malformed input yields 0, which is not a valid ID.
	return number
}

// Sender is the credentials.AuthInfo of an inbound connection.
type Sender struct {
	credentials.TLSInfo
	Role Role
	Pin  KeyPin
}

// SenderOf returns the sender of an incoming call.
func SenderOf(ctx context.Context) Sender {
	p, _ := grpcpeer.FromContext(ctx) // Every handler's context has a peer.
	return p.AuthInfo.(Sender)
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
	s := Sender{TLSInfo: info.(credentials.TLSInfo)}
	s.Pin = presentedPin(s.State)
	if s.Role, err = raw.(*peerConn).authenticate(s.Pin); err != nil {
		return nil, nil, errors.Join(err, conn.Close())
	}
	return conn, s, nil
}
