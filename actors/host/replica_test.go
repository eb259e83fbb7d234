package host

import (
	"sync"
	"testing"

	"kith.example/actors/entity"
	. "kith.example/test/entitytest"
)

// panickingListener panics in every callback.
type panickingListener struct{}

func (panickingListener) Published(*entity.Event) { panic("published") }
func (panickingListener) Released()               { panic("released") }

// After a callback panics, the node keeps answering calls, and its count of calls in flight stays correct.
func TestCallbacks_PanicIsIsolated(t *testing.T) {
	c := newHostFixture(t, panickingListener{})
	defer c.stop()
	ref := entity.Conversation(c.caller("ann").Tenant, 1)
	ask := func(call *entity.Call, then func()) {
		var heard sync.WaitGroup
		heard.Add(1)
		c.Submit(call, func(entity.Result) {
			defer heard.Done()
			then()
		})
		heard.Wait()
	}
	for range 100 { // More panics than the host has goroutines.
		ask(c.call("ann", &DoRequest{CounterId: 1, Acts: []*Act{Say("x")}}), func() { panic("a result") })
		ask(c.call("ann", &LookRequest{CounterId: 1, Acts: []*Act{Get("a")}}), func() { panic("an answer") })
		c.Replay(c.caller("ann"), nil, ref, 0, 1, func(entity.Page) { panic("a page") })
		c.Positions(c.caller("ann"), nil, []entity.Ref{ref}, func([]entity.Position) { panic("a position") })
	}
	ask(c.call("ann", &DoRequest{CounterId: 1, Acts: []*Act{Say("x")}}), func() {})
	select {
	case err := <-c.fatal:
		t.Error(err)
	default:
	}
}
