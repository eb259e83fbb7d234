package cluster

import (
	"context"
	"io"
	"net"
	"slices"

	"kith/actors/cluster/clusterpb"
)

// A gateway runs no HTTP services, which need signing keys, mail passwords and storage credentials. It
// forwards HTTP requests to a node instead, through tunnels. Each side bridges the stream to a net.Pipe,
// which adds deadlines.

// tunnelConn is a node's end of a tunnel.
type tunnelConn struct{ net.Conn }

// FromGateway tells the HTTP server to trust the connection's X-Forwarded-For header.
func (tunnelConn) FromGateway() {}

// Tunnel implements clusterpb.ClusterServer.
func (s service) Tunnel(stream clusterpb.Cluster_TunnelServer) error {
	if !s.begun.Load() {
		return errNodeBehind
	}
	local, served := net.Pipe()
	defer local.Close() //nolint:errcheck // Closing a pipe never fails.
	if err := s.ServeHTTP(stream.Context(), tunnelConn{served}); err != nil {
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

// DialHTTP opens a connection to the HTTP server of a ready node. Calls with the same affinity prefer the
// same node.
func (g *Gateway) DialHTTP(ctx context.Context, affinity uint64) (net.Conn, error) {
	ready := slices.DeleteFunc(g.allLinks(), func(l *nodeLink) bool { return !l.ready(livenessTimeout) })
	for len(ready) > 0 && ctx.Err() == nil {
		best := preferredLink(ready, affinity, func(_ *nodeLink, h *Heartbeat) int { return countTrue(!h.Unfit) })
		if best == nil {
			break
		}
		if conn, err := g.openTunnel(best); err == nil { // The link logs persistent failures.
			return conn, nil
		}
		ready = slices.DeleteFunc(ready, func(l *nodeLink) bool { return l == best })
	}
	return nil, errClusterUnreachable
}

func (g *Gateway) openTunnel(l *nodeLink) (net.Conn, error) {
	ctx, end := context.WithCancelCause(l.tunnels.Load().ctx)
	stream, err := g.transport.bulkClient(address{addr: l.addr}).Tunnel(ctx)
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
