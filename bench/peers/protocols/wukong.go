package protocols

import (
	"bytes"
	"encoding/binary"
	"strconv"

	"kith/loadtest/simclient"
)

// WuKong is a client of WuKongIM's binary protocol, for a server that does not encrypt. It does not receive its own messages.
//
// A busy server sends the messages of one sender out of order, and its own clients sort them. So this one holds a message back until
// those before it have come. It goes by the sender's numbers: by the server's seqs, some were still out of order.
type WuKong struct {
	Name    string
	Channel string // the other person, or the group
	Group   bool

	senders map[string]*queue // by name
	scratch []byte
}

// A queue has the messages of a sender that have come too early. The messages in flight bound them.
type queue struct {
	next  uint64
	early map[uint64][]byte
}

// The types of packets.
const (
	wukongConnect = iota + 1
	wukongConnected
	wukongSend
	wukongSent
	wukongReceive
	wukongReceived
)

const (
	wukongVersion   = 5
	wukongPlain     = 1 << 4 // in the settings of a message
	wukongSuccess   = 1
	wukongToPerson  = 1
	wukongToGroup   = 2
	wukongIDAndSeq  = 8 + 4 // bytes
	wukongTimeBytes = 8
)

// Hello implements simclient.PeerProtocol.
func (w *WuKong) Hello() []byte {
	w.senders = map[string]*queue{}
	const app = 0 // the kind of device
	body := appendString(appendString(appendString([]byte{wukongVersion, app}, "load"), w.Name), "")
	body = appendString(append(body, make([]byte, wukongTimeBytes)...), "") // No clock, and no key.
	return packet(wukongConnect<<4, body)
}

// AppendMessage implements simclient.PeerProtocol.
func (w *WuKong) AppendMessage(dst []byte, n uint64, text []byte) []byte {
	body := binary.BigEndian.AppendUint32(append(w.scratch[:0], wukongPlain), uint32(n))
	// The server indexes a message by this string, so it must be unique, like Kith's request id.
	const sizeAt = 1 + 4
	body = strconv.AppendUint(append(append(append(body, 0, 0), w.Name...), '-'), n, 10)
	binary.BigEndian.PutUint16(body[sizeAt:], uint16(len(body)-sizeAt-2))
	kind := byte(wukongToPerson)
	if w.Group {
		kind = wukongToGroup
	}
	body = append(appendString(body, w.Channel), kind, 0, 0, 0, 0) // It does not expire.
	w.scratch = appendString(body, "")                             // It has no signature.
	return append(append(appendHead(dst, wukongSend<<4, len(w.scratch)+len(text)), w.scratch...), text...)
}

// Read implements simclient.PeerProtocol.
func (w *WuKong) Read(b []byte, e simclient.PeerHandler) (int, error) {
	first, body, n := nextPacket(b)
	if n == 0 {
		return 0, nil
	}
	switch first >> 4 {
	case wukongReceive:
		body.take(1)  // settings
		body.string() // signature
		sender := body.string()
		body.string()         // channel
		body.take(1 + 4)      // its kind, and when the message expires
		name := body.string() // as AppendMessage has made it
		id := body.take(wukongIDAndSeq)
		if body.take(4); !body.truncated { // its time
			w.scratch = append(appendHead(w.scratch[:0], wukongReceived<<4, len(id)), id...) // Else the server repeats it.
			e.Send(w.scratch)
			return n, w.inOrder(sender, number(name[bytes.LastIndexByte(name, '-')+1:]), body.rest, e)
		}
	case wukongSent:
		body.take(8) // the server's id
		own := body.number(4)
		if body.take(4); body.number(1) == wukongSuccess { // its seq
			return n, e.Acked(own)
		}
	case wukongConnected:
		if body.take(int(first&1) + wukongTimeBytes); body.number(1) == wukongSuccess { // The flag says that a version comes first.
			return n, e.Ready()
		}
	}
	return n, unexpected(b[:n])
}

// inOrder passes on the nth message of a sender, and those that have waited for it. One that comes again is passed on at once, for the
// oracle to count.
func (w *WuKong) inOrder(sender []byte, n uint64, text []byte, e simclient.PeerHandler) error {
	q := w.senders[string(sender)]
	if q == nil {
		q = &queue{early: map[uint64][]byte{}}
		w.senders[string(sender)] = q
	}
	if n > q.next && q.early[n] == nil {
		q.early[n] = bytes.Clone(text)
		return nil
	}
	if n != q.next {
		return e.Received(text)
	}
	for ; text != nil; text = q.early[q.next] {
		delete(q.early, q.next)
		q.next++
		if err := e.Received(text); err != nil {
			return err
		}
	}
	return nil
}
