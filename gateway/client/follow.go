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
	// about a lost connection or missing events. All three run on Follow's goroutine.
	Event  func(seq uint64, event []byte)
	Signal func(signal []byte)
	Note   func(sentence string)
}

// Timeouts and delays of Follow.
const (
	handshakeTimeout = 10 * time.Second
	// pingSlack is the grace period for a late ping. It is long enough for a phone to switch networks.
	pingSlack = 15 * time.Second
	// minBackoff is the initial reconnect delay. The delay doubles up to maxBackoff, with up to 50% jitter
	// added.
	minBackoff = 250 * time.Millisecond
	maxBackoff = 10 * time.Second
)

// terminalError wraps an error that reconnecting cannot fix, and makes Follow return.
type terminalError struct{ error }

// Follow streams the events of a log. If the connection is lost, it reconnects and resumes after the last
// event received. It returns nil when ctx is done, or an error after a permanent failure. It implements
// the Centrifuge protocol directly, because the SDKs do not let the caller choose a starting position.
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
			return err // Do not retry the first attempt, since the URL may be wrong.
		case connected:
			wait, first = minBackoff, false
		}
		t.Note(fmt.Sprintf("%v; reconnecting", err))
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

	positioned  bool // whether epoch and pos are set
	epoch       string
	pos         uint64 // seq of the last event received, initially the starting seq
	readTimeout time.Duration
}

// channelPosition is a channel's position as reported in connect and subscribe messages.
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

// connect opens a connection and reads until it closes, so err is never nil. welcome reports whether the
// server accepted the connection.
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
	defer func() { _ = t.conn.Close() }()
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

// startAt returns the recovery fields of a subscribe request. The first request has no epoch, so Follow
// learns the epoch from the reply and reconnects.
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

// ended converts a read error to a readable one. It returns a terminalError if the close code forbids
// reconnecting.
func ended(err error) error {
	var end *websocket.CloseError
	var net net.Error
	switch {
	case errors.As(err, &end) && (end.Code >= 3500 && end.Code < 4000 || end.Code >= 4500 && end.Code < 5000):
		return terminalError{fmt.Errorf("the server closed the connection: %s (code %d)", end.Text, end.Code)}
	case errors.As(err, &end) && end.Text != "":
		return fmt.Errorf("the server closed the connection: %s", end.Text)
	case errors.As(err, &net) && net.Timeout():
		return errors.New("the server has stopped responding")
	default:
		return errors.New("connection lost")
	}
}

// frame handles one reply or push.
func (t *logTailer) frame(line []byte) (hello bool, err error) {
	var in frame
	if err := json.Unmarshal(line, &in); err != nil {
		return false, terminalError{fmt.Errorf("the URL does not point to a Kith server: %w", err)}
	}
	switch {
	case in.Error != nil:
		return false, t.refused(in.ID, parseError(in.Error.Code, in.Error.Message, in.Error.Temporary))
	case in.Connect != nil:
		t.readTimeout = time.Duration(in.Connect.Ping)*time.Second + pingSlack
		if at, there := in.Connect.Subs[t.Channel]; there {
			return true, t.begin(at)
		}
		// Large conversations require an explicit subscription.
		subscribe := t.startAt()
		subscribe["channel"] = t.Channel
		return true, t.send(map[string]any{"id": 2, "subscribe": subscribe})
	case in.Subscribe != nil:
		return false, t.begin(*in.Subscribe)
	case in.Push != nil:
		return false, t.push(&in)
	default:
		return false, t.send(struct{}{}) // An empty frame is a ping. Reply with a pong.
	}
}

// refused returns the error for a rejected command, wrapped in a terminalError unless it is temporary.
func (t *logTailer) refused(id uint32, err *Error) error {
	if err.Temporary {
		return err
	}
	if id == 2 { // The subscribe command failed.
		return terminalError{&Error{Code: err.Code, Reason: err.Reason, Msg: fmt.Sprintf("log %s does not exist, or you do not have access to it", t.Channel)}}
	}
	return terminalError{err}
}

// begin sets the position from the result of a subscription, and reports any gap to the user.
func (t *logTailer) begin(at channelPosition) error {
	switch {
	case t.positioned && at.Recovered: // The missed events follow.
	case t.positioned && at.Epoch != t.epoch:
		t.Note("the server's store has been replaced, perhaps by a backup: continuing with new events")
		t.epoch, t.pos = at.Epoch, at.Offset
	case t.positioned:
		if at.Offset > t.pos {
			t.Note(fmt.Sprintf("events %d to %d cannot be replayed, because there are too many or they were deleted; use Messages.History to fetch the messages", t.pos+1, at.Offset))
		}
		t.pos = at.Offset
	case t.Since >= 0 && uint64(t.Since) > at.Offset:
		return terminalError{fmt.Errorf("the log ends at event %d; cannot start after event %d", at.Offset, t.Since)}
	case t.Since >= 0 && uint64(t.Since) < at.Offset && !at.Recovered:
		t.positioned, t.epoch, t.pos = true, at.Epoch, uint64(t.Since)
		return t.reconnect()
	default:
		t.positioned, t.epoch, t.pos = true, at.Epoch, at.Offset
	}
	return nil
}

// reconnect closes the connection so that Follow immediately reconnects with the known epoch.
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
	case p.Channel != t.Channel: // Ignore the user's other channels.
	case p.Pub != nil && p.Pub.Offset > t.pos:
		t.pos = p.Pub.Offset
		t.Event(p.Pub.Offset, p.Pub.Data)
	case p.Subscribe != nil && !t.positioned:
		return t.begin(*p.Subscribe)
	case p.Unsubscribe != nil && t.positioned:
		return terminalError{fmt.Errorf("unsubscribed by the server: %s", p.Unsubscribe.Reason)}
	}
	return nil
}
