package socket

import (
	"fmt"
	"reflect"
	"slices"
	"sync/atomic"
	"testing"
	"time"
	"unsafe"

	"github.com/prometheus/client_golang/prometheus"

	"kith.example/actors/entity"
	"kith.example/gateway/wire"
)

// panicTrigger panics once, on the nth call of hit after it is armed.
type panicTrigger struct{ left atomic.Int32 }

type injectedPanic struct{}

func (f *panicTrigger) hit() {
	if f.left.Load() > 0 && f.left.Add(-1) == 0 {
		panic(injectedPanic{})
	}
}

// withRecover recovers from panics, as the host does for its listeners.
func (fx *fixture) withRecover(turn func()) {
	defer func() {
		if r := recover(); r != nil && r != (injectedPanic{}) {
			panic(r)
		}
	}()
	turn()
}

// These wrappers call a panicTrigger whenever a counter or gauge changes.
type (
	panicCounter struct {
		prometheus.Counter
		trigger *panicTrigger
	}
	panicGauge struct {
		prometheus.Gauge
		trigger *panicTrigger
	}
)

func (b panicCounter) Inc() {
	b.trigger.hit()
	b.Counter.Inc()
}
func (b panicCounter) Add(n float64) {
	b.trigger.hit()
	b.Counter.Add(n)
}
func (b panicGauge) Inc() {
	b.trigger.hit()
	b.Gauge.Inc()
}
func (b panicGauge) Dec() {
	b.trigger.hit()
	b.Gauge.Dec()
}

// injectPanics wraps each counter and gauge of a metrics struct with a trigger, and adds the triggers to the map. The
// gateway updates metrics throughout its code, so this injects panics in many places.
func injectPanics(name string, metrics reflect.Value, triggers map[string]*panicTrigger) {
	for i := range metrics.NumField() {
		f := metrics.Field(i)
		f = reflect.NewAt(f.Type(), unsafe.Pointer(f.UnsafeAddr())).Elem() // The fields are unexported.
		field := metrics.Type().Field(i).Name
		if field == "panics" {
			continue // The recovery code updates this counter.
		}
		at := new(panicTrigger)
		switch m := f.Interface().(type) {
		case prometheus.Gauge: // A Gauge is a Counter, too.
			f.Set(reflect.ValueOf(panicGauge{m, at}))
		case prometheus.Counter:
			f.Set(reflect.ValueOf(panicCounter{m, at}))
		default:
			continue
		}
		triggers[name+"."+field] = at
	}
}

// runClients makes a few clients connect, send, make mistakes and disconnect, over WebSockets
// and raw TCP. It tolerates that one of them is disconnected.
func (fx *fixture) runClients(ref entity.Ref) {
	talk := func(r *rawClient, messages ...[]byte) {
		defer func() { _ = r.Close() }()
		_ = r.SetDeadline(time.Now().Add(100 * time.Millisecond))
		for _, m := range messages {
			_, _ = r.Write(m)
			_, _ = r.Read(make([]byte, 4096))
		}
	}
	connect := frame(wire.Text, `{"id":1,"connect":{"token":"eve","subs":{"c:5":{"recover":true,"epoch":"e1","offset":0}}}}`)
	send := frame(wire.Text, `{"id":2,"rpc":{"method":"Messages.Send","data":{"conversation_id":5}}}`)
	talk(fx.dial(), []byte(request+"\r\n"), connect, send, frame(wire.Ping, "x"), frame(wire.Close, "\x03\xe8"))
	talk(fx.dial(), []byte(request+"\r\n"), connect, frame(wire.Text, "nonsense"))
	talk(fx.dial(), []byte("GET / HTTP/1.1\r\n\r\n"))
	talk(fx.stream(), encoded(connectAs("eve")), encoded(pingOf(2)))
	fx.say(ref, "hello")
	fx.turns <- func() {
		fx.hub.Published(&entity.Event{Ref: ref, Type: &entity.EventType{Name: "Typed"}, Audience: fx.audience(ref)})
		fx.hub.Released()
	}
	published := make(chan struct{})
	fx.turns <- func() { close(published) }
	<-published
	fx.shift.Add(int64(11 * time.Second)) // Eve is reported as offline.
	fx.server.tickHub()
	fx.server.tickLoops()
	waitFor(fx.t, "idle event loops", func() bool {
		return !slices.ContainsFunc(*fx.server.loops.Load(), func(l *loop) bool {
			return l.ticked.Load() || l.due.Load() || l.hasOutput() || l.state.Load() == loopBusy
		})
	})
}

func (fx *fixture) audience(ref entity.Ref) *entity.Audience {
	fx.mu.Lock()
	defer fx.mu.Unlock()
	return &entity.Audience{Users: fx.logs[ref].members}
}

// If anything between a socket and the backend panics, at most one connection ends, and all
// counters and locks are correct afterwards.
func TestPanic_ClosesOneConnection(t *testing.T) {
	t.Parallel()
	fx := newFixture(t, rawTCP)
	entity.TokenLeeway.Set(&fx.policy, 24*time.Hour)
	ref := entity.Conversation(1, 5)
	fx.log(ref, "ann", "bob", "cat", "eve")
	triggers := map[string]*panicTrigger{}
	injectPanics("socket", reflect.ValueOf(fx.server.metrics).Elem(), triggers)
	hub := reflect.ValueOf(fx.hub).Elem().FieldByName("metrics")
	injectPanics("session", reflect.NewAt(hub.Type(), unsafe.Pointer(hub.UnsafeAddr())).Elem().Elem(), triggers)
	for n := range int32(40) { // Reading the clock can panic, too.
		triggers[fmt.Sprint("clock ", n+1)] = nil
	}
	standing := map[string]*rawClient{}
	went := 0
	for name, at := range triggers {
		for _, user := range []string{"ann", "bob", "cat"} {
			if standing[user] == nil {
				standing[user] = fx.welcome(user, "")
			}
		}
		n := int32(1)
		if at == nil {
			at = &fx.trigger
			_, _ = fmt.Sscanf(name, "clock %d", &n)
		}
		at.left.Store(n)
		fx.runClients(ref)
		if at.left.Swap(0) == 0 {
			went++
		}
		lost := 0
		for user, r := range standing {
			if !fx.answers(r) {
				lost++
				_ = r.Close()
				delete(standing, user)
			}
		}
		if lost > 1 {
			t.Errorf("%s: a panic ended %d connections", name, lost)
		}
	}
	if went < len(triggers)/2 {
		t.Errorf("only %d of %d triggers caused a panic", went, len(triggers))
	}
	for _, r := range standing {
		_ = r.Close()
	}
	waitFor(t, "the end of all connections", func() bool { return fx.server.Connections() == 0 && fx.server.unauthenticated.Load() == 0 })
	if n := fx.server.unauthenticatedBytes.Load(); n != 0 {
		t.Errorf("%d bytes of unauthenticated connections are counted, want 0", n)
	}
	if fx.count("connection_panics_total") == 0 || fx.count("panics_total") == 0 {
		t.Error("panics are not counted")
	}
}

// answers reports whether a connection still works.
func (fx *fixture) answers(r *rawClient) bool {
	_ = r.SetDeadline(time.Now().Add(testTimeout))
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
