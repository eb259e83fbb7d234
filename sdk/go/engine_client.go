package kith

import (
	"context"
	"os"
	"strings"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/emptypb"

	"kith.example/sdk/go/api"
	"kith.example/sdk/go/e2ee/enginepb"
)

// encryptionState is a client's side of the engine. Client.mu guards it.
type encryptionState struct {
	engine      *engineHost // the latest, which may have stopped; nil until an owner is known
	erasedOwner identity    // whose store eraseEngineStore deletes, even if no engine has run
	device      *enginepb.DeviceStatus
	encrypted   map[uint64]*enginepb.ChatUpdate // by chat, the engine's latest update

	encryptionChanged notifier
}

// openEngine makes sure that the engine runs for the current owner, if there is one, and waits until it has opened or
// failed. Calls must not overlap.
func (c *Client) openEngine(ctx context.Context) error {
	if c.opts.Encryption == nil {
		return nil
	}
	c.mu.Lock()
	h := c.engine
	isDue := h == nil || h.ctx.Err() != nil
	if isDue && c.ctx.Err() == nil && c.owner.User != "" && c.owner.Tenant != unknownTenant {
		h = c.startEngine()
	}
	c.mu.Unlock()
	if h == nil {
		return nil
	}
	return h.awaitOpen(ctx)
}

// startEngine replaces a stopped engine. c.mu must be held.
func (c *Client) startEngine() *engineHost {
	opts := c.opts.Encryption
	previous := c.engine
	owner := c.owner
	h := newEngineHost(context.WithValue(c.ctx, internalCallKey{}, true), c, c.opts.Now)
	c.engine = h
	openStore := func() (*engineStore, error) {
		if previous != nil {
			<-previous.closed
		}
		return openUserStore(opts.Directory, owner)
	}
	h.start(opts.NewEngine, openStore, &enginepb.Open{UserId: c.owner.User, StoreKey: opts.Key}, func(err error) {
		if err == nil {
			c.showStoredMessages(h)
		} else if h.ctx.Err() == nil {
			h.jobs.Go(func() { c.report(err) })
		}
	})
	c.workers.Go(h.jobs.Wait)
	return h
}

// stopEngine forgets all that the engine has reported. c.mu must be held.
func (c *Client) stopEngine() {
	if c.engine != nil {
		c.engine.stop()
	}
	c.device = nil
	clear(c.encrypted)
	c.encryptionChanged.notify()
}

// eraseEngineStore deletes the keys and the encrypted history of a stopped client.
func (c *Client) eraseEngineStore() error {
	c.mu.Lock()
	h := c.engine
	owner := c.erasedOwner
	c.mu.Unlock()
	if c.opts.Encryption == nil || owner.User == "" {
		return nil
	}
	if h != nil {
		h.jobs.Wait()
		if hasReason(h.failure, reasonStoreInUse) {
			return h.failure
		}
	}
	if owner.Tenant == unknownTenant {
		return eraseUserStores(c.opts.Encryption.Directory, owner.User)
	}
	return storageError(os.RemoveAll(engineFolder(c.opts.Encryption.Directory, owner)))
}

// tellEngine queues an input, unless encryption is off or its engine is not running. c.mu must be held.
func (c *Client) tellEngine(input *enginepb.Input) {
	if c.engine == nil || c.engine.ctx.Err() != nil {
		return
	}
	select {
	case <-c.engine.opened:
		if c.engine.failure == nil {
			c.engine.send(input)
		}
	default: // No connection starts before the engine has opened.
	}
}

// tellConnected reports a change of the connection to the engine. c.mu must be held.
func (c *Client) tellConnected(connected bool) {
	c.tellEngine(&enginepb.Input{Type: &enginepb.Input_Connected{Connected: connected}})
}

// callEngine passes a request to the engine. If pass is true, the server must get the request instead.
func (c *Client) callEngine(ctx context.Context, method string, req, resp proto.Message) (pass bool, err error) {
	if c.opts.Encryption == nil {
		return false, &Error{Code: CodeUnsupported, Reason: "encryption_unavailable", Message: "Options.Encryption is not set"}
	}
	h := c.runningEngine()
	if h == nil {
		if _, err := c.token(ctx); err != nil { // The first token says whose store to open.
			return false, err
		}
		h = c.runningEngine()
	}
	if h == nil {
		return false, newError(CodeOffline, "the encryption engine has stopped")
	}
	if ctx.Value(internalCallKey{}) == nil && !c.isAnsweredLocally(method, req) {
		release := c.holdConnection()
		defer release()
	}
	pass, err = h.request(ctx, method, req, resp)
	if pass && ctx.Err() != nil { // See refuseQueued.
		return false, ctx.Err()
	}
	return pass, err
}

// isAnsweredLocally reports whether a request should not connect a client that is in the background.
func (c *Client) isAnsweredLocally(method string, req proto.Message) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	info, _ := api.LookupMethod(method)
	return info.Query && c.encrypted[chatOf(req)] != nil && !strings.HasPrefix(method, "Groups.")
}

func (c *Client) runningEngine() *engineHost {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.engine == nil || c.engine.ctx.Err() != nil {
		return nil
	}
	return c.engine
}

func (c *Client) serveCall(ctx context.Context, call *enginepb.Call) ([]byte, error) {
	method, ok := api.LookupMethod(call.Method)
	if !ok {
		return nil, newError(CodeUnsupported, "unknown method %s", call.Method)
	}
	// A message without fields keeps its encoding unchanged.
	var req, resp emptypb.Empty
	req.ProtoReflect().SetUnknown(call.Body)
	if err := c.checkRequest(&req); err != nil {
		return nil, err
	}
	err := c.callServer(ctx, method, &req, &resp)
	return resp.ProtoReflect().GetUnknown(), err
}

func (c *Client) applyOutput(h *engineHost, output *enginepb.Output) {
	if update := output.GetChat(); update.GetRemoved() {
		c.refuseQueued(h, update.GetStatus().GetConversationId())
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if h.ctx.Err() != nil { // The output may belong to the previous user.
		return
	}
	switch o := output.Type.(type) {
	case *enginepb.Output_Event:
		c.applyEvent(decodeEvent(o.Event.ConversationId, o.Event.Event), o.Event.Signal)
	case *enginepb.Output_State:
		c.device = o.State
		c.encryptionChanged.notify()
		c.needDelivery.fire()
	case *enginepb.Output_Chat:
		c.applyChatUpdate(o.Chat)
	case *enginepb.Output_Error:
		h.jobs.Go(func() { c.report(errorOfFailure(o.Error)) })
	}
}
