package features

import (
	"context"
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"net"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"
	"google.golang.org/protobuf/proto"

	"kith.example/actors/pb"
	"kith.example/gateway/client"
	"kith.example/gateway/turnclient"
	"kith.example/loadtest"
)

const (
	// callPacketRate is a call's packets per second, in both directions together. Like voicePacketBytes, it
	// was measured on a relayed voice call in Chromium, and includes RTCP.
	callPacketRate   = 120
	voicePacketBytes = 92
	// callHeartbeat is the interval that Calls.Stay specifies.
	callHeartbeat = 20 * time.Second
)

var callSignaled = numberOf(&pb.CallSignaled{})

// A voiceCall is a relayed call between a pair of users.
type voiceCall struct {
	userPair
	load    *callsLoad
	id      uint64
	devices [2]callDevice
}

// A callDevice is one end of a voiceCall.
type callDevice struct {
	user        uint64 // the user's number, which starts each of the device's packets
	participant uint32
	relay       *turnclient.Conn
	peerAddress atomic.Pointer[string] // the peer's relayed address, once it has been signaled
	hasAudio    atomic.Bool
}

// connect connects the users of the nth call.
func (c *voiceCall) connect(ctx context.Context, l *callsLoad, n int) error {
	c.load = l
	for i := range c.devices {
		c.devices[i].user = uint64(2*n + i)
		c.onSignal[i] = func(e *pb.Event) {
			if s := (&pb.CallSignaled{}); e.Type == callSignaled && proto.Unmarshal(e.Body, s) == nil {
				c.devices[i].peerAddress.Store(&s.Body)
			}
		}
	}
	return c.userPair.connect(ctx, l.server, n)
}

// start returns when both users receive audio. It adds goroutines to all, which exit after ctx is canceled.
func (c *voiceCall) start(ctx context.Context, all *errgroup.Group) error {
	setup, cancel := context.WithTimeout(ctx, loadtest.JoinTimeout)
	defer cancel()
	for i := range c.devices {
		if err := c.join(setup, i); err != nil {
			return err
		}
		all.Go(func() error { return c.receive(i) })
		all.Go(func() error { return c.heartbeat(ctx, i) })
		context.AfterFunc(ctx, func() { time.AfterFunc(packetTimeout, c.devices[i].relay.Release) })
	}
	var peers [2]net.Addr
	for i := range peers {
		var err error
		if peers[i], err = c.findPeer(setup, i); err != nil {
			return err
		}
	}
	for i, peer := range peers {
		all.Go(func() error { return c.talk(ctx, i, peer) })
	}
	return loadtest.Until(ctx, "audio in both directions", func() bool { return c.devices[0].hasAudio.Load() && c.devices[1].hasAudio.Load() })
}

// join starts or answers the call on device i, and allocates its relayed address.
func (c *voiceCall) join(ctx context.Context, i int) (err error) {
	joined := &pb.JoinCallResponse{}
	servers := &pb.CallServersResponse{}
	if err := c.clients[i].Call(ctx, "Calls.Join", &pb.JoinCallRequest{ConversationId: c.conversation, CallId: c.id}, joined); err != nil {
		return fmt.Errorf("join a call: %w", err)
	}
	c.devices[i].participant = joined.ParticipantId
	if i == 0 {
		c.id = joined.Call.GetCallId()
	}
	req := &pb.CallServersRequest{ConversationId: c.conversation, CallId: c.id}
	if err := client.PostProto(ctx, c.load.server.HTTP, c.tokens[i], "Calls.Servers", req, servers); err != nil {
		return fmt.Errorf("get relay credentials: %w", err)
	}
	c.devices[i].relay, err = turnclient.Allocate(servers.IceServers, "")
	return err
}

// findPeer signals the other device's address to device i, which then permits packets from it.
func (c *voiceCall) findPeer(ctx context.Context, i int) (net.Addr, error) {
	d := &c.devices[i]
	req := &pb.SignalCallRequest{ConversationId: c.conversation, CallId: c.id, To: d.participant, N: 1, Body: c.devices[1-i].relay.LocalAddr().String()}
	if err := c.clients[1-i].Call(ctx, "Calls.Signal", req, &pb.SignalCallResponse{}); err != nil {
		return nil, fmt.Errorf("send a signal: %w", err)
	}
	if err := loadtest.Until(ctx, "the peer's signal", func() bool { return d.peerAddress.Load() != nil }); err != nil {
		return nil, err
	}
	peer, err := net.ResolveUDPAddr("udp", *d.peerAddress.Load())
	if err != nil {
		return nil, err
	}
	return peer, d.relay.Permit(peer)
}

// talk sends packets with the layout user(8) timestamp(8) padding.
func (c *voiceCall) talk(ctx context.Context, i int, peer net.Addr) error {
	packet := make([]byte, voicePacketBytes)
	binary.BigEndian.PutUint64(packet, c.devices[i].user)
	return repeat(ctx, 2*time.Second/callPacketRate, func() error {
		binary.BigEndian.PutUint64(packet[8:], uint64(time.Since(c.load.began)))
		c.load.sent.Add(1)
		_, err := c.devices[i].relay.WriteTo(packet, peer)
		return err
	})
}

// receive verifies and counts packets until the allocation is released.
func (c *voiceCall) receive(i int) error {
	d := &c.devices[i]
	packet := make([]byte, 2*voicePacketBytes)
	for {
		n, _, err := d.relay.ReadFrom(packet)
		if _, released := err.(*net.OpError); released {
			return nil
		}
		if n != voicePacketBytes || binary.BigEndian.Uint64(packet) != c.devices[1-i].user {
			return fmt.Errorf("%s received a packet that their peer did not send", loadtest.UserName(int(d.user)))
		}
		d.hasAudio.Store(true)
		c.load.recordPacket(time.Duration(binary.BigEndian.Uint64(packet[8:])))
	}
}

func (c *voiceCall) heartbeat(ctx context.Context, i int) error {
	return repeat(ctx, callHeartbeat, func() error {
		return c.clients[i].Call(ctx, "Calls.Stay", &pb.StayInCallRequest{ConversationId: c.conversation, CallId: c.id}, &pb.StayInCallResponse{})
	})
}

func (c *voiceCall) hangUp(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, loadtest.DrainTimeout)
	defer cancel()
	return c.clients[0].Call(ctx, "Calls.Leave", &pb.LeaveCallRequest{ConversationId: c.conversation, CallId: c.id}, &pb.LeaveCallResponse{})
}

// repeat calls do once per interval until it fails or ctx is canceled. It starts after a random delay, so that
// devices do not send in bursts.
func repeat(ctx context.Context, interval time.Duration, do func() error) error {
	_ = loadtest.Sleep(ctx, rand.N(interval)) // The loop checks for cancellation.
	tick := time.NewTicker(interval)
	defer tick.Stop()
	for ctx.Err() == nil {
		if err := do(); err != nil && ctx.Err() == nil {
			return err
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
		}
	}
	return nil
}
