package simclient

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"errors"

	"github.com/centrifugal/protocol"
	"google.golang.org/protobuf/encoding/protowire"
)

// Field numbers of github.com/centrifugal/protocol, client.proto, and of Kith's own
// messages.
const (
	replyID, replyError, replyPush, replyRPC = 1, 2, 4, 13

	errorCode, errorMessage = 1, 2
	resultData              = 1

	pushChannel, pushPublication, pushSignal = 2, 4, 8
	publicationData, publicationOffset       = 4, 6

	eventType, eventBody                  = 1, 5
	editedSeq, editedMessage              = 1, 2
	sentContent                           = 1
	contentText                           = 1
	textText                              = 1
	contentEncrypted, encryptedCiphertext = 16, 1

	// MessageSent is the number of the event MessageSent.
	MessageSent = 0x10
	// messageEdited is the number of the event MessageEdited.
	messageEdited = 0x11
)

var errCut = errors.New("truncated message from the server")

// A field is a field of a protobuf message.
type field struct {
	number protowire.Number
	n      uint64
	value  []byte
}

// next parses the first field of the protobuf message b.
func next(b []byte) (f field, rest []byte, err error) {
	number, kind, size := protowire.ConsumeTag(b)
	if size < 0 {
		return f, nil, errCut
	}
	f.number = number
	b = b[size:]
	switch kind {
	case protowire.BytesType:
		f.value, size = protowire.ConsumeBytes(b)
	case protowire.VarintType:
		f.n, size = protowire.ConsumeVarint(b)
	default:
		size = protowire.ConsumeFieldValue(number, kind, b)
	}
	if size < 0 {
		return f, nil, errCut
	}
	return f, b[size:], nil
}

// find returns a field of a message, or the zero field if the message does not have it.
func find(b []byte, number protowire.Number) (f field, err error) {
	for len(b) > 0 {
		if f, b, err = next(b); err != nil || f.number == number {
			return f, err
		}
	}
	return field{}, nil
}

// within returns the value at a path of nested messages, or nil if there is none.
func within(b []byte, path ...protowire.Number) (value []byte, err error) {
	for _, number := range path {
		f, err := find(b, number)
		if err != nil || f.value == nil {
			return nil, err
		}
		b = f.value
	}
	return b, nil
}

// readProtobuf reads a message of length-prefixed replies.
func readProtobuf(b []byte, h Handler) error {
	for len(b) > 0 {
		size, head := binary.Uvarint(b)
		if head <= 0 || uint64(len(b)-head) < size {
			return errCut
		}
		if err := readReply(b[head:head+int(size)], h); err != nil {
			return err
		}
		b = b[head+int(size):]
	}
	return nil
}

// readReply reads one reply. An empty one is a ping.
func readReply(b []byte, h Handler) error {
	if len(b) == 0 {
		h.Pinged()
		return nil
	}
	id := uint32(0)
	whole := b
	for len(b) > 0 {
		f, rest, err := next(b)
		if err != nil {
			return err
		}
		switch f.number {
		case replyID:
			id = uint32(f.n)
		case replyPush:
			return readPush(f.value, whole, h)
		case replyError:
			code, err := find(f.value, errorCode)
			if err != nil {
				return err
			}
			sentence, err := within(f.value, errorMessage)
			if err != nil {
				return err
			}
			return h.Refused(id, uint32(code.n), sentence)
		case replyRPC:
			data, err := within(f.value, resultData)
			if err != nil {
				return err
			}
			return readResult(id, data, h)
		}
		b = rest
	}
	return readWhole(whole, h)
}

func readWhole(b []byte, h Handler) error {
	r := &protocol.Reply{}
	if err := r.UnmarshalCF(b); err != nil {
		return err
	}
	return readRare(r, h)
}

// readResult reads the result of a call. The result of Messages.Send begins with the
// seq.
func readResult(id uint32, data []byte, h Handler) error {
	if id < FirstID {
		return h.Replied(id, data)
	}
	f, err := find(data, 1)
	if err != nil {
		return err
	}
	return h.Acked(id, f.n)
}

// readPush reads the push in a reply.
func readPush(b, reply []byte, h Handler) error {
	var channel []byte
	for len(b) > 0 {
		f, rest, err := next(b)
		if err != nil {
			return err
		}
		switch f.number {
		case pushChannel:
			channel = f.value
		case pushPublication:
			return readPublication(channel, f.value, h)
		case pushSignal:
			return nil
		}
		b = rest
	}
	return readWhole(reply, h)
}

func readPublication(channel, b []byte, h Handler) error {
	var seq uint64
	var event []byte
	for len(b) > 0 {
		f, rest, err := next(b)
		if err != nil {
			return err
		}
		switch f.number {
		case publicationOffset:
			seq = f.n
		case publicationData:
			event = f.value
		}
		b = rest
	}
	kind, err := find(event, eventType)
	if kind.n == messageEdited {
		return readEdit(channel, seq, event, h)
	}
	if err != nil || kind.n != MessageSent {
		return errors.Join(err, h.Received(channel, seq, nil))
	}
	text, err := within(event, eventBody, sentContent, contentText, textText)
	if err == nil && text == nil {
		text, err = within(event, eventBody, sentContent, contentEncrypted, encryptedCiphertext)
	}
	if err != nil {
		return err
	}
	return h.Received(channel, seq, orEmpty(text))
}

func readEdit(channel []byte, seq uint64, event []byte, h Handler) error {
	body, err := within(event, eventBody)
	if err != nil {
		return err
	}
	target, err := find(body, editedSeq)
	if err != nil {
		return err
	}
	text, err := within(body, editedMessage, sentContent, contentText, textText)
	if err != nil {
		return err
	}
	return h.Edited(channel, seq, target.n, text)
}

// orEmpty converts nil to an empty slice, because a nil text denotes an event that is not a message.
func orEmpty(text []byte) []byte {
	if text == nil {
		return []byte{}
	}
	return text
}

// readJSON reads newline-delimited replies. It relies on the server's JSON key order, which the tests of
// package wire enforce.
func readJSON(b []byte, h Handler) error {
	for len(b) > 0 {
		line, rest, _ := bytes.Cut(b, []byte{'\n'})
		if err := readLine(line, h); err != nil {
			return err
		}
		b = rest
	}
	return nil
}

func readLine(b []byte, h Handler) error {
	if len(b) == len(`{}`) {
		h.Pinged()
		return nil
	}
	if rest, ok := bytes.CutPrefix(b, []byte(`{"push":{"channel":"`)); ok {
		channel, rest, _ := bytes.Cut(rest, []byte{'"'})
		if event, ok := bytes.CutPrefix(rest, []byte(`,"pub":{"data":`)); ok {
			return readLinePublication(channel, event, h)
		}
	}
	rest, ok := bytes.CutPrefix(b, []byte(`{"id":`))
	if !ok {
		return readWholeLine(b, h)
	}
	id := uint32(digits(rest))
	rest = bytes.TrimLeft(rest, "0123456789")
	if !bytes.HasPrefix(rest, []byte(`,"rpc":`)) {
		return readWholeLine(b, h)
	}
	_, data, _ := bytes.Cut(rest, []byte(`"data":`))
	data = bytes.TrimSuffix(data, []byte(`}}`))
	if id < FirstID {
		return h.Replied(id, data)
	}
	_, seq, _ := bytes.Cut(data, []byte(`"seq":`))
	return h.Acked(id, digits(seq))
}

func readWholeLine(b []byte, h Handler) error {
	r := &protocol.Reply{}
	if err := json.Unmarshal(b, r); err != nil {
		return err
	}
	return readRare(r, h)
}

// readLinePublication reads a JSON publication. event is the rest of the line, starting at the data
// field's value.
func readLinePublication(channel, event []byte, h Handler) error {
	at := bytes.LastIndex(event, []byte(`,"offset":`))
	if at < 0 {
		return nil
	}
	seq := digits(event[at+len(`,"offset":`):])
	switch {
	case bytes.HasPrefix(event, []byte(`{"type":"MessageSent"`)):
		return h.Received(channel, seq, orEmpty(lineText(event)))
	case bytes.HasPrefix(event, []byte(`{"type":"MessageEdited"`)):
		_, target, _ := bytes.Cut(event, []byte(`"body":{"seq":`))
		return h.Edited(channel, seq, digits(target), lineText(event))
	}
	return h.Received(channel, seq, nil)
}

// lineText returns the text or ciphertext of the message in a JSON event.
func lineText(event []byte) []byte {
	_, text, plain := bytes.Cut(event, []byte(`"text":{"text":"`))
	if !plain {
		_, text, _ = bytes.Cut(event, []byte(`"ciphertext":"`))
	}
	text, _, _ = bytes.Cut(text, []byte{'"'}) // The oracle's texts contain no escapes.
	return text
}

// digits parses the leading decimal digits of b.
func digits(b []byte) (n uint64) {
	for _, c := range b {
		if c < '0' || c > '9' {
			break
		}
		n = n*10 + uint64(c-'0')
	}
	return n
}
