package protocols

import (
	"bytes"
	"fmt"
	"strconv"

	"kith.example/gateway/wire"
	"kith.example/loadtest/simclient"
)

// Tinode is a Tinode client that uses JSON over WebSocket and attaches to one topic. It neither receives
// its own messages nor sends receipts.
type Tinode struct {
	APIKey, Token, Topic string

	scratch []byte
}

// TinodeHi is the first request on each connection.
const TinodeHi = `{"hi":{"id":"hi","ver":"0.25"}}`

// Hello implements simclient.PeerProtocol.
func (t *Tinode) Hello() []byte { return upgrade("/v0/channels?apikey="+t.APIKey, "") }

// AppendMessage implements simclient.PeerProtocol. The oracle's texts never need escaping.
func (t *Tinode) AppendMessage(dst []byte, n uint64, text []byte) []byte {
	b := strconv.AppendUint(append(t.scratch[:0], `{"pub":{"id":"`...), n, 10)
	b = append(append(append(b, `","topic":"`...), t.Topic...), `","noecho":true,"content":"`...)
	t.scratch = append(append(b, text...), `"}}`...)
	return appendSocketFrame(dst, wire.Text, t.scratch)
}

// Read implements simclient.PeerProtocol.
func (t *Tinode) Read(b []byte, e simclient.PeerHandler) (int, error) { return readSocket(t, b, e) }

func (t *Tinode) opened(e simclient.PeerHandler) {
	e.Send(appendSocketFrame(nil, wire.Text, []byte(TinodeHi)))
	e.Send(appendSocketFrame(nil, wire.Text, fmt.Appendf(nil, `{"login":{"id":"login","scheme":"token","secret":%q}}`, t.Token)))
	t.attach(e)
}

func (t *Tinode) attach(e simclient.PeerHandler) {
	e.Send(appendSocketFrame(nil, wire.Text, fmt.Appendf(nil, `{"sub":{"id":"sub","topic":%q}}`, t.Topic)))
}

// message handles one server message. It relies on the order of the server's JSON keys.
func (t *Tinode) message(b []byte, e simclient.PeerHandler) error {
	if bytes.HasPrefix(b, []byte(`{"data":`)) {
		return e.Received(between(b, `"content":"`, `"`))
	}
	if bytes.HasPrefix(b, []byte(`{"pres":`)) {
		return nil
	}
	const accepted, firstRefusal, stillLoading = 202, 300, 503
	id := between(b, `{"ctrl":{"id":"`, `"`)
	code := number(between(b, `"code":`, `,`))
	switch {
	case string(id) == "sub" && code == stillLoading: // The topic is still loading for another user.
		t.attach(e)
		return nil
	case code == 0 || code >= firstRefusal:
		return unexpected(b)
	case string(id) == "sub":
		return e.Ready()
	case code == accepted:
		return e.Acked(number(id))
	}
	return nil
}

// between returns the bytes between the first begin and the following end, or nil.
func between(b []byte, begin, end string) []byte {
	_, b, _ = bytes.Cut(b, []byte(begin))
	if b, _, found := bytes.Cut(b, []byte(end)); found {
		return b
	}
	return nil
}
