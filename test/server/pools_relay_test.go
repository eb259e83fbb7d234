package server_test

import (
	"errors"
	"net"
	"time"

	"github.com/pion/turn/v5"

	"kith.example/internal/server/servertest"
)

// This file has the TURN requests of TestPools_OnePartyCannotStarveAnother.

func (fx *poolFixture) joinRelayedCall() relayAccess {
	return fx.relayAccess(fx.t, "ann", fx.joinCall(fx.t, fx.direct, "ann"))
}

func (fx *poolFixture) allocateRelay() error {
	_, err := fx.joinRelayedCall().allocate(fx.t)
	return err
}

// allocateRelayOverTCP reads the pool's counter, because the relay closes a rejected connection only after a timeout.
func (fx *poolFixture) allocateRelayOverTCP() error {
	access := fx.joinRelayedCall()
	rejected := fx.rejectedBy("relay_connections")
	tcp, err := net.Dial("tcp", access.address())
	must(fx.t, err)
	_, err = access.allocateOver(fx.t, turn.NewSTUNConn(tcp))
	if fx.rejectedBy("relay_connections") > rejected {
		return errors.New("the relay will close the connection")
	}
	return err
}

// packetSender returns a request that relays a packet between two allocations, which its first call creates.
func (fx *poolFixture) packetSender() func() error {
	var ends []net.PacketConn
	return func() error {
		if ends == nil {
			access := fx.joinRelayedCall()
			for range 2 {
				conn, err := access.allocate(fx.t)
				must(fx.t, err)
				ends = append(ends, conn)
			}
		}
		return fx.relayPacket(ends[0], ends[1])
	}
}

func (fx *poolFixture) relayPacket(from, to net.PacketConn) error {
	rejected := fx.rejectedBy("relay_bandwidth")
	_, err := from.WriteTo([]byte("hello"), to.LocalAddr())
	must(fx.t, err)
	servertest.Eventually(fx.t, "the relay forwards or drops the packet", func() bool {
		must(fx.t, to.SetReadDeadline(time.Now().Add(servertest.PollInterval)))
		_, _, err = to.ReadFrom(make([]byte, 100))
		return err == nil || fx.rejectedBy("relay_bandwidth") > rejected
	})
	return err
}

func (fx *poolFixture) rejectedBy(name string) int64 {
	for _, pool := range fx.Tenants.Limiter().Pools() {
		if pool.Stats().Name == name {
			return pool.Stats().Rejected
		}
	}
	fx.t.Fatalf("the server has no pool %s", name)
	return 0
}
