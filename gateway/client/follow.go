package client

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/gorilla/websocket"
)

// A FollowConfig says which log to follow, and which functions to call.
type FollowConfig struct {
	// URL is the WebSocket address, as "ws://127.0.0.1:8000/connection/websocket".
	URL string
	// Token returns a connect token. It is called before each connection.
	Token func() (string, error)
	// Channel is "c:<conversation>" or "u:<user>".
	Channel string
	// Since is the seq after which to start. A negative value means: start with new
	// events.
	Since int64

	// Event receives each event of the log in JSON, in order of seq and only once, even
	// if the connection breaks. Signal receives the signals of all conversations. Note
	// receives a sentence for the user, for example that the connection broke or that
	// events are missing. All run on Follow's goroutine.
	Event  func(seq uint64, event []byte)
	Signal func(signal []byte)
	Note   func(sentence string)
}

// Timeouts and delays of Follow.
const (
	handshakeTimeout = 10 * time.Second
	// pingSlack is how much later than announced a ping may arrive. 15 s: a phone that
	// changes networks is back by then.
	pingSlack = 15 * time.Second
	// minBackoff is the delay before the first reconnect. It doubles each time, up to
	// maxBackoff. A random part of up to half the delay is added.
	minBackoff = 250 * time.Millisecond
	maxBackoff = 10 * time.Second
)

// terminalError ends Follow, because a new connection would fail in the same way.
type terminalError struct{ error }

// Follow receives the events of a log until ctx ends, which is not an error, or until the
// server refuses for good. When the connection breaks, it reconnects and continues after the
// last event that it received. It implements Centrifuge's protocol itself, because the SDKs do
// not let the caller choose where to start.
func Follow(ctx context.Context, cfg FollowConfig) error {
	t := logTailer{FollowConfig: cfg}
	wait, first := minBackoff, true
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
			return err // The address may be wrong, so the first attempt is not repeated.
		case connected:
			wait, first = minBackoff, false
		}
		t.Note(fmt.Sprintf("%v; connecting again", err))
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(wait + rand.N(wait/2)):
		}
		wait = min(2*wait, maxBackoff)
	}
}

// logTailer holds the connection and log position of one call of Follow.
type logTailer struct {
	FollowConfig
	conn *websocket.Conn

	positioned  bool   // the fields below are set
	epoch       string // of the log
	pos         uint64 // seq of the last event that was received or, before that, at the start
	readTimeout time.Duration
}

// channelPosition is the position of a channel. Several messages of the server have one.
type channelPosition struct {
	Epoch     string `json:"epoch"`
	Offset    uint64 `json:"offset"`
	Recovered bool   `json:"recovered"`
}

// A frame is a reply or a push, with the fields that Follow needs.
type frame struct {
	ID    uint32 `json:"id"`
	Error *struct {
		Code      uint32 `json:"code"`
		Message   string `json:"message"`
		Temporary bool   `json:"temporary"`
	} `json:"error"`
	Connect *struct {
		Subs map[string]channelPosition `json:"subs"`
		Ping int64                      `json:"ping"` // seconds
	} `json:"connect"`
	Subscribe *channelPosition `json:"subscribe"`
	Push      *struct {
		Channel string `json:"channel"`
		Pub     *struct {
			Data   json.RawMessage `json:"data"`
			Offset uint64          `json:"offset"`
		} `json:"pub"`
		Message     *struct{ Data json.RawMessage } `json:"message"`
		Subscribe   *channelPosition                `json:"subscribe"`
		Unsubscribe *struct{ Reason string }        `json:"unsubscribe"`
	} `json:"push"`
}

// connect makes one connection and reads until it ends. It always returns an error. welcome
// reports whether the server had accepted the client.
func (t *logTailer) connect(ctx context.Context) (welcome bool, err error) {
	token, err := t.Token()
	if err != nil {
		return false, terminalError{err}
	}
	u, err := url.Parse(t.URL)
	if err != nil {
		return false, terminalError{err}
	}
	dialer := websocket.Dialer{HandshakeTimeout: handshakeTimeout, Proxy: http.ProxyFromEnvironment, TLSClientConfig: TLS(u.Host)}
	if t.conn, _, err = dialer.DialContext(ctx, t.URL, nil); err != nil {
		return false, fmt.Errorf("reach the server: %w", err)
	}
	defer func() { _ = t.conn.Close() }() // The connection has ended already, so an error does not matter.
	defer context.AfterFunc(ctx, func() { _ = t.conn.Close() })()
	t.conn.SetReadLimit(maxFrameBytes)
	t.readTimeout = handshakeTimeout
	if err := t.send(map[string]any{"id": 1, "connect": map[string]any{
		"token": token, "name": "kith", "data": map[string]string{"app": "kith tail", "payload": "json"},
		"subs": map[string]any{t.Channel: t.startAt()},
	}}); err != nil {
		return false, err
	}
	for {
		if err := t.conn.SetReadDeadline(time.Now().Add(t.readTimeout)); err != nil {
			return welcome, err
		}
		_, message, err := t.conn.ReadMessage()
		if err != nil {
			return welcome, ended(err)
		}
		for line := range strings.Lines(string(message)) {
			hello, err := t.frame([]byte(line))
			if welcome = welcome || hello; err != nil {
				return welcome, err
			}
		}
	}
}

// startAt returns where the server should start. If only Since is set, the epoch is unknown at
// first. The server's answer contains it, and Follow then reconnects.
func (t *logTailer) startAt() map[string]any {
	switch {
	case t.positioned:
		return map[string]any{"recover": true, "epoch": t.epoch, "offset": t.pos}
	case t.Since >= 0:
		return map[string]any{"recover": true, "offset": t.Since}
	default:
		return map[string]any{}
	}
}

func (t *logTailer) send(command any) error {
	if err := t.conn.WriteJSON(command); err != nil {
		return fmt.Errorf("send to the server: %w", err)
	}
	return nil
}

// ended describes why a connection was closed. It returns an terminalError if the server does
// not want the client to reconnect.
func ended(err error) error {
	var end *websocket.CloseError
	var net net.Error
	switch {
	case errors.As(err, &end) && (end.Code >= 3500 && end.Code < 4000 || end.Code >= 4500 && end.Code < 5000):
		return terminalError{fmt.Errorf("the server ended the connection: %s (code %d)", end.Text, end.Code)}
	case errors.As(err, &end) && end.Text != "":
		return fmt.Errorf("the server ended the connection: %s", end.Text)
	case errors.As(err, &net) && net.Timeout():
		return errors.New("the server has stopped responding")
	default:
		return errors.New("the connection broke")
	}
}

// frame handles one reply or push.
func (t *logTailer) frame(line []byte) (hello bool, err error) {
	var in frame
	if err := json.Unmarshal(line, &in); err != nil {
		return false, terminalError{fmt.Errorf("the address is not that of a Kith server: %w", err)}
	}
	switch {
	case in.Error != nil:
		return false, t.refused(in.ID, &Error{in.Error.Code, in.Error.Message, in.Error.Temporary})
	case in.Connect != nil:
		t.readTimeout = time.Duration(in.Connect.Ping)*time.Second + pingSlack
		if at, there := in.Connect.Subs[t.Channel]; there {
			return true, t.begin(at)
		}
		// The channel of a large conversation needs a subscription.
		subscribe := t.startAt()
		subscribe["channel"] = t.Channel
		return true, t.send(map[string]any{"id": 2, "subscribe": subscribe})
	case in.Subscribe != nil:
		return false, t.begin(*in.Subscribe)
	case in.Push != nil:
		return false, t.push(&in)
	default:
		return false, t.send(struct{}{}) // An empty frame is a ping, which has to be answered.
	}
}

// refused decides whether a refusal ends Follow.
func (t *logTailer) refused(id uint32, err *Error) error {
	if err.Temporary {
		return err
	}
	if id == 2 { // The subscription: the log does not exist for this user.
		return terminalError{&Error{Code: err.Code, Msg: fmt.Sprintf("there is no log %s, or you may not read it", t.Channel)}}
	}
	return terminalError{err}
}

// begin records the position of the log.
func (t *logTailer) begin(at channelPosition) error {
	switch {
	case t.positioned && at.Recovered: // The missed events follow.
	case t.positioned && at.Epoch != t.epoch:
		t.Note("the server's store has been replaced, perhaps by a backup: continuing with new events")
		t.epoch, t.pos = at.Epoch, at.Offset
	case t.positioned:
		if at.Offset > t.pos {
			t.Note(fmt.Sprintf("events %d to %d cannot be replayed, because they are too many or deleted; Messages.History has the messages", t.pos+1, at.Offset))
		}
		t.pos = at.Offset
	case t.Since >= 0 && uint64(t.Since) > at.Offset:
		return terminalError{fmt.Errorf("the log only has events 1 to %d, so it cannot start after event %d", at.Offset, t.Since)}
	case t.Since >= 0 && uint64(t.Since) < at.Offset && !at.Recovered:
		t.positioned, t.epoch, t.pos = true, at.Epoch, uint64(t.Since)
		return t.reconnect()
	default:
		t.positioned, t.epoch, t.pos = true, at.Epoch, at.Offset
	}
	return nil
}

// reconnect ends this connection, so that Follow reconnects at once, now with the epoch.
func (t *logTailer) reconnect() error {
	if err := t.conn.Close(); err != nil {
		return err
	}
	return errReconnect
}

// errReconnect makes Follow reconnect at once. It is not a failure.
var errReconnect = errors.New("reconnect with the epoch of the log")

// push handles an event, a signal, or a change of the subscriptions.
func (t *logTailer) push(in *frame) error {
	p := in.Push
	switch {
	case p.Message != nil:
		t.Signal(p.Message.Data)
	case p.Channel != t.Channel: // Another channel of the user.
	case p.Pub != nil && p.Pub.Offset > t.pos:
		t.pos = p.Pub.Offset
		t.Event(p.Pub.Offset, p.Pub.Data)
	case p.Subscribe != nil && !t.positioned:
		return t.begin(*p.Subscribe)
	case p.Unsubscribe != nil && t.positioned:
		return terminalError{fmt.Errorf("the log has ended: %s", p.Unsubscribe.Reason)}
	}
	return nil
}
