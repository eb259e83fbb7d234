// Package turnclient connects to a call's TURN relay over UDP, as a browser does. See RFC 8656.
package turnclient

import (
	"errors"
	"fmt"
	"net"
	"strings"

	"github.com/pion/logging"
	"github.com/pion/turn/v5"

	"kith/actors/pb"
)

// A Conn is a TURN allocation. Its LocalAddr is the relayed address.
type Conn struct {
	net.PacketConn
	client *turn.Client
	socket net.PacketConn
}

// Allocate creates an allocation on the first TURN server in servers that accepts UDP. It sends from localIP, or
// from any IPv4 address if localIP is empty. The caller must call Release.
func Allocate(servers []*pb.IceServer, localIP string) (*Conn, error) {
	for _, s := range servers {
		for _, url := range s.Urls {
			address, isTURN := strings.CutPrefix(strings.TrimSuffix(url, "?transport=udp"), "turn:")
			if isTURN && !strings.Contains(address, "?") {
				return allocate(&turn.ClientConfig{TURNServerAddr: address, Username: s.Username, Password: s.Credential}, localIP)
			}
		}
	}
	return nil, errors.New("the call has no TURN server that accepts UDP")
}

func allocate(cfg *turn.ClientConfig, localIP string) (_ *Conn, err error) {
	c := &Conn{}
	if c.socket, err = net.ListenPacket("udp4", localIP+":0"); err != nil {
		return nil, err
	}
	cfg.Conn, cfg.LoggerFactory = c.socket, &logging.DefaultLoggerFactory{DefaultLogLevel: logging.LogLevelDisabled}
	if c.client, err = turn.NewClient(cfg); err != nil {
		return nil, errors.Join(err, c.socket.Close())
	}
	if err = c.client.Listen(); err == nil {
		c.PacketConn, err = c.client.Allocate()
	}
	if err != nil {
		c.client.Close()
		return nil, errors.Join(fmt.Errorf("allocate a relayed address: %w", err), c.socket.Close())
	}
	return c, nil
}

// Permit allows packets from peer. Writing to peer has the same effect.
func (c *Conn) Permit(peer net.Addr) error { return c.client.CreatePermission(peer) }

// Release deletes the allocation and closes its socket. ReadFrom then returns a *net.OpError.
func (c *Conn) Release() {
	_ = c.Close() // The allocation also ends with its call.
	c.client.Close()
	_ = c.socket.Close() // A UDP socket has no unsent data.
}
