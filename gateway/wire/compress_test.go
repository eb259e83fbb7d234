package wire

import (
	"bytes"
	"compress/flate"
	"compress/gzip"
	"io"
	"strings"
	"testing"

	"kith.example/actors/pb"
)

// syncPageWith returns a sync response in which each chat's last message and draft have the given text.
func syncPageWith(t testing.TB, texts ...string) *pb.SyncResponse {
	page := &pb.SyncResponse{Token: "token"}
	for i := range 100 {
		text := texts[i%len(texts)]
		body, err := (&pb.MessageSent{Content: pb.TextContent(text)}).MarshalVT()
		if err != nil {
			t.Fatal(err)
		}
		page.Dialogs = append(page.Dialogs, &pb.SyncedDialog{
			Dialog: &pb.DialogItem{
				ConversationId: uint64(i), Peer: "a-long-user-id", JoinedAt: 1e12,
				Settings: &pb.DialogSettings{Draft: &pb.Draft{Text: text}}, State: &pb.DialogState{},
			},
			Events: []*pb.Event{
				{Type: bodies().byName["MessageSent"], Seq: 1, At: 1e12, By: "a-long-user-id", Body: body},
				{Type: bodies().byName["MessageSent"], Seq: 2, Body: []byte("\xffdamaged")},
				{Type: 0xffff, Seq: 3, Body: []byte(text)},
			},
			Hidden: []uint64{1, 2},
		})
	}
	return page
}

var webSocketDialects = []Dialect{{JSON, JSONPayload}, {Protobuf, JSONPayload}, {Protobuf, ProtoPayload}}

func compressedFrame(t testing.TB, d Dialect, page *pb.SyncResponse) []byte {
	frame, _, err := d.AppendResultFrame(nil, 300, page, true)
	if err != nil || frame[0]&compressedBit == 0 {
		t.Fatalf("%v: the frame is not compressed (error %v)", d, err)
	}
	return frame
}

func TestCompress_RoundTrip(t *testing.T) {
	page := syncPageWith(t, `"},{\`, "Привет\n", "")
	for _, d := range webSocketDialects {
		want, _ := d.AppendResult(nil, 300, page)
		frame := compressedFrame(t, d, page)
		got, _, err := new(Inflater).Inflate(Message{Op: d.Protocol.Opcode(), Data: frame[commonHeader:]}, len(want), len(want))
		if err != nil || !bytes.Equal(got.Data, want) || len(frame) > len(want)*2/3 {
			t.Errorf("%v: %d bytes were compressed to %d, and restored to %d (error %v)", d, len(want), len(frame), len(got.Data), err)
		}

		body, _ := d.Payload.Append(nil, page)
		r, err := gzip.NewReader(bytes.NewReader(d.Payload.Gzip(body, page)))
		if err != nil {
			t.Fatal(err)
		}
		if got, err := io.ReadAll(r); err != nil || !bytes.Equal(got, body) {
			t.Errorf("%v: gzip does not restore the body (error %v)", d, err)
		}
	}
}

func TestCompress_SizeDoesNotRevealSecret(t *testing.T) {
	const secret = "Code is 481516"
	for _, d := range webSocketDialects {
		want := len(compressedFrame(t, d, syncPageWith(t, secret, "qwertyuiopasdf")))
		for _, guess := range []string{secret, "Code is 480000", "a-long-user-id", strings.Repeat("4", len(secret))} {
			if got := len(compressedFrame(t, d, syncPageWith(t, secret, guess))); got != want {
				t.Errorf("%v: %d bytes with the guess %q, and %d with unrelated text", d, got, guess, want)
			}
		}
	}
}

func TestInflate_StopsAtTooManyBlocks(t *testing.T) {
	var data bytes.Buffer
	w, _ := flate.NewWriter(&data, flate.BestSpeed) // The level is valid, and writes to a buffer cannot fail.
	for range 10 * maxBlocks {
		_, _ = w.Write([]byte("a"))
		_ = w.Flush()
	}
	var inflater Inflater
	for range 2 { // The second message reuses the reader.
		_, cost, err := inflater.Inflate(Message{Op: Text, Data: data.Bytes()[:data.Len()-4]}, MaxMessageBytes, MaxMessageBytes)
		if e, ok := err.(*Error); !ok || !e.TooLarge || cost < maxBlocks*blockCost/2 || cost > 2*maxBlocks*blockCost {
			t.Errorf("Inflate returned the cost %d and the error %v", cost, err)
		}
	}
}

func TestOffersDeflate(t *testing.T) {
	for header, want := range map[string]bool{
		"permessage-deflate":                                                true,
		"permessage-deflate; client_max_window_bits":                        true,
		"permessage-deflate; server_max_window_bits=10":                     false,
		"permessage-deflate; server_max_window_bits=10, permessage-deflate": true,
		"x-webkit-deflate-frame":                                            false,
	} {
		if got := offersDeflate(header); got != want {
			t.Errorf("offersDeflate(%q) = %t", header, got)
		}
	}
}

func BenchmarkCompress(b *testing.B) {
	page := syncPageWith(b, "See you at the station at six")
	for name, compress := range map[string]bool{"off": false, "on": true} {
		b.Run(name, func(b *testing.B) {
			var frame []byte
			for b.Loop() {
				frame, _, _ = Dialect{}.AppendResultFrame(frame[:0], 1, page, compress)
			}
			b.ReportMetric(float64(len(frame)), "bytes/frame")
		})
	}
}
