// Package client is the Go client of a Kith server. It offers the methods of the .proto
// files as calls, and events and signals as messages, over WebSocket or raw TCP.
//
// Over WebSocket (ws, wss) it is a thin layer over the unmodified Centrifuge SDK, which
// answers pings, reconnects and recovers. Over raw TCP (tcp, tls) it implements the same
// protocol itself, but it does not reconnect. The caller does that, and passes the Positions
// of the old connection to the new one.
package client

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"strings"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/gateway/wire"
)

// A Config says how to connect and which functions to call for what arrives. They run
// on the connection's goroutine and must not call the server.
type Config struct {
	// URL is the server's address, such as "ws://127.0.0.1:8000/connection/websocket"
	// or "tcp://127.0.0.1:8003". With TLS it begins with wss or tls.
	URL string
	// Token is a connect token.
	Token string
	// App is the program's name in the user's list of devices. Default: "kith".
	App string
	// Known is the position up to which the device has received each channel. The
	// server sends what came later. Only for raw TCP: over WebSocket the SDK remembers
	// the positions. Optional.
	Known map[string]Position

	// Event receives every event, in order within each channel. Optional.
	Event func(channel string, e *pb.Event)
	// Signal receives every signal. Its event has no seq and names its channel.
	// Optional.
	Signal func(e *pb.Event)
	// Gap is called if the server cannot send everything that was missed in a channel.
	// Messages.History has the messages. Optional.
	Gap func(channel string)
	// Disconnected is called when the connection has ended and will not be restored:
	// with the server's code and reason, or with code 0 and a local error. Optional.
	Disconnected func(code uint32, reason string)
}

// A Position says how far a device has received a channel.
type Position struct {
	Epoch string // of the log; the seqs of another epoch cannot be compared
	Seq   uint64 // of the last event
}

// A Client is one connected device.
type Client struct{ transport }

// transport is a connection to the server. It returns refusals as *Error.
type transport interface {
	rpc(ctx context.Context, method string, data []byte) ([]byte, error)
	subscribe(ctx context.Context, channel string) error
	positions() map[string]Position
	close()
}

// An Error is a refusal by the server.
type Error struct {
	Code      uint32 // see entity.Code.Wire
	Msg       string
	Temporary bool // the same request may succeed later
}

func (e *Error) Error() string { return e.Msg }

// refusalOf returns the error for a code in the server's answer. It is an *Error only
// if the server did nothing.
func refusalOf(code uint32, msg string, temporary bool) error {
	if code == entity.Unknown.Wire() {
		return fmt.Errorf("%s (%s)", msg, entity.Unknown)
	}
	return &Error{code, msg, temporary}
}

// Name returns the name of the code, such as "denied", or an empty string if the code
// is not Kith's.
func (e *Error) Name() string {
	if c, ok := entity.CodeOfWire(e.Code); ok {
		return c.String()
	}
	return ""
}

// Dial connects and returns when the server has accepted the client.
func Dial(ctx context.Context, cfg Config) (*Client, error) {
	if cfg.App == "" {
		cfg.App = "kith"
	}
	u, err := url.Parse(cfg.URL)
	var t transport
	switch {
	case err == nil && (u.Scheme == "tcp" || u.Scheme == "tls") && u.Port() != "" && u.Path == "":
		t, err = dialStream(ctx, cfg, u)
	case err != nil || u.Scheme != "ws" && u.Scheme != "wss" || u.Host == "":
		err = fmt.Errorf("%q is not a server address; use one like ws://127.0.0.1:8000/connection/websocket or tcp://127.0.0.1:8003", cfg.URL)
	case cfg.Known != nil:
		err = errors.New("positions are for raw TCP: over WebSocket the SDK remembers them")
	default:
		t, err = dialWebSocket(ctx, cfg)
	}
	if err != nil {
		return nil, err
	}
	return &Client{t}, nil
}

// describe returns the data of the connect command, which describes the client.
func (cfg *Config) describe(sdk string) ([]byte, error) {
	return json.Marshal(map[string]string{"payload": "proto", "sdk": sdk, "app": cfg.App})
}

// refusedBy returns the error of a Dial that the server refused.
func refusedBy(code uint32, reason string) error {
	return fmt.Errorf("the server refused the connection: %s (code %d)", reason, code)
}

// receive decodes an event and passes it on.
func (cfg *Config) receive(channel string, data []byte) {
	event := &pb.Event{}
	if cfg.Event != nil && event.UnmarshalVT(data) == nil {
		cfg.Event(channel, event)
	}
}

// receiveSignal decodes a signal and passes it on.
func (cfg *Config) receiveSignal(data []byte) {
	event := &pb.Event{}
	if cfg.Signal != nil && event.UnmarshalVT(data) == nil {
		cfg.Signal(event)
	}
}

// reportGap reports a channel that was not fully recovered.
func (cfg *Config) reportGap(channel string) {
	if cfg.Gap != nil {
		cfg.Gap(channel)
	}
}

// Call calls a method, such as "Messages.Send", and fills in resp. If the error is an
// *Error, the server did nothing. After any other error the server may or may not have
// executed the call; a command with a request_id can safely be sent again.
func (c *Client) Call(ctx context.Context, method string, req, resp proto.Message) error {
	data, err := proto.Marshal(req)
	if err != nil {
		return fmt.Errorf("encode %s: %w", method, err)
	}
	data, err = c.rpc(ctx, method, data)
	var refused *Error
	switch {
	case errors.As(err, &refused):
		return refused
	case err != nil:
		return fmt.Errorf("%s: %w", method, err)
	}
	if err := proto.Unmarshal(data, resp); err != nil {
		return fmt.Errorf("decode the reply of %s: %w", method, err)
	}
	return nil
}

// CallJSON is Call with the request and the reply in JSON, as in the HTTP API. An
// unknown method or an invalid request is an *Error with the code that the server would
// return; nothing is sent then.
func (c *Client) CallJSON(ctx context.Context, method string, req []byte) (resp []byte, err error) {
	in, out, err := messagesOf(method)
	if err != nil {
		return nil, err
	}
	if err := wire.UnmarshalJSON(req, in); err != nil {
		public := entity.Public(err)
		return nil, &Error{Code: public.Code.Wire(), Msg: public.Msg}
	}
	if err := c.Call(ctx, method, in, out); err != nil {
		return nil, err
	}
	return wire.AppendJSON(nil, out)
}

// messagesOf returns an empty request and an empty reply of a method.
func messagesOf(method string) (req, resp proto.Message, err error) {
	service, name, _ := strings.Cut(method, ".")
	var m protoreflect.MethodDescriptor
	protoregistry.GlobalFiles.RangeFiles(func(f protoreflect.FileDescriptor) bool {
		if s := f.Services().ByName(protoreflect.Name(service)); s != nil {
			m = s.Methods().ByName(protoreflect.Name(name))
		}
		return m == nil
	})
	if m == nil {
		return nil, nil, &Error{Code: entity.Unsupported.Wire(), Msg: "there is no method " + method}
	}
	in, err := protoregistry.GlobalTypes.FindMessageByName(m.Input().FullName())
	if err != nil {
		return nil, nil, fmt.Errorf("the request of %s: %w", method, err)
	}
	out, err := protoregistry.GlobalTypes.FindMessageByName(m.Output().FullName())
	if err != nil {
		return nil, nil, fmt.Errorf("the reply of %s: %w", method, err)
	}
	return in.New().Interface(), out.New().Interface(), nil
}

// Subscribe subscribes to a channel that the server does not subscribe the client to by
// itself, such as that of a large conversation. Event then receives its events. A
// refusal is an *Error.
func (c *Client) Subscribe(ctx context.Context, channel string) error {
	return c.subscribe(ctx, channel)
}

// Positions returns how far each channel has been received, for Config.Known of the
// next connection. Over WebSocket it returns nil, because the SDK keeps the positions.
func (c *Client) Positions() map[string]Position { return c.positions() }

// Close ends the connection.
func (c *Client) Close() { c.close() }
