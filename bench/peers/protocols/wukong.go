package protocols

import (
	"bytes"
	"encoding/binary"
	"strconv"

	"kith.example/loadtest/simclient"
)

// WuKong is a client for WuKongIM's binary protocol with encryption disabled. It does not receive its own
// messages.
//
// Under load, the server delivers a sender's messages out of order and relies on clients to sort them.
// This client therefore buffers early messages. It sorts by the sender's numbering, because the server's
// seqs did not always match the send order.
type WuKong struct {
	Name     string
	Channels []WuKongChannel

	senders map[string]*queue // by client ID, without the counter
	scratch []byte
}

// A WuKongChannel is the destination of a message.
type WuKongChannel struct {
	ID    string // recipient or group name
	Group bool
}

// A queue buffers one sender's out-of-order messages in one channel. The in-flight limit caps its size.
type queue struct {
	next  uint64
	early map[uint64][]byte
}

// Packet types.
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
	wukongPlain     = 1 << 4 // message setting: no encryption
	wukongSuccess   = 1
	wukongToPerson  = 1
	wukongToGroup   = 2
	wukongIDAndSeq  = 8 + 4 // bytes
	wukongTimeBytes = 8
)

// Hello implements simclient.PeerProtocol.
func (w *WuKong) Hello() []byte {
	w.senders = map[string]*queue{}
	const app = 0 // device type
	body := appendString(appendString(appendString([]byte{wukongVersion, app}, "load"), w.Name), "")
	body = appendString(append(body, make([]byte, wukongTimeBytes)...), "") // Zero timestamp, empty client key.
	return packet(wukongConnect<<4, body)
}

// AppendMessage implements simclient.PeerProtocol.
func (w *WuKong) AppendMessage(dst []byte, n uint64, text []byte) []byte {
	body := binary.BigEndian.AppendUint32(append(w.scratch[:0], wukongPlain), uint32(n))
	// The server indexes a message by this string, so it must be unique, like Kith's request id.
	const sizeAt = 1 + 4
	body = append(append(body, 0, 0), w.Name...)
	channels := uint64(len(w.Channels))
	if channels > 1 {
		body = strconv.AppendUint(append(body, '.'), n%channels, 10)
	}
	body = strconv.AppendUint(append(body, '-'), n/channels, 10)
	binary.BigEndian.PutUint16(body[sizeAt:], uint16(len(body)-sizeAt-2))
	to := destination(w.Channels, n)
	kind := byte(wukongToPerson)
	if to.Group {
		kind = wukongToGroup
	}
	body = append(appendString(body, to.ID), kind, 0, 0, 0, 0) // No expiry.
	w.scratch = appendString(body, "")                         // No signature.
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
		body.take(1)          // settings
		body.string()         // signature
		body.string()         // sender
		body.string()         // channel
		body.take(1 + 4)      // channel type and expiry
		name := body.string() // client ID from AppendMessage
		id := body.take(wukongIDAndSeq)
		body.take(4)
		if !body.truncated { // timestamp
			w.scratch = append(appendHead(w.scratch[:0], wukongReceived<<4, len(id)), id...) // Ack to prevent redelivery.
			e.Send(w.scratch)
			counterAt := bytes.LastIndexByte(name, '-') + 1
			return n, w.inOrder(name[:counterAt], number(name[counterAt:]), body.rest, e)
		}
	case wukongSent:
		body.take(8) // server message ID
		own := body.number(4)
		body.take(4)
		if body.number(1) == wukongSuccess { // Skip the seq.
			return n, e.Acked(own)
		}
	case wukongConnected:
		body.take(int(first&1) + wukongTimeBytes)
		if body.number(1) == wukongSuccess { // Bit 0 indicates a version byte.
			return n, e.Ready()
		}
	}
	return n, unexpected(b[:n])
}

// inOrder delivers a sender's messages in order, buffering any that arrive early. Duplicates are delivered
// immediately so that the oracle counts them.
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
