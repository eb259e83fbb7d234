package wire

import (
	"bytes"
	"errors"
	"slices"
	"strings"
	"testing"
)

// decodeChunks gives a stream to a Decoder in chunks. It returns the ids of the skipped message's
// commands, the message after it, and the maximum number of bytes that the Decoder held
// meanwhile.
func decodeChunks(t *testing.T, p Protocol, stream []byte, chunk int) (ids []uint32, after []byte, kept int) {
	t.Helper()
	var d Decoder
	var held []byte
	for stream = bytes.Clone(stream); len(stream) > 0; {
		n := min(chunk, len(stream))
		held = append(held, stream[:n]...)
		stream = stream[n:]
		for {
			var m Message
			var n int
			var err error
			if p == Stream {
				m.Data, n, err = d.NextDelimited(held, testLimit, MaxSkippedBytes)
			} else {
				m, n, err = d.Next(held, testLimit, MaxSkippedBytes)
			}
			var large *OversizeError
			if err != nil && !errors.As(err, &large) {
				t.Fatalf("%v in chunks of %d: %v", p, chunk, err)
			}
			if large != nil {
				ids = append(ids, large.IDs...)
			}
			if m.Op != Ping {
				after = append(after, m.Data...)
			}
			held = held[n:]
			if n == 0 {
				break
			}
		}
		kept = max(kept, len(held)+d.Buffered())
	}
	return ids, after, kept
}

// TestSkip_OversizeMessages checks that the decoder keeps only the command ids of a
// message that is too large, no matter how it is split, and reads the message after it.
func TestSkip_OversizeMessages(t *testing.T) {
	paste := []byte(`{"conversation_id":5,"id":77,"content":{"text":{"text":"` + strings.Repeat(`\"id\":8,{[ \\`, 9000) + `"}}}`)
	for _, p := range []Protocol{JSON, Protobuf, Stream} {
		large := must(appendCommand(nil, p, rpc(300, "Messages.Send", paste)))
		small := must(appendCommand(nil, p, rpc(301, "Messages.Send", []byte(`{}`))))
		both := slices.Concat(large, p.Join(nil), small)
		streams := map[string][]byte{"whole": slices.Concat(sent(p, large), sent(p, small))}
		want := map[string][]uint32{"whole": {300}}
		if p != Stream {
			streams["with another command"] = slices.Concat(sent(p, both), sent(p, small))
			want["with another command"] = []uint32{300, 301}
			var fragments []byte
			for part := range slices.Chunk(large, 700) {
				op := Continuation
				if fragments == nil {
					op = p.Opcode()
				}
				fragments = slices.Concat(fragments, clientFrame(op, false, part), clientFrame(Ping, true, []byte("p")))
			}
			streams["in fragments"] = slices.Concat(fragments, clientFrame(Continuation, true, nil), sent(p, small))
			want["in fragments"] = []uint32{300}
		}
		for name, stream := range streams {
			for _, chunk := range []int{1, 7, 1000, len(stream)} {
				ids, after, kept := decodeChunks(t, p, stream, chunk)
				if !slices.Equal(ids, want[name]) || !bytes.Equal(after, small) {
					t.Errorf("%v %s in chunks of %d: the ids are %v, want %v; the next message is %q", p, name, chunk, ids, want[name], after)
				}
				if kept > 2*testLimit+chunk {
					t.Errorf("%v %s in chunks of %d: %d bytes were kept", p, name, chunk, kept)
				}
			}
		}
	}
}

// SDKs write the members of a command in any order. jsonIDScanner must find the same id as
// the parser.
func TestSkip_FindsSameIDsAsParser(t *testing.T) {
	pad := strings.Repeat(" ", testLimit)
	for _, message := range []string{
		`{"rpc":{"id":5,"data":{"id":6}},"id":7}`,
		`{ "id" : 8 , "rpc" : {} }`,
		`{"idx":1,"i":2,"id":9,"rpc":{"data":[1,{"id":2}]}}`,
		`{"id":4294967295}`,
		"{\"id\":1}\n{\"rpc\":{\"data\":\"}\"},\"id\":2}\n",
	} {
		var want []uint32
		for _, c := range must(commands(JSON, []byte(message))) {
			want = append(want, c.Id)
		}
		if got, _, _ := decodeChunks(t, JSON, text(message+pad), 9); !slices.Equal(got, want) {
			t.Errorf("%s: the ids are %v, want %v", message, got, want)
		}
	}
}

func TestSkip_ClosesConnectionWithoutIDs(t *testing.T) {
	pad := strings.Repeat(" ", testLimit)
	many := strings.Repeat(`{"id":1}`+"\n", MaxCommands+1)
	for name, stream := range map[string][]byte{
		"no id":             text(`{"rpc":{}}` + pad),
		"no JSON":           text("hello" + pad),
		"no protobuf":       clientFrame(Binary, true, bytes.Repeat([]byte{0xff}, 2*testLimit)),
		"too many commands": text(many),
		"above 1 MiB":       clientFrame(Text, false, make([]byte, MaxSkippedBytes+1))[:20],
		"empty fragments":   slices.Concat(begin(Text, `{"id":1}`), bytes.Repeat(more(""), 5000), last("")),
		"fragments above it": slices.Concat(begin(Text, pad+pad), bytes.Repeat(more(""), MaxSkippedBytes/6),
			more(strings.Repeat(" ", testLimit))),
	} {
		var d Decoder
		var refusal *Error
		_, _, err := d.Next(stream, testLimit, MaxSkippedBytes)
		if !errors.As(err, &refusal) {
			t.Errorf("%s: %v, want an error that ends the connection", name, err)
		}
	}
}

// A client may cut a text in the middle of an emoji. At most the request with that text may
// fail.
func TestCommands_AcceptLoneSurrogate(t *testing.T) {
	for name, c := range map[string]struct {
		p       Protocol
		message []byte
	}{
		"JSON":     {JSON, []byte(`{"id":3,"rpc":{"method":"Messages.Send\ud83c","data":{"a\udc00":"party \ud83c"}}}`)},
		"protobuf": {Protobuf, must(appendCommand(nil, Protobuf, rpc(3, "Messages.Send\xed\xa0\xbc", []byte("party \xed\xa0\xbc"))))},
	} {
		got, err := commands(c.p, c.message)
		if err != nil || len(got) != 1 || got[0].Id != 3 || !strings.HasPrefix(got[0].Rpc.Method, "Messages.Send\uFFFD") {
			t.Errorf("%s is read as %v, %v", name, got, err)
		}
	}
	_, err := commands(JSON, []byte(`{"id":3,"rpc":{"method":"\ud83"}}`))
	if err == nil {
		t.Error("a broken escape is read")
	}
}
