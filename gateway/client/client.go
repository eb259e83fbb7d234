// Package client adapts the Go SDK's package transport to the server's own types, for the command-line tools, the
// demo, the load generator and tests. Apps should use the SDK in sdk/go instead. It is not in internal, which the
// load generator may not import.
//
// Over WebSocket (ws, wss), a Client reconnects and recovers missed events. Over raw TCP (tcp, tls), it does not.
// To resume, dial again with the old connection's [Client.Positions] in Config.Known.
package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/gateway/client/transport"
	"kith.example/gateway/wire"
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
	// after that position. Optional.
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
type Position = transport.Position

// An Error describes a request that was rejected and had no effect.
type Error struct {
	Code      uint32 // see entity.Code.Wire
	Reason    string // see entity.Error
	Params    map[string]string
	Msg       string
	Temporary bool // the same request may succeed later
}

func (e *Error) Error() string { return e.Msg }

// convertError converts a transport error. The result is an *Error only if the request is known to have had no
// effect.
func convertError(err error) error {
	e, ok := errors.AsType[*transport.Error](err)
	if !ok {
		return err
	}
	code, ok := entity.CodeOfName(e.Code)
	if !ok || code == entity.Unknown {
		return fmt.Errorf("%s (%s)", e.Message, e.Code)
	}
	return &Error{Code: cmp.Or(e.Number, code.Wire()), Reason: e.Reason, Params: e.Params, Msg: e.Message, Temporary: code.Temporary()}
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

// Call calls a method, such as "Messages.Send", and stores the reply in resp. An *Error means that the
// call had no effect. After any other error the outcome is unknown, but a command with a request_id is
// safe to retry.
func (c *Client) Call(ctx context.Context, method string, req, resp proto.Message) error {
	conn, err := c.connection(ctx)
	if err == nil {
		err = convertError(conn.Call(ctx, method, req, resp))
	}
	if _, refused := err.(*Error); err != nil && !refused {
		return fmt.Errorf("%s: %w", method, err)
	}
	return err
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
