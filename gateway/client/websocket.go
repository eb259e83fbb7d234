package client

import (
	"context"
	"errors"
	"fmt"
	"net/url"

	"github.com/centrifugal/centrifuge-go"

	"kith/gateway/wire"
)

// A webSocket is a transport that uses the Centrifuge SDK.
type webSocket struct {
	sdk *centrifuge.Client
	cfg Config
}

func dialWebSocket(ctx context.Context, cfg Config) (transport, error) {
	data, err := cfg.describe("centrifuge-go")
	if err != nil {
		return nil, fmt.Errorf("encode client info: %w", err)
	}
	u, err := url.Parse(cfg.URL)
	if err != nil {
		return nil, err
	}
	sdk := centrifuge.NewProtobufClient(cfg.URL, centrifuge.Config{Token: cfg.Token, Name: cfg.App, Data: data, TLSConfig: TLS(u.Host)})
	w := &webSocket{sdk, cfg}
	over := make(chan error, 1)
	sdk.OnConnected(func(centrifuge.ConnectedEvent) { offer(over, nil) })
	sdk.OnDisconnected(func(e centrifuge.DisconnectedEvent) {
		offer(over, refusedBy(e.Code, wire.ParseErrorMessage(e.Reason).Detail))
		if cfg.Disconnected != nil {
			cfg.Disconnected(e.Code, wire.ParseErrorMessage(e.Reason).Detail)
		}
	})
	sdk.OnError(func(e centrifuge.ErrorEvent) {
		var dial centrifuge.TransportError
		if errors.As(e.Error, &dial) {
			offer(over, fmt.Errorf("reach the server: %w", e.Error))
		}
	})
	sdk.OnPublication(func(e centrifuge.ServerPublicationEvent) { cfg.receive(e.Channel, e.Data) })
	sdk.OnMessage(func(e centrifuge.MessageEvent) { cfg.receiveSignal(e.Data) })
	sdk.OnSubscribed(func(e centrifuge.ServerSubscribedEvent) {
		if e.WasRecovering && !e.Recovered {
			cfg.reportGap(e.Channel)
		}
	})
	if err := sdk.Connect(); err != nil {
		return nil, fmt.Errorf("connect: %w", err)
	}
	select {
	case err = <-over:
	case <-ctx.Done():
		err = fmt.Errorf("connect: %w", ctx.Err())
	}
	if err != nil {
		sdk.Close()
		return nil, err
	}
	return w, nil
}

// offer sends err without blocking. Only the first result is read, so later results may be dropped.
func offer(over chan<- error, err error) {
	select {
	case over <- err:
	default:
	}
}

// rpc calls the SDK's RPC, but always returns when ctx ends: the SDK (v0.10.10) can
// block forever if a connection breaks during a write.
func (w *webSocket) rpc(ctx context.Context, method string, data []byte) ([]byte, error) {
	type answer struct {
		data []byte
		err  error
	}
	answered := make(chan answer, 1)
	go func() { // Exits when RPC returns, which Close forces.
		res, err := w.sdk.RPC(ctx, method, data)
		answered <- answer{res.Data, refusal(err)}
	}()
	select {
	case a := <-answered:
		return a.data, a.err
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// refusal converts an SDK error to this package's format.
func refusal(err error) error {
	var refused *centrifuge.Error
	if errors.As(err, &refused) {
		return serverError(refused.Code, refused.Message, refused.Temporary)
	}
	return err
}

func (w *webSocket) subscribe(ctx context.Context, channel string) error {
	sub, err := w.sdk.NewSubscription(channel, centrifuge.SubscriptionConfig{Positioned: true, Recoverable: true})
	if err != nil {
		return fmt.Errorf("subscribe to %s: %w", channel, err)
	}
	over := make(chan error, 1)
	sub.OnPublication(func(e centrifuge.PublicationEvent) { w.cfg.receive(channel, e.Data) })
	sub.OnSubscribed(func(e centrifuge.SubscribedEvent) {
		if e.WasRecovering && !e.Recovered {
			w.cfg.reportGap(channel)
		}
		offer(over, nil)
	})
	sub.OnError(func(e centrifuge.SubscriptionErrorEvent) { offer(over, refusal(e.Error)) })
	sub.OnUnsubscribed(func(e centrifuge.UnsubscribedEvent) { offer(over, parseError(e.Code, e.Reason, false)) })
	if err = sub.Subscribe(); err == nil {
		select {
		case err = <-over:
		case <-ctx.Done():
			err = ctx.Err()
		}
	}
	if err != nil {
		// These calls cannot fail, because nothing else removes the subscription.
		_ = sub.Unsubscribe()
		_ = w.sdk.RemoveSubscription(sub)
	}
	return err
}

func (w *webSocket) positions() map[string]Position { return nil }

func (w *webSocket) close() { w.sdk.Close() }
