package sets

import (
	"context"
	"io"
	"net"
	"net/netip"
	"slices"

	"github.com/cespare/xxhash/v2"
	"google.golang.org/grpc/metadata"

	"kith.example/actors/cluster/clusterpb"
	"kith.example/actors/cluster/gossip"
	"kith.example/actors/cluster/transport"
	"kith.example/actors/entity"
)

// DialHTTP opens a connection to the HTTP server of a ready node, on behalf of a client. Each client
// prefers one node, so that its unfinished uploads and its limits stay there.
func (g *GatewayRouter) DialHTTP(ctx context.Context, client netip.Addr) (net.Conn, error) {
	affinity := xxhash.Sum64(client.AsSlice())
	ready := slices.DeleteFunc(g.clientLinks(), func(l *nodeLink) bool { return !l.ready(gossip.LivenessTimeout) })
	for len(ready) > 0 && ctx.Err() == nil {
		best := preferredLink(ready, affinity, func(_ *nodeLink, h *gossip.Heartbeat) int { return countTrue(!h.Unfit) })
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

func (g *GatewayRouter) openTunnel(l *nodeLink, client netip.Addr) (net.Conn, error) {
	ctx, end := context.WithCancelCause(l.tunnels.Load().ctx)
	stream, err := g.Transport.BulkTo(transport.Address{Addr: l.addr}).Tunnel(metadata.AppendToOutgoingContext(ctx, transport.ClientField, client.String()))
	if err == nil {
		err = transport.ReceiveWithin(transport.ConnectTimeout, stream, &clusterpb.Chunk{}, end)
	}
	if err != nil {
		end(nil)
		return nil, err
	}
	local, dialed := net.Pipe()
	go func() { // Exits when either side closes.
		if _, err := io.Copy(transport.ChunkWriter(stream.Send), local); err == nil { // After an error, a response may still be unread.
			end(nil)
		}
	}()
	go func() { // Exits when the stream ends.
		defer end(nil)
		_, _ = io.Copy(local, transport.NewChunkReader(stream.Recv)) // The reader detects a truncated response.
		_ = local.Close()                                            // Closing a pipe never fails.
	}()
	return dialed, nil
}
