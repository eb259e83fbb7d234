// Package turnclient connects to a call's TURN relay, as a browser does. See RFC 8656.
package turnclient

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"strconv"
	"strings"

	"github.com/pion/logging"
	"github.com/pion/stun/v4"
	"github.com/pion/turn/v5"

	"kith.example/actors/pb"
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
			if strings.HasPrefix(url, "turn:") && !strings.HasSuffix(url, "?transport=tcp") {
				return AllocateAt(context.Background(), s, url, localIP)
			}
		}
	}
	return nil, errors.New("the call has no TURN server that accepts UDP")
}

// AllocateAt is like Allocate, for one of a server's URLs (RFC 7065). localIP applies only to UDP.
func AllocateAt(ctx context.Context, server *pb.IceServer, url, localIP string) (*Conn, error) {
	uri, err := stun.ParseURI(url)
	if err != nil {
		return nil, err
	}
	c := &Conn{}
	address := net.JoinHostPort(uri.Host, strconv.Itoa(uri.Port))
	if c.socket, err = dial(ctx, uri, address, localIP); err != nil {
		return nil, err
	}
	defer context.AfterFunc(ctx, func() { _ = c.socket.Close() })() // This ends any pending request.
	cfg := &turn.ClientConfig{
		TURNServerAddr: address, Conn: c.socket, Username: server.Username, Password: server.Credential,
		LoggerFactory: &logging.DefaultLoggerFactory{DefaultLogLevel: logging.LogLevelDisabled},
	}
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

func dial(ctx context.Context, uri *stun.URI, address, localIP string) (net.PacketConn, error) {
	if uri.Proto == stun.ProtoTypeUDP {
		return net.ListenPacket("udp4", localIP+":0")
	}
	dialTCP := new(net.Dialer).DialContext
	if uri.IsSecure() {
		dialTCP = new(tls.Dialer).DialContext
	}
	conn, err := dialTCP(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	return turn.NewSTUNConn(conn), nil
}

// Permit allows packets from peer. Writing to peer has the same effect.
func (c *Conn) Permit(peer net.Addr) error { return c.client.CreatePermission(peer) }

// Release deletes the allocation and closes its socket. ReadFrom then returns a *net.OpError.
func (c *Conn) Release() {
	_ = c.Close() // The allocation also ends with its call.
	c.client.Close()
	_ = c.socket.Close() // Unsent packets no longer matter.
}
