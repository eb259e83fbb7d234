package cluster

import (
	"context"
	"io"
	"net"
	"net/netip"
	"slices"

	"github.com/cespare/xxhash/v2"
	"google.golang.org/grpc/metadata"

	"kith.example/actors/cluster/clusterpb"
	"kith.example/actors/entity"
)

// A gateway runs no HTTP services, which need signing keys, mail passwords and storage credentials. It
// forwards HTTP requests to a node instead, through tunnels. Each side bridges the stream to a net.Pipe,
// which adds deadlines.

// clientField is the metadata key for the IP address of a tunnel's client.
const clientField = "kith-client"

// tunnelConn is a node's end of a tunnel. It appears to come from the client, so the node's limits per IP
// address apply as they do without gateways.
type tunnelConn struct {
	net.Conn
	client netip.Addr
}

// RemoteAddr implements net.Conn.
func (c tunnelConn) RemoteAddr() net.Addr {
	return net.TCPAddrFromAddrPort(netip.AddrPortFrom(c.client, 0))
}

// Tunnel implements clusterpb.ClusterServer.
func (s service) Tunnel(stream clusterpb.Cluster_TunnelServer) error {
	if !s.begun.Load() {
		return errNodeStarting
	}
	client, err := netip.ParseAddr(textField(stream.Context(), clientField))
	if err != nil {
		return errInvalidPeerRequest
	}
	local, served := net.Pipe()
	defer local.Close() //nolint:errcheck // Closing a pipe never fails.
	if err := s.ServeHTTP(stream.Context(), tunnelConn{served, client}); err != nil {
		return err
	}
	if err := stream.Send(&clusterpb.Chunk{}); err != nil {
		return err
	}
	s.spawn(func() {
		_, _ = io.Copy(local, newChunkReader(stream.Recv)) // Any error ends the connection.
		_ = local.Close()                                  // Closing a pipe never fails.
	})
	_, _ = io.Copy(chunkWriter(stream.Send), local) // The gateway detects a truncated response.
	return nil
}

// DialHTTP opens a connection to the HTTP server of a ready node, on behalf of a client. Each client
// prefers one node, so that its unfinished uploads and its limits stay there.
func (g *Gateway) DialHTTP(ctx context.Context, client netip.Addr) (net.Conn, error) {
	affinity := xxhash.Sum64(client.AsSlice())
	ready := slices.DeleteFunc(g.clientLinks(), func(l *nodeLink) bool { return !l.ready(livenessTimeout) })
	for len(ready) > 0 && ctx.Err() == nil {
		best := preferredLink(ready, affinity, func(_ *nodeLink, h *Heartbeat) int { return countTrue(!h.Unfit) })
		if best == nil {
			break
		}
		if conn, err := g.openTunnel(best, client); err == nil { // The link logs persistent failures.
			return conn, nil
		}
		ready = slices.DeleteFunc(ready, func(l *nodeLink) bool { return l == best })
	}
	return nil, entity.ErrClusterUnreachable
}

func (g *Gateway) openTunnel(l *nodeLink, client netip.Addr) (net.Conn, error) {
	ctx, end := context.WithCancelCause(l.tunnels.Load().ctx)
	stream, err := g.transport.bulkClient(address{addr: l.addr}).Tunnel(metadata.AppendToOutgoingContext(ctx, clientField, client.String()))
	if err == nil {
		err = receiveWithin(connectTimeout, stream, &clusterpb.Chunk{}, end)
	}
	if err != nil {
		end(nil)
		return nil, err
	}
	local, dialed := net.Pipe()
	go func() { // Exits when either side closes.
		if _, err := io.Copy(chunkWriter(stream.Send), local); err == nil { // After an error, a response may still be unread.
			end(nil)
		}
	}()
	go func() { // Exits when the stream ends.
		defer end(nil)
		_, _ = io.Copy(local, newChunkReader(stream.Recv)) // The reader detects a truncated response.
		_ = local.Close()                                  // Closing a pipe never fails.
	}()
	return dialed, nil
}
