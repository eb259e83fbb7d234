package peers

import (
	"context"
	"sync/atomic"
	"time"

	"kith.example/actors/cluster/gossip"
	"kith.example/actors/cluster/transport"
)

// ReferenceDelay is the time allowed between storing an object and committing the row that references it.
// Until that commit, a file sync cannot tell that the object is missing.
const ReferenceDelay = 2 * time.Second

// WhileAlive calls cancel if the peer goes down. It watches the peer until ctx is done or stop is called.
func (p *Peer) WhileAlive(ctx context.Context, cancel func()) (stop func()) {
	ctx, stop = context.WithCancel(ctx)
	go func() { // Exits when ctx is done.
		for transport.Sleep(ctx, time.Second) {
			if p.Silence() > gossip.DownTimeout {
				cancel()
			}
		}
	}()
	return stop
}

// Peer holds the state of another node, including the Raft and gossip streams to it.
type Peer struct {
	gossip.Reporter
	ID       uint64
	addr     atomic.Pointer[string]
	listed   atomic.Pointer[string] // address in the latest membership; nil if never listed
	messages *transport.SendQueue[raftMessage]
	Gossip   transport.MessageQueue
	Ctx      context.Context // canceled when the peer is removed
	remove   context.CancelFunc

	Failure atomic.Pointer[error] // last error of the Raft stream; nil while connected
	Missed  atomic.Bool           // the peer missed an object and has not been notified yet
}

// maxWaitingBytes limits each stream's send queue. It is twice Raft's limit on in-flight bytes.
const maxWaitingBytes = 32 << 20

// Address returns the destination of calls to the peer.
func (p *Peer) Address() transport.Address { return transport.Address{ID: p.ID, Addr: *p.addr.Load()} }

// listedAt records the peer's address from a membership. It switches to that address only if the address
// has changed and the peer is down, because the address that the peer reported itself may be newer.
func (p *Peer) listedAt(addr string) {
	if before := p.listed.Swap(&addr); before != nil && *before != addr && !p.Alive() {
		p.addr.Store(&addr)
	}
}
