package socket

import (
	"fmt"
	"reflect"
	"sync/atomic"
	"testing"
	"time"
	"unsafe"

	"github.com/prometheus/client_golang/prometheus"

	"kith/actors/entity"
	"kith/gateway/session"
	"kith/gateway/wire"
)

// A fuse panics once: at the n-th call of burn after it was lit.
type fuse struct{ left atomic.Int32 }

type injectedPanic struct{}

func (f *fuse) burn() {
	if f.left.Load() > 0 && f.left.Add(-1) == 0 {
		panic(injectedPanic{})
	}
}

// contained recovers from panics, as the host does for its listeners.
func (w *world) contained(turn func()) {
	defer func() {
		if r := recover(); r != nil && r != (injectedPanic{}) {
			panic(r)
		}
	}()
	turn()
}

// These counters and gauges burn a fuse whenever they count.
type (
	bombCounter struct {
		prometheus.Counter
		fuse *fuse
	}
	bombGauge struct {
		prometheus.Gauge
		fuse *fuse
	}
)

func (b bombCounter) Inc()          { b.fuse.burn(); b.Counter.Inc() }
func (b bombCounter) Add(n float64) { b.fuse.burn(); b.Counter.Add(n) }
func (b bombGauge) Inc()            { b.fuse.burn(); b.Gauge.Inc() }
func (b bombGauge) Dec()            { b.fuse.burn(); b.Gauge.Dec() }

// mine puts a fuse into each counter of a struct, and returns the fuses by name. The
// gateway counts everything that it does, so the fuses are everywhere.
func mine(name string, metrics reflect.Value, fuses map[string]*fuse) {
	for i := range metrics.NumField() {
		f := metrics.Field(i)
		f = reflect.NewAt(f.Type(), unsafe.Pointer(f.UnsafeAddr())).Elem() // They are not exported.
		field := metrics.Type().Field(i).Name
		if field == "panics" {
			continue // It counts the panics themselves.
		}
		at := new(fuse)
		switch m := f.Interface().(type) {
		case prometheus.Gauge: // A Gauge is a Counter, too.
			f.Set(reflect.ValueOf(bombGauge{m, at}))
		case prometheus.Counter:
			f.Set(reflect.ValueOf(bombCounter{m, at}))
		default:
			continue
		}
		fuses[name+"."+field] = at
	}
}

// live makes a few clients connect, send, make mistakes and disconnect, over WebSockets
// and raw TCP. It tolerates that one of them is disconnected.
func (w *world) live(ref entity.Ref) {
	talk := func(r *raw, messages ...[]byte) {
		defer func() { _ = r.Close() }()
		_ = r.SetDeadline(time.Now().Add(100 * time.Millisecond))
		for _, m := range messages {
			_, _ = r.Write(m)
			_, _ = r.Read(make([]byte, 4096))
		}
	}
	connect := frame(wire.Text, `{"id":1,"connect":{"token":"eve","subs":{"c:5":{"recover":true,"epoch":"e1","offset":0}}}}`)
	send := frame(wire.Text, `{"id":2,"rpc":{"method":"Messages.Send","data":{"conversation_id":5}}}`)
	talk(w.dial(), []byte(request+"\r\n"), connect, send, frame(wire.Ping, "x"), frame(wire.Close, "\x03\xe8"))
	talk(w.dial(), []byte(request+"\r\n"), connect, frame(wire.Text, "nonsense"))
	talk(w.dial(), []byte("GET / HTTP/1.1\r\n\r\n"))
	talk(w.stream(), encoded(connectAs("eve")), encoded(pingOf(2)))
	w.say(ref, "hello")
	w.turns <- func() {
		w.hub.Published(&entity.Event{Ref: ref, Type: &entity.EventType{Name: "Typed"}, Audience: w.audience(ref)})
		w.hub.Released()
	}
	w.shift.Add(int64(11 * time.Second)) // Eve is reported as offline.
	w.server.OnTick()
	time.Sleep(2 * hurriedTick)
}

func (w *world) audience(ref entity.Ref) *entity.Audience {
	w.mu.Lock()
	defer w.mu.Unlock()
	return &entity.Audience{Users: w.logs[ref].members}
}

// If anything between a socket and the backend panics, at most one connection ends, and all
// counters and locks are correct afterwards.
func TestAPanicCostsOneConnection(t *testing.T) {
	w := newWorld(t, rawTCP)
	session.PingEvery.Set(&w.policy, 24*time.Hour)
	entity.TokenLeeway.Set(&w.policy, 24*time.Hour)
	ref := entity.Conversation(1, 5)
	w.log(ref, "ann", "bob", "cat", "eve")
	fuses := map[string]*fuse{}
	mine("socket", reflect.ValueOf(w.server.metrics).Elem(), fuses)
	hub := reflect.ValueOf(w.hub).Elem().FieldByName("metrics")
	mine("session", reflect.NewAt(hub.Type(), unsafe.Pointer(hub.UnsafeAddr())).Elem().Elem(), fuses)
	for n := range int32(40) { // Reading the clock can panic, too.
		fuses[fmt.Sprint("clock ", n+1)] = nil
	}
	standing := map[string]*raw{}
	went := 0
	for name, at := range fuses {
		for _, user := range []string{"ann", "bob", "cat"} {
			if standing[user] == nil {
				standing[user] = w.welcome(user, "")
			}
		}
		n := int32(1)
		if at == nil {
			at = &w.fuse
			_, _ = fmt.Sscanf(name, "clock %d", &n)
		}
		at.left.Store(n)
		w.live(ref)
		if at.left.Swap(0) == 0 {
			went++
		}
		lost := 0
		for user, r := range standing {
			if !w.answers(r) {
				lost++
				_ = r.Close()
				delete(standing, user)
			}
		}
		if lost > 1 {
			t.Errorf("%s: a panic ended %d connections", name, lost)
		}
	}
	if went < len(fuses)/2 {
		t.Errorf("only %d of %d fuses caused a panic", went, len(fuses))
	}
	for _, r := range standing {
		_ = r.Close()
	}
	until(t, "the end of all connections", func() bool { return w.server.Connections() == 0 && w.server.unauthenticated.Load() == 0 })
	if n := w.server.unauthenticatedBytes.Load(); n != 0 {
		t.Errorf("%d bytes of unauthenticated connections are counted, want 0", n)
	}
	if w.count("connection_panics_total") == 0 || w.count("panics_total") == 0 {
		t.Error("panics are not counted")
	}
}

// answers reports whether a connection still works.
func (w *world) answers(r *raw) bool {
	_ = r.SetDeadline(time.Now().Add(patience))
	if _, err := r.Write(frame(wire.Text, `{"id":99,"ping":{}}`)); err != nil {
		return false
	}
	for {
		op, b, err := r.tryFrame()
		if err != nil || op == wire.Close {
			return false
		}
		if string(b) == `{"id":99,"ping":{}}` {
			return true
		}
	}
}
