package protocols

import (
	"encoding/json"
	"fmt"
	"os"
	"strconv"
	"strings"
	"testing"

	"kith.example/loadtest/simclient"
)

// transcript records a client's actions in the format of the files in testdata.
type transcript struct{ lines []string }

func (tr *transcript) add(format string, args ...any) error {
	tr.lines = append(tr.lines, fmt.Sprintf(format, args...))
	return nil
}

func (tr *transcript) Send(b []byte)              { _ = tr.add("client %q", b) } // add never fails.
func (tr *transcript) Ready() error               { return tr.add("ready") }
func (tr *transcript) Acked(n uint64) error       { return tr.add("acked %d", n) }
func (tr *transcript) Received(text []byte) error { return tr.add("heard %q", text) }

// Each file in testdata records the start of a connection to the real server, in the version that README.md names. The
// first line has the client's fields. The test replays the "server" and "send" lines, and the client must produce all
// other lines.
func TestClients_MatchRecordedSessions(t *testing.T) {
	for name, client := range map[string]simclient.PeerProtocol{
		"centrifugo": &Centrifugo{}, "ejabberd": &XMPP{}, "ejabberd-room": &XMPP{}, "mosquitto": &MQTT{}, "nats": &NATS{},
		"tinode": &Tinode{}, "wukongim": &WuKong{}, "wukongim-group": &WuKong{},
	} {
		t.Run(name, func(t *testing.T) {
			text, err := os.ReadFile("testdata/" + name + ".txt")
			if err != nil {
				t.Fatal(err)
			}
			fields, want, _ := strings.Cut(strings.TrimSpace(string(text)), "\n")
			if err := json.Unmarshal([]byte(fields), client); err != nil {
				t.Fatal(err)
			}
			if got := play(t, client, want); got != want {
				t.Errorf("the connection is\n%s\nwant\n%s", got, want)
			}
		})
	}
}

// play gives the client each frame of the server byte by byte, as a slow network would.
func play(t *testing.T, client simclient.PeerProtocol, recording string) string {
	l := &transcript{}
	sent := uint64(0)
	l.Send(client.Hello())
	for line := range strings.SplitSeq(recording, "\n") {
		verb, quoted, _ := strings.Cut(line, " ")
		if verb != "send" && verb != "server" {
			continue
		}
		b, err := strconv.Unquote(quoted)
		if err != nil {
			t.Fatalf("%s: %v", line, err)
		}
		l.lines = append(l.lines, line)
		if verb == "send" {
			l.Send(client.AppendMessage(nil, sent, []byte(b)))
			sent++
			continue
		}
		for size := range len(b) {
			if n, err := client.Read([]byte(b[:size]), l); n != 0 || err != nil {
				t.Fatalf("Read(%q) = %d, %v, want it to wait for the rest", b[:size], n, err)
			}
		}
		if n, err := client.Read([]byte(b+b), l); n != len(b) || err != nil {
			t.Fatalf("Read(%q) and more = %d, %v, want %d", b, n, err, len(b))
		}
	}
	return strings.Join(l.lines, "\n")
}

func TestClients_RefusalIsNotAck(t *testing.T) {
	socket := func(op byte, payload string) string { return string([]byte{0x80 | op, byte(len(payload))}) + payload }
	for name, c := range map[string]struct {
		client simclient.PeerProtocol
		frame  string
	}{
		"NATS, a full stream":     {&NATS{Subjects: []string{"c0.a"}, unacked: []uint64{0}}, "MSG r.a 2 22\r\n{\"error\":{\"code\":503}}\r\n"},
		"NATS, a wrong token":     {&NATS{}, "-ERR 'Authorization Violation'\r\n"},
		"MQTT, over the quota":    {&MQTT{unacked: []uint64{0}}, "\x40\x03\x00\x01\x97"},
		"MQTT, another message":   {&MQTT{unacked: []uint64{0}}, "\x40\x02\x00\x02"},
		"MQTT, at most once":      {&MQTT{}, "\x90\x04\x00\x01\x00\x00"},
		"MQTT, a cut message":     {&MQTT{}, "\x32\x03\x00\x09a"},
		"WuKongIM, not a member":  {&WuKong{}, "\x40\x11" + strings.Repeat("\x00", 16) + "\x03"},
		"WuKongIM, a wrong token": {&WuKong{}, "\x21\x0a\x05" + strings.Repeat("\x00", 8) + "\x02"},
		"Centrifugo, no right":    {&Centrifugo{}, socket(2, "\x06\x08\x02\x12\x02\x08\x67")},
		"Centrifugo, closed":      {&Centrifugo{}, socket(8, "\x0d\xacinvalid token")},
		"Tinode, not attached":    {&Tinode{}, socket(1, `{"ctrl":{"id":"0","code":409,"text":"must attach first"}}`)},
		"Tinode, a wrong key":     {&Tinode{}, "HTTP/1.1 403 Forbidden\r\n\r\n"},
		"XMPP, not in the room":   {&XMPP{Room: true}, "<message type='error'><body>a</body><error code='406'/></message>"},
		"XMPP, a wrong password":  {&XMPP{}, "<failure xmlns='urn:ietf:params:xml:ns:xmpp-sasl'><not-authorized/></failure>"},
		"XMPP, the end of it all": {&XMPP{}, "</stream:stream>"},
	} {
		l := &transcript{}
		if _, err := c.client.Read([]byte(c.frame), l); err == nil || l.lines != nil {
			t.Errorf("%s: Read = %v and did %q, want only an error", name, err, l.lines)
		}
	}
}

func TestWuKong_ReordersWithoutHidingMessages(t *testing.T) {
	w := &WuKong{}
	l := &transcript{}
	w.Hello()
	for _, text := range strings.Fields("a2 a1 b0 a2 a0 a1") {
		if err := w.inOrder([]byte(text[:1]), number([]byte(text[1:])), []byte(text), l); err != nil {
			t.Fatal(err)
		}
	}
	if got, want := strings.Join(l.lines, " "), `heard "b0" heard "a2" heard "a0" heard "a1" heard "a2" heard "a1"`; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestNATS_MatchesAcksByStream(t *testing.T) {
	c := &NATS{Subjects: []string{"c0.a", "c1.b", "c0.c"}}
	for _, n := range []uint64{2, 0, 1} {
		c.AppendMessage(nil, n, nil)
	}
	l := &transcript{}
	for _, stream := range []string{"c1", "c0", "c0"} {
		if _, err := c.Read(fmt.Appendf(nil, "MSG r.a 2 15\r\n{\"stream\":%q}\r\n", stream), l); err != nil {
			t.Fatal(err)
		}
	}
	if got, want := strings.Join(l.lines, ", "), "acked 1, acked 2, acked 0"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
