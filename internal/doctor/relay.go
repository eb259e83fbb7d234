package doctor

import (
	"context"
	"crypto/tls"
	"net"
	"strconv"

	"github.com/pion/logging"
	"github.com/pion/stun/v4"
	"github.com/pion/turn/v5"

	"kith/actors/pb"
)

// CheckRelay allocates a relayed address (RFC 8656) at one URL of a TURN server.
func CheckRelay(ctx context.Context, server *pb.IceServer, link string) Finding {
	if err := allocate(ctx, server, link); err != nil {
		return Failed.Findingf("Calls cannot use %s: %v.", link, err).WithFix("Open the port for UDP and TCP, and check " +
			"calls.public_address. For an external TURN server, check calls.turn_secret_file.")
	}
	return OK.Findingf("%s accepts calls.", link)
}

func allocate(ctx context.Context, server *pb.IceServer, link string) error {
	uri, err := stun.ParseURI(link)
	if err != nil {
		return err
	}
	address := net.JoinHostPort(uri.Host, strconv.Itoa(uri.Port))
	conn, err := dialRelay(ctx, uri, address)
	if err != nil {
		return err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })() // This ends any pending request.
	client, err := turn.NewClient(&turn.ClientConfig{
		TURNServerAddr: address, Conn: conn, Username: server.Username, Password: server.Credential,
		LoggerFactory: &logging.DefaultLoggerFactory{DefaultLogLevel: logging.LogLevelDisabled},
	})
	if err != nil {
		return err
	}
	defer client.Close()
	if err := client.Listen(); err != nil {
		return err
	}
	relayed, err := client.Allocate()
	if err != nil {
		return err
	}
	return relayed.Close()
}

func dialRelay(ctx context.Context, uri *stun.URI, address string) (net.PacketConn, error) {
	if uri.Proto == stun.ProtoTypeUDP {
		return net.ListenPacket("udp4", ":0")
	}
	dial := new(net.Dialer).DialContext
	if uri.IsSecure() {
		dial = new(tls.Dialer).DialContext
	}
	conn, err := dial(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	return turn.NewSTUNConn(conn), nil
}
