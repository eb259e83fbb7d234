package transport

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"time"

	"github.com/gorilla/websocket"
)

// maxMessageBytes limits a WebSocket message after decompression. It is the size of the largest send queue on a server.
const maxMessageBytes = 16 << 20

var errMessageTooLarge = fmt.Errorf("the server sent a message of more than %d bytes", maxMessageBytes)

// A socket is a stream of length-prefixed frames. Each Write must be one whole frame.
type socket interface {
	io.ReadWriteCloser
	SetReadDeadline(time.Time) error
	SetWriteDeadline(time.Time) error
}

// An observedConn reports incoming data. It shows the progress of a large message, which decompression hides.
type observedConn struct {
	net.Conn
	onData func()
}

func (c observedConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if n > 0 {
		c.onData()
	}
	return n, err
}

func dialSocket(ctx context.Context, cfg Config, onData func()) (socket, error) {
	raw := &observedConn{onData: onData}
	var s socket = raw
	u, err := url.Parse(cfg.URL)
	isAddress := err == nil && u.Port() != "" && u.Path == ""
	switch {
	case isAddress && u.Scheme == "tcp":
		raw.Conn, err = new(net.Dialer).DialContext(ctx, "tcp", u.Host)
	case isAddress && u.Scheme == "tls":
		raw.Conn, err = (&tls.Dialer{Config: cfg.TLS}).DialContext(ctx, "tcp", u.Host)
	case err == nil && (u.Scheme == "ws" || u.Scheme == "wss") && u.Host != "":
		s, err = dialWebSocket(ctx, cfg, onData)
	default:
		return nil, fmt.Errorf("%q is not a valid server URL; use a URL such as ws://127.0.0.1:8000/connection/websocket or tcp://127.0.0.1:8003", cfg.URL)
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrUnreachable, err)
	}
	return s, nil
}

// A webSocket presents WebSocket messages as a stream. They contain the same frames as a TCP connection.
type webSocket struct {
	*websocket.Conn
	message io.Reader // the rest of the current message, or nil
	size    int       // the bytes read from the current message
}

func dialWebSocket(ctx context.Context, cfg Config, onData func()) (socket, error) {
	stop := func() bool { return false }
	dialer := websocket.Dialer{Proxy: http.ProxyFromEnvironment, TLSClientConfig: cfg.TLS, Subprotocols: []string{"centrifuge-protobuf"}}
	dialer.EnableCompression = cfg.Compression
	dialer.NetDial = func(network, address string) (net.Conn, error) {
		conn, err := new(net.Dialer).DialContext(ctx, network, address)
		if err != nil {
			return nil, err
		}
		stop = context.AfterFunc(ctx, func() { _ = conn.Close() }) // The library ignores cancellation during the handshake.
		return observedConn{conn, onData}, nil
	}
	conn, _, err := dialer.DialContext(ctx, cfg.URL, nil)
	stop()
	if err != nil {
		return nil, err
	}
	conn.EnableWriteCompression(false) // The compressed size of a request could reveal its content.
	return &webSocket{Conn: conn}, nil
}

func (w *webSocket) Read(p []byte) (n int, err error) {
	for n == 0 && err == nil {
		if w.message == nil {
			_, w.message, err = w.NextReader()
			w.size = 0
		} else if n, err = w.message.Read(p); err == io.EOF {
			w.message = nil
			err = nil
		}
	}
	w.size += n
	if w.size > maxMessageBytes {
		return 0, errMessageTooLarge
	}
	if closed, ok := errors.AsType[*websocket.CloseError](err); ok && closed.Code != websocket.CloseAbnormalClosure {
		err = &CloseError{uint32(closed.Code), closed.Text}
	}
	return n, err
}

func (w *webSocket) Write(frame []byte) (int, error) {
	return len(frame), w.WriteMessage(websocket.BinaryMessage, frame)
}
