package transport

import (
	"context"
	"io"
	"net"
	"net/netip"

	"kith.example/actors/cluster/clusterpb"
)

// A gateway runs no HTTP services, which need signing keys, mail passwords and storage credentials. It
// forwards HTTP requests to a node instead, through tunnels. Each side bridges the stream to a net.Pipe,
// which adds deadlines.

// ClientField is the metadata key for the IP address of a tunnel's client.
const ClientField = "kith-client"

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

// ServeTunnel passes the connection in a Tunnel stream to serveHTTP, and copies its bytes until either side closes.
func ServeTunnel(s *Scope, stream clusterpb.Cluster_TunnelServer, serveHTTP func(context.Context, net.Conn) error) error {
	client, err := netip.ParseAddr(TextField(stream.Context(), ClientField))
	if err != nil {
		return ErrInvalidPeerRequest
	}
	local, served := net.Pipe()
	defer local.Close() //nolint:errcheck // Closing a pipe never fails.
	if err := serveHTTP(stream.Context(), tunnelConn{served, client}); err != nil {
		return err
	}
	if err := stream.Send(&clusterpb.Chunk{}); err != nil {
		return err
	}
	s.Spawn(func() {
		_, _ = io.Copy(local, NewChunkReader(stream.Recv)) // Any error ends the connection.
		_ = local.Close()                                  // Closing a pipe never fails.
	})
	_, _ = io.Copy(ChunkWriter(stream.Send), local) // The gateway detects a truncated response.
	return nil
}
