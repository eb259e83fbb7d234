package push

import (
	"bytes"
	"context"
	"io"
	"net"
	"net/http"
	"testing"
	"time"
)

// newHandoffFixture returns a server on which bob has a token, and the ID of his chat with ann.
func newHandoffFixture(t *testing.T, timeout time.Duration) (*fixture, *fakeProvider, uint64) {
	t.Helper()
	s := newFakeProvider(t, false)
	fx := newFixture(t, Config{InsecureEndpoints: true}, func(w *Worker) { w.handoffTimeout = timeout })
	fx.register("bob", subscription(s.URL))
	return fx, s, fx.direct("bob")
}

func TestHandoff_WritesOnceAndSetsNoTimer(t *testing.T) {
	t.Parallel()
	fx, s, id := newHandoffFixture(t, testTimeout)
	seq := fx.say(id, "hello")
	r := s.next().want(t, "show", "hello")
	inFlight := fx.queue("bob")
	if n := inFlight.Notices[0]; n.Shown != seq || n.PendingSince != 0 {
		t.Errorf("the notice is %v, want one that shows %d", n, seq)
	}
	r.reply(http.StatusCreated, "")
	fx.counted("web_push", accepted, 1)
	if got := fx.queue("bob"); got.String() != inFlight.String() {
		t.Errorf("the queue is %v, want %v", got, inFlight)
	}
}

func TestHandoff_IsRepeatedAfterACrash(t *testing.T) {
	t.Parallel()
	fx, s, id := newHandoffFixture(t, testTimeout)
	fx.say(id, "hello")
	s.next()
	fx.worker.Yield() // Like a crash, it prevents the requeue.
	fx.stop()
	fx.start()
	s.next().want(t, "show", "hello").reply(http.StatusCreated, "")
}

func TestHandoff_MovesToTheQueueIfTheProviderIsSlow(t *testing.T) {
	t.Parallel()
	fx, s, id := newHandoffFixture(t, 50*time.Millisecond)
	seq := fx.say(id, "hello")
	r := s.next()
	fx.until("the notice is pending", func() bool { return fx.queue("bob").Notices[0].PendingSince != 0 })
	r.reply(http.StatusCreated, "")
	fx.counted("web_push", accepted, 1)
	if q := fx.queue("bob"); q.Notices[0].Shown != seq || q.Notices[0].PendingSince != 0 || q.Unanswered != 1 {
		t.Errorf("the queue is %v, want one push that shows %d", q, seq)
	}
}

func TestBatchedConn_WritesEverythingInOrder(t *testing.T) {
	t.Parallel()
	near, far := net.Pipe()
	conn, err := dialer(func(context.Context, string, string) (net.Conn, error) { return near, nil }).batched()(t.Context(), "", "")
	must(t, err)
	defer func() { must(t, conn.Close()) }()
	var parts [][]byte
	for i, size := range []int{1, 100, batchBytes, 2 * batchBytes, 7} {
		parts = append(parts, bytes.Repeat([]byte{byte(i)}, size))
	}
	go func() {
		for _, part := range parts {
			if _, err := conn.Write(part); err != nil {
				t.Error(err)
			}
		}
	}()
	want := bytes.Join(parts, nil)
	got := make([]byte, len(want))
	must(t, far.SetReadDeadline(time.Now().Add(testTimeout)))
	_, err = io.ReadFull(far, got)
	must(t, err)
	if !bytes.Equal(got, want) {
		t.Error("the bytes differ from those written")
	}
}
