// Package client is the Go client for Kith. It calls API methods and receives events and signals over
// WebSocket or raw TCP.
//
// Over WebSocket (ws, wss), it wraps the unmodified Centrifuge SDK, which handles pings, reconnects and
// recovery. Over raw TCP (tcp, tls), it implements the protocol itself and does not reconnect. To resume,
// dial again with the old connection's [Client.Positions] in Config.Known.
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

// A Config contains a client's connection settings and callbacks. The callbacks run on the connection's
// goroutine and must not call the server.
type Config struct {
	// URL is the server's URL, such as "ws://127.0.0.1:8000/connection/websocket" or
	// "tcp://127.0.0.1:8003". For TLS, use the wss or tls scheme.
	URL string
	// Token is the JWT that authenticates the connection.
	Token string
	// App is the program's name in the user's list of devices. Default: "kith".
	App string
	// Known maps each channel to the last position that the device received. The server replays the events
	// after that position. It is optional, and allowed only over raw TCP, because the WebSocket SDK tracks
	// positions itself.
	Known map[string]Position

	// Event receives every event, in order within each channel. Optional.
	Event func(channel string, e *pb.Event)
	// Signal receives every signal, as an event with a channel but no seq. Optional.
	Signal func(e *pb.Event)
	// Gap is called if the server cannot replay all of a channel's missed events. Fetch the missing
	// messages with Messages.History. Optional.
	Gap func(channel string)
	// Disconnected is called when the connection closes permanently. It receives the server's code and
	// reason, or code 0 and the text of a local error. Optional.
	Disconnected func(code uint32, reason string)
}

// A Position identifies the last event that a device received on a channel.
type Position struct {
	Epoch string // seqs are comparable only within one epoch
	Seq   uint64
}

// A Client is one connected device.
type Client struct{ transport }

// transport is a connection to the server. It returns an *Error for rejected requests.
type transport interface {
	rpc(ctx context.Context, method string, data []byte) ([]byte, error)
	subscribe(ctx context.Context, channel string) error
	positions() map[string]Position
	close()
}

// An Error describes a request that was rejected and had no effect.
type Error struct {
	Code      uint32 // see entity.Code.Wire
	Reason    string // see entity.Error; empty if the server closed the connection or subscription
	Params    map[string]string
	Msg       string
	Temporary bool // the same request may succeed later
}

func (e *Error) Error() string { return e.Msg }

// serverError converts a server error. The result is an *Error only if the request is known to have had no
// effect.
func serverError(code uint32, msg string, temporary bool) error {
	e := parseError(code, msg, temporary)
	if code == entity.Unknown.Wire() {
		return fmt.Errorf("%s (%s)", e.Msg, entity.Unknown)
	}
	return e
}

// parseError decodes the fields of a Centrifuge error.
func parseError(code uint32, message string, temporary bool) *Error {
	body := wire.ParseErrorMessage(message)
	return &Error{Code: code, Reason: body.Reason, Params: body.Params, Msg: body.Detail, Temporary: temporary}
}

// localError converts an error that the client detected before sending the request.
func localError(e *entity.Error) *Error {
	return &Error{Code: e.Code.Wire(), Reason: e.Reason, Params: e.Params, Msg: e.Msg}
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
		err = fmt.Errorf("%q is not a valid server URL; use a URL such as ws://127.0.0.1:8000/connection/websocket or tcp://127.0.0.1:8003", cfg.URL)
	case cfg.Known != nil:
		err = errors.New("known positions are supported only over raw TCP; the WebSocket SDK tracks its own")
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

// refusedBy returns the error that Dial reports when the server rejects the connection.
func refusedBy(code uint32, reason string) error {
	return fmt.Errorf("the server refused the connection: %s (code %d)", reason, code)
}

func (cfg *Config) receive(channel string, data []byte) {
	event := &pb.Event{}
	if cfg.Event != nil && event.UnmarshalVT(data) == nil {
		cfg.Event(channel, event)
	}
}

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

// Call calls a method, such as "Messages.Send", and stores the reply in resp. An *Error means that the
// call had no effect. After any other error the outcome is unknown, but a command with a request_id is
// safe to retry.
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

// CallJSON is like Call, but uses the JSON encoding of the HTTP API. For an unknown method or a malformed
// request, it returns an *Error without contacting the server.
func (c *Client) CallJSON(ctx context.Context, method string, req []byte) (resp []byte, err error) {
	in, out, err := messagesOf(method)
	if err != nil {
		return nil, err
	}
	if err := wire.UnmarshalJSON(req, in); err != nil {
		return nil, localError(entity.Public(err))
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
		return nil, nil, localError(entity.ErrMethodNotFound)
	}
	in, err := protoregistry.GlobalTypes.FindMessageByName(m.Input().FullName())
	if err != nil {
		return nil, nil, fmt.Errorf("find request type of %s: %w", method, err)
	}
	out, err := protoregistry.GlobalTypes.FindMessageByName(m.Output().FullName())
	if err != nil {
		return nil, nil, fmt.Errorf("find reply type of %s: %w", method, err)
	}
	return in.New().Interface(), out.New().Interface(), nil
}

// Subscribe subscribes to a channel that the client does not receive automatically, such as a large
// conversation. Its events are passed to Config.Event. If the server rejects the subscription, the error
// is an *Error.
func (c *Client) Subscribe(ctx context.Context, channel string) error {
	return c.subscribe(ctx, channel)
}

// Positions returns the current position in each channel, to use as Config.Known when reconnecting. Over
// WebSocket it returns nil, because the SDK tracks positions itself.
func (c *Client) Positions() map[string]Position { return c.positions() }

// Close closes the connection.
func (c *Client) Close() { c.close() }
