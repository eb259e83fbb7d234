package kith

import (
	"context"
	"crypto/rand"
	"errors"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"kith.example/sdk/go/api"
	"kith.example/sdk/go/transport"
)

const (
	// callTimeout limits the wait for a response. It is long, because retrying on a slow network only adds traffic.
	callTimeout = 30 * time.Second
	// connectionWait limits how long a call waits for a connection.
	connectionWait = 5 * time.Second
	// maxRequestBytes is the server's limit. A much larger request would make the server close the connection.
	maxRequestBytes = 64 << 10
)

// Call calls an API method over WebSocket or HTTP, as the method requires. It fails with [CodeOffline] if the server
// is unreachable, and does not retry. An empty request_id is replaced with a random one, so set it if you plan to
// retry. To retry a command across restarts, use [Enqueue].
func Call[Req, Res any](ctx context.Context, c *Client, method api.Method[Req, Res], req *Req) (*Res, error) {
	request, _ := withRequestID(any(req).(proto.Message))
	request = withEpoch(request, c.Epoch())
	resp := new(Res)
	if err := c.call(ctx, method.MethodInfo, request, any(resp).(proto.Message)); err != nil {
		return nil, publicError(ctx, err)
	}
	return resp, nil
}

// withRequestID returns a copy of req that has a request ID. id is empty if the message has no such field.
func withRequestID(req proto.Message) (_ proto.Message, id string) {
	m := req.ProtoReflect().New()
	proto.Merge(m.Interface(), req)
	field := m.Descriptor().Fields().ByName("request_id")
	if field == nil || field.Kind() != protoreflect.StringKind {
		return m.Interface(), ""
	}
	if !m.Has(field) {
		m.Set(field, protoreflect.ValueOfString(rand.Text()))
	}
	return m.Interface(), m.Get(field).String()
}

func (c *Client) call(ctx context.Context, method api.MethodInfo, req, resp proto.Message) error {
	if err := c.checkRequest(req); err != nil {
		return err
	}
	if c.opts.Encryption != nil && !method.Open {
		if pass, err := c.callEngine(ctx, method.Name, req, resp); !pass {
			return err
		}
	} else if err := c.refusePlaintext(ctx, method, req); err != nil {
		return err
	}
	return c.callServer(ctx, method, req, resp)
}

// callServer sends a request as it is.
func (c *Client) callServer(ctx context.Context, method api.MethodInfo, req, resp proto.Message) error {
	timed, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	if method.Open {
		return transport.HTTP{URL: c.opts.URL, Client: c.http}.Call(timed, method.Name, req, resp)
	}
	// A restricted user cannot connect, but must be able to call the methods that lift the restriction.
	if method.HTTPOnly || method.Always && c.Status().Get() == Connecting {
		return c.withHTTP(timed, func(h transport.HTTP) error { return h.Call(timed, method.Name, req, resp) })
	}
	return c.callSocket(ctx, method, req, resp)
}

func (c *Client) callSocket(ctx context.Context, method api.MethodInfo, req, resp proto.Message) error {
	if ctx.Value(internalCallKey{}) == nil {
		release := c.holdConnection()
		defer release()
	}
	conn, err := c.awaitConnection(ctx)
	if err != nil {
		return err
	}
	timed, cancel := context.WithTimeout(ctx, max(callTimeout, 2*c.currentStallLimit()))
	defer cancel()
	err = conn.Call(timed, method.Name, req, resp)
	if err == nil {
		c.onResponse()
	} else if errors.Is(err, context.DeadlineExceeded) && ctx.Err() == nil {
		conn.Close() // The connection is probably dead.
	}
	return err
}

// checkRequest rejects a request that cannot be sent.
func (c *Client) checkRequest(req proto.Message) error {
	if err := c.stoppedError(); err != nil {
		return err
	}
	data, err := proto.Marshal(req)
	if err != nil {
		return newError(CodeInvalid, "%w", err)
	}
	if len(data) > maxRequestBytes {
		return newError(CodeTooLarge, "the request is larger than %d bytes", maxRequestBytes)
	}
	return nil
}

// chatOf returns the chat that a request changes, or 0.
func chatOf(req proto.Message) uint64 {
	switch req := req.(type) {
	case interface{ GetToConversationId() uint64 }:
		return req.GetToConversationId()
	case interface{ GetConversationId() uint64 }:
		return req.GetConversationId()
	}
	return 0
}

func (c *Client) awaitConnection(ctx context.Context) (*transport.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, connectionWait)
	defer cancel()
	current := Observable[*transport.Conn]{c, c.ctx, &c.statusChanged, func() *transport.Conn { return c.conn }}
	for conn := range current.Watch(ctx) {
		if conn != nil {
			return conn, nil
		}
	}
	if err := c.stoppedError(); err != nil {
		return nil, err
	}
	if err := c.ConnectionError(); err != nil {
		return nil, err
	}
	return nil, newError(CodeOffline, "there is no connection to the server")
}

// withHTTP runs request with a token. If the token has expired, it runs request again with a new one.
func (c *Client) withHTTP(ctx context.Context, request func(transport.HTTP) error) error {
	for refreshed := false; ; refreshed = true {
		token, err := c.token(ctx)
		if err != nil {
			return err
		}
		err = request(transport.HTTP{URL: c.opts.URL, Token: token, Client: c.http})
		noReason := hasCode(err, CodeUnauthorized) && toError(err).Reason == "" // A response to HEAD has no body.
		if refreshed || !isTokenExpired(err) && !noReason {
			return err
		}
		c.tokens.expired.Store(token)
	}
}

// OpenDirect returns the ID of the direct chat with a user, and creates the chat if necessary. While offline,
// it finds only chats that are in the chat list.
func (c *Client) OpenDirect(ctx context.Context, userID string) (chatID uint64, err error) {
	if c.Status().Get() == Connecting {
		for _, chat := range c.Chats().Get() {
			d := chat.Dialog
			canSend := !chat.Encrypted || c.opts.Encryption != nil && int64(chat.ID) > 0 // A secret chat's ID is negative.
			if userID != "" && d.Peer == userID && !isRequest(d) && canSend {
				return chat.ID, nil
			}
		}
	}
	resp, err := Call(ctx, c, api.DirectsOpen, &api.OpenDirectRequest{UserId: userID})
	return resp.GetConversationId(), err
}

// Accept accepts a message request. It needs a connection. See Chat.IsRequest.
func (c *Client) Accept(ctx context.Context, chatID uint64) error {
	_, err := Call(ctx, c, api.DirectsAccept, &api.AcceptDirectRequest{ConversationId: chatID})
	return err
}

// Decline removes a message request, without notifying its sender. It needs a connection, and fails with the reason
// "not_message_request" for an accepted chat.
func (c *Client) Decline(ctx context.Context, chatID uint64) error {
	_, err := Call(ctx, c, api.DirectsDecline, &api.DeclineDirectRequest{ConversationId: chatID})
	return err
}

// Edit replaces a message's content. It needs a connection. See [Text].
func (c *Client) Edit(ctx context.Context, chatID, seq uint64, content *api.Content) error {
	_, err := Call(ctx, c, api.MessagesEdit, &api.EditRequest{ConversationId: chatID, Seq: seq, Content: content})
	return err
}

// Delete deletes a message for everyone. It needs a connection.
func (c *Client) Delete(ctx context.Context, chatID, seq uint64) error {
	_, err := Call(ctx, c, api.MessagesRevoke, &api.RevokeRequest{ConversationId: chatID, Seq: seq})
	return err
}

// RegisterPush sets the address for this device's push notifications. Call it on each start, and when the address changes.
func (c *Client) RegisterPush(ctx context.Context, address *api.PushAddress) error {
	_, err := Call(ctx, c, api.PushRegister, &api.RegisterPushRequest{Address: address})
	return err
}
