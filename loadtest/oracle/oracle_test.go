package oracle

import (
	"strings"
	"testing"
)

func TestSigner_RoundTrips(t *testing.T) {
	s := NewSigner()
	for _, size := range []int{MinTextBytes, 64, 127, 128, 4096} {
		text := []byte(strings.Repeat("é.", size)[:size])
		s.Write(text, 123_456, MaxSenders-1, 1<<40+7)
		conversation, sender, n, ok := s.Verify(text)
		if !ok || conversation != 123_456 || sender != MaxSenders-1 || n != 1<<40+7 {
			t.Errorf("a text of %d bytes opens as conversation %d, sender %d, message %d, %v", size, conversation, sender, n, ok)
		}
	}
}

func TestSigner_RejectsAlteredText(t *testing.T) {
	s := NewSigner()
	text := []byte(strings.Repeat("x", 128))
	s.Write(text, 1, 2, 3)
	refuse := func(what string, b []byte) {
		t.Helper()
		if _, _, _, ok := s.Verify(b); ok {
			t.Errorf("a changed text opens: %s", what)
		}
	}
	for i := range text {
		changed := append([]byte{}, text...)
		changed[i] ^= 1
		refuse("one bit", changed)
	}
	refuse("cut at the end", text[:127])
	refuse("cut at the front", text[1:])
	refuse("longer", append(append([]byte{}, text...), '0'))
	refuse("empty", nil)
	if _, _, _, ok := NewSigner().Verify(text); ok {
		t.Error("a text opens under another run's key")
	}
}

// testConversation has three members, two of whom send.
type testConversation struct {
	*Checker
	seq   uint64
	freed [2]int
}

func newTestConversation(hearOwn bool) *testConversation {
	w := &testConversation{Checker: NewChecker(NewSigner(), Config{Number: 7, Members: 3, Senders: 2, InFlight: 4, HearOwn: hearOwn})}
	w.Free = func(sender int) { w.freed[sender]++ }
	return w
}

// sentMessage is a message that a test has sent.
type sentMessage struct {
	from int
	n    uint64
	seq  uint64
	text []byte
}

// send sends a message and gives it the next seq, like the server.
func (c *testConversation) send(from int) sentMessage {
	text := make([]byte, MinTextBytes)
	n := c.Send(from, text, 1)
	c.seq++
	return sentMessage{from, n, c.seq, text}
}

func (c *testConversation) ack(m sentMessage)             { c.Acked(m.from, m.n, m.seq) }
func (c *testConversation) deliver(to int, m sentMessage) { c.Delivered(to, m.seq, m.text) }
func (c *testConversation) all(m sentMessage) {
	c.ack(m)
	c.deliver(0, m)
	c.deliver(1, m)
	c.deliver(2, m)
}

func TestChecker_AcceptsCorrectDelivery(t *testing.T) {
	for _, c := range []struct {
		name string
		does func(w *testConversation)
		want Counts
	}{
		{"everything arrives", func(w *testConversation) {
			for range 100 {
				w.all(w.send(0))
				w.all(w.send(1))
			}
		}, Counts{Sent: 200, Acked: 200, Delivered: 400}},
		{"deliveries come before the acknowledgement", func(w *testConversation) {
			m := w.send(0)
			w.deliver(0, m)
			w.deliver(1, m)
			w.deliver(2, m)
			w.ack(m)
		}, Counts{Sent: 1, Acked: 1, Delivered: 2}},
		{"members are at different places", func(w *testConversation) {
			a, b := w.send(0), w.send(1)
			w.ack(b)
			w.deliver(2, a)
			w.deliver(2, b)
			w.deliver(0, a)
			w.deliver(0, b)
			w.deliver(1, a)
			w.deliver(1, b)
			w.ack(a)
		}, Counts{Sent: 2, Acked: 2, Delivered: 4}},
		{"other events have seqs, too", func(w *testConversation) {
			w.all(w.send(0))
			w.seq++
			for i := range 3 {
				w.Passed(i, w.seq)
			}
			w.all(w.send(0))
		}, Counts{Sent: 2, Acked: 2, Delivered: 4}},
		{"the log began before the run", func(w *testConversation) {
			w.seq = 5000
			w.all(w.send(0))
		}, Counts{Sent: 1, Acked: 1, Delivered: 2}},
		{"nobody knows whether a message was done, and it was not", func(w *testConversation) {
			w.send(0)
			w.seq--
			w.all(w.send(1))
		}, Counts{Sent: 2, Acked: 1, Delivered: 2, Unknown: 1}},
		{"nobody knows, and it was: its acknowledgement is missing", func(w *testConversation) {
			m := w.send(0)
			w.deliver(0, m)
			w.deliver(1, m)
			w.deliver(2, m)
		}, Counts{Sent: 1, Delivered: 2}},
	} {
		w := newTestConversation(true)
		c.does(w)
		if got := w.Finish(); got != c.want {
			t.Errorf("%s: %+v, want %+v; %q", c.name, got, c.want, w.Faults())
		}
		if err := w.Finish().Err(); err != nil {
			t.Errorf("%s: %v", c.name, err)
		}
	}
}

func TestChecker_CountsFaults(t *testing.T) {
	for _, c := range []struct {
		name string
		does func(w *testConversation)
		want Counts // without Sent, Acked and Delivered
	}{
		{"a delivery is lost", func(w *testConversation) {
			m := w.send(0)
			w.ack(m)
			w.deliver(0, m)
			w.deliver(1, m)
			w.all(w.send(0))
		}, Counts{Lost: 1}},
		{"the last delivery is lost", func(w *testConversation) {
			m := w.send(0)
			w.ack(m)
			w.deliver(0, m)
			w.deliver(1, m)
		}, Counts{Lost: 1}},
		{"an acknowledged message reaches nobody", func(w *testConversation) { w.ack(w.send(0)) }, Counts{Lost: 3}},
		{"the sender does not hear their own message", func(w *testConversation) {
			m := w.send(0)
			w.ack(m)
			w.deliver(1, m)
			w.deliver(2, m)
		}, Counts{Lost: 1}},
		{"one heard it, so the others must, acknowledged or not", func(w *testConversation) { w.deliver(1, w.send(0)) }, Counts{Lost: 2}},
		{"a delivery is duplicated", func(w *testConversation) {
			m := w.send(0)
			w.all(m)
			w.deliver(2, m)
		}, Counts{Duplicated: 1}},
		{"it is duplicated under a seq of its own", func(w *testConversation) {
			m := w.send(0)
			w.all(m)
			w.seq++
			w.Delivered(2, w.seq, m.text)
		}, Counts{Duplicated: 1}},
		{"an acknowledgement is duplicated", func(w *testConversation) {
			m := w.send(0)
			w.all(m)
			w.ack(m)
		}, Counts{Duplicated: 1}},
		{"a message is acknowledged that was not sent", func(w *testConversation) { w.Acked(0, 3, 1) }, Counts{Duplicated: 1}},
		{"somebody is acknowledged who does not send", func(w *testConversation) { w.Acked(2, 0, 1) }, Counts{Duplicated: 1}},
		{"a text is changed", func(w *testConversation) {
			m := w.send(0)
			w.ack(m)
			w.deliver(0, m)
			w.deliver(1, m)
			m.text = append([]byte{}, m.text...)
			m.text[MinTextBytes/2] ^= 1
			w.deliver(2, m)
		}, Counts{Lost: 1, Duplicated: 1}},
		{"a message of another conversation comes here", func(w *testConversation) {
			text := make([]byte, MinTextBytes)
			w.signer.Write(text, 8, 0, 0)
			w.send(0)
			w.Delivered(1, 1, text)
		}, Counts{Duplicated: 1, Unknown: 1}},
		{"a message comes before it was sent", func(w *testConversation) {
			text := make([]byte, MinTextBytes)
			w.signer.Write(text, 7, 0, 0)
			w.Delivered(1, 1, text)
		}, Counts{Duplicated: 1}},
		{"two messages of one sender are swapped", func(w *testConversation) {
			a, b := w.send(0), w.send(0)
			for i := range 2 {
				w.deliver(i, a)
				w.deliver(i, b)
			}
			w.deliver(2, b)
			w.deliver(2, a)
			w.ack(a)
			w.ack(b)
		}, Counts{Reordered: 1}},
		{"two messages of two senders are swapped", func(w *testConversation) {
			a, b := w.send(0), w.send(1)
			for i := range 2 {
				w.deliver(i, a)
				w.deliver(i, b)
			}
			w.deliver(2, b)
			w.deliver(2, a)
			w.ack(a)
			w.ack(b)
		}, Counts{Reordered: 1}},
		{"they are swapped under seqs that rise", func(w *testConversation) {
			a, b := w.send(0), w.send(1)
			for i := range 2 {
				w.deliver(i, a)
				w.deliver(i, b)
			}
			w.Delivered(2, a.seq, b.text)
			w.Delivered(2, b.seq, a.text)
			w.ack(a)
			w.ack(b)
		}, Counts{Reordered: 2}}, // Each of the two messages arrives with inconsistent seqs.
		{"a seq is left out for one member", func(w *testConversation) {
			w.all(w.send(0))
			m := w.send(0)
			w.ack(m)
			w.deliver(0, m)
			w.deliver(1, m)
			w.Passed(2, m.seq)
			w.Delivered(2, m.seq+1, m.text)
		}, Counts{Reordered: 1}},
		{"a seq is left out for all", func(w *testConversation) {
			w.all(w.send(0))
			w.seq++
			w.all(w.send(0))
		}, Counts{Reordered: 3}},
		{"a seq is given twice", func(w *testConversation) {
			w.all(w.send(0))
			w.seq--
			w.all(w.send(0))
		}, Counts{Reordered: 3}},
		{"an event comes twice", func(w *testConversation) {
			w.Passed(1, 4)
			w.Passed(1, 4)
		}, Counts{Reordered: 1}},
		{"it is acknowledged under a seq of none", func(w *testConversation) {
			m := w.send(0)
			w.deliver(0, m)
			w.deliver(1, m)
			w.deliver(2, m)
			w.Acked(0, m.n, 0)
		}, Counts{Reordered: 1}},
	} {
		w := newTestConversation(true)
		c.does(w)
		got := w.Finish()
		got.Sent = 0
		got.Acked = 0
		got.Delivered = 0
		if got != c.want {
			t.Errorf("%s: %+v, want %+v; %q", c.name, got, c.want, w.Faults())
		}
		if got.Err() == nil || len(w.Faults()) == 0 {
			t.Errorf("%s: the fault is not described (%q)", c.name, w.Faults())
		}
	}
}

func TestChecker_FreesAfterAckAndDeliveries(t *testing.T) {
	w := newTestConversation(true)
	m := w.send(0)
	for _, step := range []func(){
		func() { w.deliver(0, m) }, // The delivery to the sender does not count.
		func() { w.ack(m) },
		func() { w.deliver(1, m) },
		func() { w.deliver(1, m) }, // A duplicate does not count either.
	} {
		step()
		if w.freed[0] != 0 {
			t.Fatal("Free was called before everybody had received the message")
		}
	}
	w.deliver(2, m)
	if w.freed != [2]int{1, 0} {
		t.Errorf("slots freed = %v, want one of sender 0", w.freed)
	}
}

func TestChecker_NothingOutstandingWhenComplete(t *testing.T) {
	for _, hearOwn := range []bool{true, false} {
		w := newTestConversation(hearOwn)
		m := w.send(0)
		w.ack(m)
		w.deliver(1, m)
		if w.Outstanding() == 0 {
			t.Error("Owed = 0, although member 2 has received nothing")
		}
		if hearOwn {
			w.deliver(0, m)
		}
		w.deliver(2, m)
		if w.Outstanding() != 0 {
			t.Errorf("Owed = %d after all deliveries (senders receive their own: %v)", w.Outstanding(), hearOwn)
		}
		if got := w.Finish(); got.Lost != 0 {
			t.Errorf("%d are lost (senders receive their own: %v)", got.Lost, hearOwn)
		}
	}
}

func TestChecker_SenderStopsAfterLoss(t *testing.T) {
	w := newTestConversation(true)
	stuck := w.send(0)
	sent := 1
	for ; w.CanSend(0) && sent < 1000; sent++ {
		w.all(w.send(0))
	}
	if sent < 2*4 || sent == 1000 {
		t.Errorf("%d messages were sent after a missing one", sent)
	}
	w.all(stuck)
	if !w.CanSend(0) {
		t.Error("the sender cannot continue after the missing message has arrived")
	}
}

func TestHistoryCheck_MatchesSentMessages(t *testing.T) {
	w := newTestConversation(true)
	var log []sentMessage
	for i := range 6 {
		m := w.send(i % 2)
		w.all(m)
		log = append(log, m)
	}
	w.send(0) // This message is unacknowledged, so the server may not have stored it.
	text := func(m sentMessage) sentMessage {
		m.text = append([]byte{}, m.text...)
		return m
	}
	changed := text(log[3])
	changed.text[0] ^= 1
	again := text(log[2])
	again.seq = 7
	for _, c := range []struct {
		name  string
		whole bool
		log   []sentMessage
		ok    bool
	}{
		{"all of it", true, log, true},
		{"its end", false, log[3:], true},
		{"without its beginning", true, log[1:], false},
		{"without its end", true, log[:5], false},
		{"without one in the middle", false, append(append([]sentMessage{}, log[:2]...), log[3:]...), false},
		{"one again", true, append(append([]sentMessage{}, log...), log[5]), false},
		{"one again under a seq of its own", true, append(append([]sentMessage{}, log...), again), false},
		{"two swapped", true, []sentMessage{log[0], log[1], log[3], log[2], log[4], log[5]}, false},
		{"one changed", true, append(append([]sentMessage{}, log[:3]...), changed, log[4], log[5]), false},
	} {
		r := w.NewHistoryCheck(c.whole)
		var err error
		for _, m := range c.log {
			if err = r.Message(m.seq, m.text); err != nil {
				break
			}
		}
		if err == nil {
			err = r.Finish()
		}
		if (err == nil) != c.ok {
			t.Errorf("%s: %v, want ok = %v", c.name, err, c.ok)
		}
	}
}

func BenchmarkDelivered(b *testing.B) {
	a := NewChecker(NewSigner(), Config{Members: 2, Senders: 1, InFlight: 8})
	text := make([]byte, 128)
	b.ReportAllocs()
	for i := uint64(1); b.Loop(); i++ {
		n := a.Send(0, text, 1)
		a.Delivered(1, i, text)
		a.Acked(0, n, i)
	}
}

func TestChecker_WithoutSeqsChecksSenderOrder(t *testing.T) {
	for name, c := range map[string]struct {
		heard []int // delivery order at the third member; messages 0 and 1 have the same sender
		want  Counts
	}{
		"another order of the senders": {[]int{2, 0, 1}, Counts{}},
		"another order of one sender":  {[]int{1, 0, 2}, Counts{Reordered: 1}},
		"twice":                        {[]int{0, 1, 2, 1}, Counts{Duplicated: 1}},
		"never":                        {[]int{0, 1}, Counts{Lost: 1}},
	} {
		w := newTestConversation(true)
		w.WithoutSeqs(false)
		all := []sentMessage{w.send(0), w.send(0), w.send(1)}
		for _, m := range all {
			w.Acked(m.from, m.n, 1)
			w.Delivered(1-m.from, 1, m.text)
		}
		for _, i := range c.heard {
			w.Delivered(2, 1, all[i].text)
		}
		got := w.Finish()
		got.Sent = 0
		got.Acked = 0
		got.Delivered = 0
		if got != c.want {
			t.Errorf("%s: faults = %+v, want %+v", name, got, c.want)
		}
	}
}

func TestChecker_WindowGrowsForOfflineMember(t *testing.T) {
	a := NewChecker(NewSigner(), Config{Members: 2, Senders: 1, InFlight: 1})
	texts := [][]byte{}
	for seq := uint64(1); seq <= 100 && a.GrowWindow(0); seq++ {
		text := make([]byte, MinTextBytes)
		a.Acked(0, a.Send(0, text, int64(seq)), seq)
		texts = append(texts, text)
	}
	for i, text := range texts[:len(texts)-1] {
		if at, ok := a.Delivered(1, uint64(i+1), text); !ok || at != int64(i+1) {
			t.Fatalf("message %d was sent at %d, %v; want %d", i, at, ok, i+1)
		}
	}
	if got, want := a.Finish(), (Counts{Sent: 100, Acked: 100, Delivered: 99, Lost: 1}); got != want {
		t.Errorf("%+v, want %+v", got, want)
	}
}
