package transport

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
	"google.golang.org/grpc/codes"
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
// Gateways have keys of their own (membership.GatewayKey). Certificate authorities, hostnames and expiry
// dates are not checked, so a process with a wrong clock or a new address can still connect.

// A KeyPin is the SHA-256 hash of an Ed25519 public key.
type KeyPin [sha256.Size]byte

// PinOf returns the pin of a key.
func PinOf(key ed25519.PrivateKey) KeyPin { return sha256.Sum256(key.Public().(ed25519.PublicKey)) }

// presentedPin returns the pin of the other side's certificate, or zero if it has no Ed25519 certificate.
func presentedPin(s tls.ConnectionState) KeyPin {
	if len(s.PeerCertificates) > 0 {
		if key, ok := s.PeerCertificates[0].PublicKey.(ed25519.PublicKey); ok {
			return sha256.Sum256(key)
		}
	}
	return KeyPin{}
}

// Client is the gRPC client of a node or a gateway. It is safe for concurrent use.
type Client struct {
	Cluster, ID uint64            // zero until the node has joined
	Addr        string            // this node's advertised address
	Pin         KeyPin            // of the cluster key
	own         []tls.Certificate // empty while joining with an invitation

	// Contract returns the contract that this node's replica set has reached. Only Method.Call needs it.
	Contract func() uint32

	mu    sync.Mutex // guards conns
	conns map[connKey]*grpc.ClientConn
}

// connKey identifies a connection. Bulk transfers have their own, so that they do not delay Raft.
type connKey struct {
	addr string
	bulk bool
}

const (
	// ConnectTimeout is the timeout for dialing and the handshakes, and for a stream's first message.
	ConnectTimeout = 3 * time.Second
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
const ClusterField, FromField, ToField, AddrField = "kith-cluster", "kith-from", "kith-to", "kith-address"

// The metadata keys for the replica set that a stream is meant for, and for the router ID of a feed.
const SetField, RouterField = "kith-set", "kith-router"

// WithSet names the replica set that an outgoing call is meant for.
func WithSet(ctx context.Context, set uint16) context.Context {
	return metadata.AppendToOutgoingContext(ctx, SetField, strconv.Itoa(int(set)))
}

// SetOf returns the replica set that an incoming call is meant for.
func SetOf(incoming context.Context) uint16 { return uint16(NumberField(incoming, SetField)) }

// ErrWrongKey means that a node's certificate does not have the pinned key.
var ErrWrongKey = errors.New("cluster key mismatch: the node belongs to another cluster or uses a different cluster.secret_file")

// NewClient returns a node's transport, given the seed of the cluster key.
func NewClient(seed []byte) (*Client, error) {
	return NewClientWithKey(PinOf(ed25519.NewKeyFromSeed(seed)), seed)
}

// NewClientWithKey returns a transport that authenticates with the key of seed, and connects only to
// nodes whose key has the given pin.
func NewClientWithKey(pin KeyPin, seed []byte) (*Client, error) {
	key := ed25519.NewKeyFromSeed(seed)
	template := &x509.Certificate{Subject: pkix.Name{CommonName: ownFormat}}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		return nil, fmt.Errorf("create the cluster certificate: %w", err)
	}
	return &Client{Pin: pin, own: []tls.Certificate{{Certificate: [][]byte{der}, PrivateKey: key}}}, nil
}

// Address is the destination of a call. If id is not zero, any other node listening at addr rejects the call.
type Address struct {
	ID   uint64
	Addr string
}

// To returns a client for a node. Errors that the node returns are of type *remoteError.
func (t *Client) To(to Address) clusterpb.ClusterClient {
	return clusterpb.NewClusterClient(caller{t, to, false})
}

// BulkTo is like client, for snapshots, files and HTTP tunnels.
func (t *Client) BulkTo(to Address) clusterpb.ClusterClient {
	return clusterpb.NewClusterClient(caller{t, to, true})
}

// conn returns the connection for key. It replaces a failed connection instead of waiting for gRPC's
// backoff, so that a node is reachable as soon as it has restarted.
func (t *Client) conn(key connKey) (*grpc.ClientConn, error) {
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

func (t *Client) dialOptions(bulk bool) []grpc.DialOption {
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
		grpc.WithConnectParams(grpc.ConnectParams{Backoff: backoff.DefaultConfig, MinConnectTimeout: ConnectTimeout}),
		grpc.WithKeepaliveParams(keepalive.ClientParameters{Time: pingInterval, Timeout: stallTimeout}),
		grpc.WithIdleTimeout(idleTimeout),
		grpc.WithStaticStreamWindowSize(window), grpc.WithStaticConnWindowSize(connWindowBytes),
		grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(maxMessageBytes)),
	}
}

func (t *Client) verifyNode(s tls.ConnectionState) error {
	switch {
	case presentedPin(s) != t.Pin:
		return ErrWrongKey
	case s.PeerCertificates[0].Subject.CommonName != ownFormat:
		return ErrStorageFormatMismatch
	}
	return nil
}

// Close closes all connections.
func (t *Client) Close() {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, conn := range t.conns {
		_ = conn.Close() // This fails only if it is already closed.
	}
	clear(t.conns)
}

// caller implements grpc.ClientConnInterface. It adds the metadata to each call, and converts errors.
type caller struct {
	*Client
	to   Address
	bulk bool
}

// Invoke implements grpc.ClientConnInterface.
func (c caller) Invoke(ctx context.Context, method string, req, reply any, opts ...grpc.CallOption) error {
	conn, err := c.conn(connKey{c.to.Addr, c.bulk})
	if err != nil {
		return err
	}
	return fromStatus(conn.Invoke(c.withMetadata(ctx), method, req, reply, opts...))
}

// NewStream implements grpc.ClientConnInterface.
func (c caller) NewStream(ctx context.Context, desc *grpc.StreamDesc, method string, opts ...grpc.CallOption) (grpc.ClientStream, error) {
	conn, err := c.conn(connKey{c.to.Addr, c.bulk})
	if err != nil {
		return nil, err
	}
	stream, err := conn.NewStream(c.withMetadata(ctx), desc, method, opts...)
	return clientStream{stream}, fromStatus(err)
}

func (c caller) withMetadata(ctx context.Context) context.Context {
	number := func(n uint64) string { return strconv.FormatUint(n, 10) }
	return metadata.AppendToOutgoingContext(ctx, ClusterField, number(c.Cluster), FromField, number(c.ID), ToField, number(c.to.ID), AddrField, c.Addr)
}

type clientStream struct{ grpc.ClientStream }

// RecvMsg implements grpc.ClientStream.
func (s clientStream) RecvMsg(m any) error { return fromStatus(s.ClientStream.RecvMsg(m)) }

// remoteError is an error that another node returned, as opposed to a network error.
type remoteError struct{ cause *entity.Error }

func (r *remoteError) Error() string { return r.cause.Msg }
func (r *remoteError) Unwrap() error { return r.cause }

// IsRemote reports whether another node returned err, as opposed to the network.
func IsRemote(err error) bool {
	_, ok := errors.AsType[*remoteError](err)
	return ok
}

// errUnknownMethod means that the receiver's version or contract lacks a gRPC method, so nothing has run.
var errUnknownMethod error = &remoteError{ErrClusterNotUpgraded.With("this operation")}

// fromStatus is the inverse of toStatus. It leaves nil and io.EOF unchanged.
func fromStatus(err error) error {
	s, ok := status.FromError(err)
	if err == nil || !ok {
		return err
	}
	if s.Code() == codes.Unimplemented {
		return errUnknownMethod
	}
	for _, detail := range s.Details() {
		if info, ok := detail.(*pb.ErrorInfo); ok {
			return &remoteError{entity.ErrorFromProto(info)}
		}
	}
	for _, rejection := range []error{ErrWrongKey, ErrStorageFormatMismatch} { // gRPC keeps only the text of a handshake error.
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

// RPCTimeout is the timeout for an RPC to another node.
const RPCTimeout = 30 * time.Second
