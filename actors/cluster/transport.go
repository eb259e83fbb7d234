package cluster

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/connectivity"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/experimental"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/mem"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"kith.example/actors/cluster/clusterpb"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// All nodes share one TLS key. Separate keys would add little, because every node can read all data.
// Gateways have keys of their own (membership_gateways.go). Certificate authorities, hostnames and expiry
// dates are not checked, so a process with a wrong clock or a new address can still connect.

// A keyPin is the SHA-256 hash of an Ed25519 public key.
type keyPin [sha256.Size]byte

func pinOf(key ed25519.PrivateKey) keyPin { return sha256.Sum256(key.Public().(ed25519.PublicKey)) }

// presentedPin returns the pin of the other side's certificate, or zero if it has no Ed25519 certificate.
func presentedPin(s tls.ConnectionState) keyPin {
	if len(s.PeerCertificates) > 0 {
		if key, ok := s.PeerCertificates[0].PublicKey.(ed25519.PublicKey); ok {
			return sha256.Sum256(key)
		}
	}
	return keyPin{}
}

// transport is the gRPC client of a node or a gateway. It is safe for concurrent use.
type transport struct {
	cluster, id uint64            // zero until the node has joined
	addr        string            // this node's advertised address
	pin         keyPin            // of the cluster key
	own         []tls.Certificate // empty while joining with an invitation

	mu    sync.Mutex // guards conns
	conns map[connKey]*grpc.ClientConn
}

// connKey identifies a connection. Bulk transfers have their own, so that they do not delay Raft.
type connKey struct {
	addr string
	bulk bool
}

const (
	// connectTimeout is the timeout for dialing and the handshakes, and for a stream's first message.
	connectTimeout = 3 * time.Second
	// stallTimeout is how long data or a ping may remain unacknowledged before a connection is closed.
	stallTimeout = 3 * time.Second
	// pingInterval is how long a client's connection may be idle before it sends a ping. It is gRPC's minimum.
	pingInterval = 10 * time.Second
	// idleTimeout is how long an unused connection stays open.
	idleTimeout = time.Minute
	// maxMessageBytes limits a gRPC message, which must fit the rows and events of one group commit.
	maxMessageBytes = 256 << 20

	// HTTP/2 flow control windows. A bulk stream's is small, because a slow download keeps it full.
	streamWindowBytes, bulkWindowBytes, connWindowBytes = 1 << 20, 256 << 10, 16 << 20
)

// By default, gRPC clears a 1 MiB buffer for every message above 32 KiB, which most commits are under load.
func init() {
	experimental.SetDefaultBufferPool(mem.NewTieredBufferPool(256, 4<<10, 16<<10, 32<<10, 64<<10, 128<<10, 256<<10, 512<<10, 1<<20))
}

// The metadata keys with which a call identifies its sender and its intended receiver.
const clusterField, fromField, toField, addrField = "kith-cluster", "kith-from", "kith-to", "kith-address"

// The metadata keys for the replica set that a stream is meant for, and for the router ID of a feed.
const setField, routerField = "kith-set", "kith-router"

func withSet(ctx context.Context, set uint16) context.Context {
	return metadata.AppendToOutgoingContext(ctx, setField, strconv.Itoa(int(set)))
}

func setOf(incoming context.Context) uint16 { return uint16(numberField(incoming, setField)) }

var errWrongKey = errors.New("cluster key mismatch: the node belongs to another cluster or uses a different cluster.secret_file")

// newTransport returns a node's transport, given the seed of the cluster key.
func newTransport(seed []byte) (*transport, error) {
	return newTransportWithKey(pinOf(ed25519.NewKeyFromSeed(seed)), seed)
}

// newTransportWithKey returns a transport that authenticates with the key of seed, and connects only to
// nodes whose key has the given pin.
func newTransportWithKey(pin keyPin, seed []byte) (*transport, error) {
	key := ed25519.NewKeyFromSeed(seed)
	template := &x509.Certificate{Subject: pkix.Name{CommonName: ownFormat}}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		return nil, fmt.Errorf("create the cluster certificate: %w", err)
	}
	return &transport{pin: pin, own: []tls.Certificate{{Certificate: [][]byte{der}, PrivateKey: key}}}, nil
}

// address is the destination of a call. If id is not zero, any other node listening at addr rejects the call.
type address struct {
	id   uint64
	addr string
}

// client returns a client for a node. Errors that the node returns are of type *remoteError.
func (t *transport) client(to address) clusterpb.ClusterClient {
	return clusterpb.NewClusterClient(caller{t, to, false})
}

// bulkClient is like client, for snapshots, files and HTTP tunnels.
func (t *transport) bulkClient(to address) clusterpb.ClusterClient {
	return clusterpb.NewClusterClient(caller{t, to, true})
}

// conn returns the connection for key. It replaces a failed connection instead of waiting for gRPC's
// backoff, so that a node is reachable as soon as it has restarted.
func (t *transport) conn(key connKey) (*grpc.ClientConn, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if conn := t.conns[key]; conn != nil {
		if conn.GetState() != connectivity.TransientFailure {
			return conn, nil
		}
		_ = conn.Close() // It has no streams.
		delete(t.conns, key)
	}
	conn, err := grpc.NewClient("passthrough:///"+key.addr, t.dialOptions(key.bulk)...)
	if err != nil {
		return nil, err
	}
	if t.conns == nil {
		t.conns = map[connKey]*grpc.ClientConn{}
	}
	t.conns[key] = conn
	return conn, nil
}

func (t *transport) dialOptions(bulk bool) []grpc.DialOption {
	window := int32(streamWindowBytes)
	if bulk {
		window = bulkWindowBytes
	}
	return []grpc.DialOption{
		grpc.WithTransportCredentials(credentials.NewTLS(&tls.Config{
			MinVersion: tls.VersionTLS13, Certificates: t.own,
			InsecureSkipVerify: true, // verifyNode checks the pinned key instead.
			VerifyConnection:   t.verifyNode,
		})),
		grpc.WithNoProxy(),
		grpc.WithConnectParams(grpc.ConnectParams{Backoff: backoff.DefaultConfig, MinConnectTimeout: connectTimeout}),
		grpc.WithKeepaliveParams(keepalive.ClientParameters{Time: pingInterval, Timeout: stallTimeout}),
		grpc.WithIdleTimeout(idleTimeout),
		grpc.WithStaticStreamWindowSize(window), grpc.WithStaticConnWindowSize(connWindowBytes),
		grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(maxMessageBytes)),
	}
}

func (t *transport) verifyNode(s tls.ConnectionState) error {
	switch {
	case presentedPin(s) != t.pin:
		return errWrongKey
	case s.PeerCertificates[0].Subject.CommonName != ownFormat:
		return errStorageFormatMismatch
	}
	return nil
}

func (t *transport) close() {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, conn := range t.conns {
		_ = conn.Close() // This fails only if it is already closed.
	}
	clear(t.conns)
}

// caller implements grpc.ClientConnInterface. It adds the metadata to each call, and converts errors.
type caller struct {
	*transport
	to   address
	bulk bool
}

// Invoke implements grpc.ClientConnInterface.
func (c caller) Invoke(ctx context.Context, method string, req, reply any, opts ...grpc.CallOption) error {
	conn, err := c.conn(connKey{c.to.addr, c.bulk})
	if err != nil {
		return err
	}
	return fromStatus(conn.Invoke(c.withMetadata(ctx), method, req, reply, opts...))
}

// NewStream implements grpc.ClientConnInterface.
func (c caller) NewStream(ctx context.Context, desc *grpc.StreamDesc, method string, opts ...grpc.CallOption) (grpc.ClientStream, error) {
	conn, err := c.conn(connKey{c.to.addr, c.bulk})
	if err != nil {
		return nil, err
	}
	stream, err := conn.NewStream(c.withMetadata(ctx), desc, method, opts...)
	return clientStream{stream}, fromStatus(err)
}

func (c caller) withMetadata(ctx context.Context) context.Context {
	number := func(n uint64) string { return strconv.FormatUint(n, 10) }
	return metadata.AppendToOutgoingContext(ctx, clusterField, number(c.cluster), fromField, number(c.id), toField, number(c.to.id), addrField, c.addr)
}

type clientStream struct{ grpc.ClientStream }

// RecvMsg implements grpc.ClientStream.
func (s clientStream) RecvMsg(m any) error { return fromStatus(s.ClientStream.RecvMsg(m)) }

// remoteError is an error that another node returned, as opposed to a network error.
type remoteError struct{ cause *entity.Error }

func (r *remoteError) Error() string { return r.cause.Msg }
func (r *remoteError) Unwrap() error { return r.cause }

func isRemote(err error) bool {
	_, ok := errors.AsType[*remoteError](err)
	return ok
}

// fromStatus is the inverse of toStatus. It leaves nil and io.EOF unchanged.
func fromStatus(err error) error {
	s, ok := status.FromError(err)
	if err == nil || !ok {
		return err
	}
	for _, detail := range s.Details() {
		if info, ok := detail.(*pb.ErrorInfo); ok {
			return &remoteError{entity.ErrorFromProto(info)}
		}
	}
	for _, rejection := range []error{errWrongKey, errStorageFormatMismatch} { // gRPC keeps only the text of a handshake error.
		if strings.Contains(s.Message(), rejection.Error()) {
			return rejection
		}
	}
	_, cause, _ := strings.Cut(s.Message(), "Error while dialing: ")
	if cause == "" {
		return errors.New(s.Message())
	}
	return errors.New(strings.TrimSuffix(cause, `"`))
}
