package main

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/centrifugal/protocol"
	"github.com/gorilla/websocket"
	"google.golang.org/protobuf/encoding/protowire"
)

// socket relays one WebSocket. A frame is one Centrifuge command, reply or push; a message has one or more.
type socket struct {
	*proxy
	client, origin *websocket.Conn
	isJSON         bool
	methods        sync.Map // The methods of unanswered commands, by ID.
	syncTokens     sync.Map // The tokens of unanswered syncs, by ID.
	lastPing       atomic.Pointer[time.Time]

	writing sync.Mutex // Guards batch and writes to client.
	batch   []byte     // The next message to the client. Frames stay batched as the server sent them.
}

func (p *proxy) serveSocket(w http.ResponseWriter, r *http.Request) {
	dialer := websocket.Dialer{Subprotocols: websocket.Subprotocols(r), HandshakeTimeout: *timeout}
	origin, _, err := dialer.Dial(p.server.socketURL()+"?"+r.URL.RawQuery, nil)
	if err != nil {
		http.Error(w, "the server is down", http.StatusBadGateway)
		return
	}
	defer origin.Close()
	upgrader := websocket.Upgrader{Subprotocols: []string{origin.Subprotocol()}}
	client, err := upgrader.Upgrade(w, r, nil)
	if err != nil {
		return
	}
	defer client.Close()
	s := &socket{proxy: p, client: client, origin: origin, isJSON: origin.Subprotocol() != "centrifuge-protobuf"}
	go func() { // Ends when origin is closed.
		var closed *websocket.CloseError
		if errors.As(s.relay(origin, s.onReply), &closed) && closed.Code != websocket.CloseAbnormalClosure {
			p.trace.add("< close %d %s", closed.Code, closed.Text)
			deadline := time.Now().Add(*timeout)
			// Let the client close the connection. Closing it here could discard the close frame.
			if client.WriteControl(websocket.CloseMessage, websocket.FormatCloseMessage(closed.Code, closed.Text), deadline) == nil {
				return
			}
		}
		client.Close()
	}()
	p.trace.add("disconnected: %v", s.relay(client, s.onCommand))
}

// relay passes each frame that it reads to handle, until the connection fails.
func (s *socket) relay(from *websocket.Conn, handle func(frame []byte) error) error {
	for {
		_, data, err := from.ReadMessage()
		for err == nil && len(data) > 0 {
			if s.isCut(s.client.UnderlyingConn()) {
				return errCut // Buffered frames are lost too.
			}
			var frame []byte
			if s.isJSON {
				frame, data, _ = bytes.Cut(data, []byte("\n"))
			} else if body, n := protowire.ConsumeBytes(data); n >= 0 {
				frame = body
				data = data[n:]
			} else {
				return protowire.ParseError(n)
			}
			err = handle(frame)
		}
		if err = cmp.Or(err, s.flush()); err != nil {
			return err
		}
	}
}

var errCut = errors.New("cut by a fault")

func (s *socket) onCommand(frame []byte) error {
	var command protocol.Command
	if err := s.decode(frame, &command); err != nil {
		return err
	}
	method := cmp.Or(command.Rpc.GetMethod(), "other")
	if command.Connect != nil {
		method = "connect"
	} else if command.Subscribe != nil {
		method = "subscribe"
	}
	s.trace.add("> %d %s %#q", command.Id, method, command.Rpc.GetData())
	s.count(method, 1)
	s.inspect(method, frame)
	if method == "Messages.Send" {
		s.locked(func() { s.sends[string(command.Rpc.GetData())] = true })
	}
	if ping := s.lastPing.Load(); ping != nil && method == "Push.SetForeground" {
		select {
		case s.heartbeats <- time.Since(*ping):
		default:
		}
	}
	f := s.fire(method, dropRequest, reject)
	if f == nil && s.isUnavailable(method, command.Rpc.GetData()) {
		f = &fault{Action: reject, Code: "overloaded", Reason: "cluster_unreachable"}
	}
	if f == nil && method == rosterMethod && s.currentLie().hidesEncryption {
		f = &fault{Action: reject, Code: "invalid", Reason: "chat_not_encrypted"}
	}
	switch {
	case f == nil:
		if method == syncMethod {
			frame = s.unwrapToken(&command)
		}
		s.methods.Store(command.Id, method)
		_ = s.write(s.origin, s.appendFrame(nil, frame)) // The reader of origin handles a closed connection.
		return nil
	case f.Action == reject:
		isTemporary := rejections[f.Code].http >= http.StatusTooManyRequests
		failure := &protocol.Error{Code: uint32(rejections[f.Code].socket), Message: f.problem(), Temporary: isTemporary}
		s.deliver(s.encode(&protocol.Reply{Id: command.Id, Error: failure}))
		return nil
	}
	return errCut
}

func (s *socket) onReply(frame []byte) error {
	var reply protocol.Reply
	if err := s.decode(frame, &reply); err != nil {
		return err
	}
	stored, _ := s.methods.LoadAndDelete(reply.Id)
	method, _ := stored.(string)
	if token, ok := s.syncTokens.LoadAndDelete(reply.Id); ok && reply.Rpc != nil && len(s.outage()) > 0 {
		frame = s.partialFrame(&reply, token.(string))
	}
	if method == syncMethod && reply.Rpc != nil && s.isHidingEpochs() {
		frame = s.frameWithoutEpochs(&reply)
	}
	if reply.Rpc != nil && s.currentLie().alter(reply.Rpc, method, s.isJSON) {
		frame = s.encode(&reply)
	}
	if s.isNewer() && (reply.Id != 0 || reply.Push != nil) {
		frame = s.newerFrame(&reply, method)
	}
	if reply.Id == 0 {
		if pub := reply.Push.GetPub(); pub != nil {
			s.trace.add("< event %d in %s", pub.Offset, reply.Push.Channel)
		} else if reply.Push == nil {
			s.trace.add("< ping")
			s.lastPing.Store(new(time.Now()))
		}
		s.deliver(frame)
		return nil
	}
	s.trace.add("< %d %s %s", reply.Id, method, reply.Error.GetMessage())
	repaired := s.nextRepair()
	switch f := s.fire(method, dropReply, holdReply, cutAfterReply); {
	case f == nil:
		s.deliver(frame)
		return nil
	case f.Action == holdReply:
		go func() {
			<-repaired
			s.deliver(frame)
			_ = s.flush() // If the connection was cut, the reply is lost.
		}()
		return nil
	case f.Action == cutAfterReply:
		s.deliver(frame)
		_ = s.flush() // The connection ends either way.
		s.cut(false)
	}
	return errCut
}

func (s *socket) deliver(frame []byte) {
	s.writing.Lock()
	defer s.writing.Unlock()
	s.batch = s.appendFrame(s.batch, frame)
}

func (s *socket) flush() error {
	s.writing.Lock()
	defer s.writing.Unlock()
	batch := s.batch
	s.batch = nil
	if batch == nil {
		return nil
	}
	return s.write(s.client, batch)
}

func (s *socket) appendFrame(batch, frame []byte) []byte {
	if !s.isJSON {
		return protowire.AppendBytes(batch, frame)
	}
	if batch != nil {
		batch = append(batch, '\n')
	}
	return append(batch, frame...)
}

func (s *socket) write(to *websocket.Conn, batch []byte) error {
	if s.isJSON {
		return to.WriteMessage(websocket.TextMessage, batch)
	}
	return to.WriteMessage(websocket.BinaryMessage, batch)
}

func (s *socket) decode(frame []byte, into interface{ UnmarshalCF([]byte) error }) error {
	if s.isJSON {
		return json.Unmarshal(frame, into)
	}
	return into.UnmarshalCF(frame)
}

func (s *socket) encode(message interface{ MarshalCF() ([]byte, error) }) []byte {
	if s.isJSON {
		return []byte(encode(message))
	}
	frame, err := message.MarshalCF()
	if err != nil {
		panic(err)
	}
	return frame
}
