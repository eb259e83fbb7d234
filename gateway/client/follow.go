package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"

	"kith.example/gateway/client/transport"
)

// A FollowConfig contains the settings and callbacks for Follow.
type FollowConfig struct {
	// URL is the WebSocket URL, such as "ws://127.0.0.1:8000/connection/websocket".
	URL string
	// Token returns a connect token. It is called before each connection.
	Token func() (string, error)
	// Channel is "c:<conversation>" or "u:<user>".
	Channel string
	// Since is the seq to start after. If it is negative, only new events are delivered.
	Since int64

	// Event receives each event as JSON, in order and without duplicates, even across reconnects. Signal
	// receives signals from all conversations. Note receives status messages for the user, for example
	// about a lost connection or missing events. They are never called concurrently.
	Event  func(seq uint64, event []byte)
	Signal func(signal []byte)
	Note   func(sentence string)
}

// terminalError wraps an error that reconnecting cannot fix, and makes Follow return.
type terminalError struct{ error }

// Follow streams the events of a log. If the connection is lost, it reconnects and resumes after the last
// event received. It returns nil when ctx is done, or an error after a permanent failure.
func Follow(ctx context.Context, cfg FollowConfig) error {
	t := logTailer{FollowConfig: cfg}
	wait := minBackoff
	first := true
	for {
		connected, err := t.connect(ctx)
		var over terminalError
		switch {
		case ctx.Err() != nil:
			return nil
		case errors.As(err, &over):
			return over.error
		case errors.Is(err, errReconnect):
			continue
		case first && !connected:
			return err // Do not retry the first attempt, since the URL may be wrong.
		case connected:
			wait = minBackoff
			first = false
		}
		t.Note(fmt.Sprintf("%v; reconnecting", err))
		if !backOff(ctx, &wait) {
			return nil
		}
	}
}

// logTailer holds the log position of one call of Follow.
type logTailer struct {
	FollowConfig

	// While a connection is open, only its callbacks use these fields.
	positioned bool // whether epoch and pos are set
	epoch      string
	pos        uint64 // seq of the last event received, initially the starting seq
}

// connect opens a connection and waits until it closes, so err is never nil. welcome reports whether the
// server accepted the connection.
func (t *logTailer) connect(ctx context.Context) (welcome bool, err error) {
	token, err := t.Token()
	if err != nil {
		return false, terminalError{err}
	}
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	cfg := t.config(ctx, stop)
	cfg.Token = token
	conn, err := dial(ctx, cfg)
	if err != nil {
		return false, cmp.Or(context.Cause(ctx), describeEnd(err))
	}
	defer func() {
		conn.Close()
		<-conn.Done()
	}()
	if _, subscribed := conn.Positions()[t.Channel]; !subscribed { // Large conversations require an explicit subscription.
		err := conn.Subscribe(ctx, t.Channel, cfg.Known[t.Channel])
		if e, ok := convertError(err).(*Error); ok && !e.Temporary {
			e.Msg = fmt.Sprintf("log %s does not exist, or you do not have access to it", t.Channel)
			stop(terminalError{e})
		} else if err != nil {
			stop(describeEnd(err))
		}
	}
	select {
	case <-conn.Done():
		stop(describeEnd(conn.Err()))
	case <-ctx.Done():
	}
	return true, context.Cause(ctx)
}

// config returns the settings of one connection, whose callbacks end it with stop. The first connection has no
// epoch, so Follow learns the epoch from the reply and reconnects.
func (t *logTailer) config(ctx context.Context, stop context.CancelCauseFunc) transport.Config {
	cfg := transport.Config{URL: t.URL, App: "kith tail", JSON: true, Signal: t.Signal}
	if t.positioned {
		cfg.Known = map[string]Position{t.Channel: {Epoch: t.epoch, Seq: t.pos}}
	} else if t.Since >= 0 {
		cfg.Known = map[string]Position{t.Channel: {Seq: uint64(t.Since)}}
	}
	cfg.Subscribed = func(channel string, at transport.Subscription) {
		if channel != t.Channel || ctx.Err() != nil {
			return
		}
		if err := t.begin(at); err != nil {
			stop(err)
		}
	}
	cfg.Publication = func(channel string, seq uint64, event []byte) {
		if channel == t.Channel && seq > t.pos && ctx.Err() == nil {
			t.pos = seq
			t.Event(seq, event)
		}
	}
	cfg.Unsubscribed = func(channel, reason string) {
		if channel == t.Channel && t.positioned {
			stop(terminalError{fmt.Errorf("unsubscribed by the server: %s", reason)})
		}
	}
	return cfg
}

// describeEnd converts a connection's error to a readable one. It returns a terminalError if reconnecting is useless.
func describeEnd(err error) error {
	closed, isClosed := errors.AsType[*transport.CloseError](err)
	refused, isRefused := convertError(err).(*Error)
	switch {
	case isRefused && (refused.Temporary || refused.Reason == "token_expired"):
		return refused
	case isRefused:
		return terminalError{refused}
	case isClosed && closed.Terminal():
		return terminalError{fmt.Errorf("the server closed the connection: %w", closed)}
	case isClosed && closed.Reason != "":
		return fmt.Errorf("the server closed the connection: %s", closed.Reason)
	case os.IsTimeout(errors.Unwrap(err)):
		return errors.New("the server has stopped responding")
	}
	return err
}

// begin sets the position from the result of a subscription, and reports any gap to the user.
func (t *logTailer) begin(at transport.Subscription) error {
	switch {
	case t.positioned && at.Recovered: // The missed events follow.
	case t.positioned && at.Epoch != t.epoch:
		t.Note("the server's store has been replaced, perhaps by a backup: continuing with new events")
		t.epoch = at.Epoch
		t.pos = at.Seq
	case t.positioned:
		if at.Seq > t.pos {
			t.Note(fmt.Sprintf("events %d to %d cannot be replayed, because there are too many or they were deleted; use Messages.History to fetch the messages",
				t.pos+1, at.Seq))
		}
		t.pos = at.Seq
	case t.Since >= 0 && uint64(t.Since) > at.Seq:
		return terminalError{fmt.Errorf("the log ends at event %d; cannot start after event %d", at.Seq, t.Since)}
	case t.Since >= 0 && uint64(t.Since) < at.Seq && !at.Recovered:
		t.positioned = true
		t.epoch = at.Epoch
		t.pos = uint64(t.Since)
		return errReconnect
	default:
		t.positioned = true
		t.epoch = at.Epoch
		t.pos = at.Seq
	}
	return nil
}

// errReconnect makes Follow reconnect at once. It is not a failure.
var errReconnect = errors.New("reconnect with the epoch of the log")
