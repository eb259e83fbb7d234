package host

import (
	"runtime"
	"sync"
	"testing"

	"github.com/asynkron/protoactor-go/actor"
)

// An busyActor is an actor whose mailbox is never empty until it is told to stop.
type busyActor struct{ stop <-chan struct{} }

type keepBusy struct{}

func (e busyActor) run(ctx actor.Context, w *dispatcher, ran int) {
	select {
	case <-e.stop:
	default:
		ctx.Send(ctx.Self(), keepBusy{})
	}
	if ran%turnsPerWorker == 0 {
		w.addWorker()
	}
}

func TestDispatcher_BusyEntitiesStarveNoOthers(t *testing.T) {
	var running sync.WaitGroup
	w := newDispatcher(&running)
	w.start()
	system := actor.NewActorSystem()
	spawn := func(f actor.ReceiveFunc) *actor.PID {
		return system.Root.Spawn(actor.PropsFromFunc(f, actor.WithDispatcher(w), actor.WithMailbox(actor.UnboundedLockfree())))
	}
	stop, ran := make(chan struct{}), make(chan struct{})
	for range 2 * runtime.GOMAXPROCS(0) {
		n := 0
		busy := spawn(func(ctx actor.Context) {
			if _, ok := ctx.Message().(keepBusy); ok {
				n++
				busyActor{stop}.run(ctx, w, n)
			}
		})
		system.Root.Send(busy, keepBusy{})
	}
	quiet := spawn(func(ctx actor.Context) {
		if _, ok := ctx.Message().(keepBusy); ok {
			close(ran)
		}
	})
	system.Root.Send(quiet, keepBusy{})
	<-ran // Without relief it never runs.
	close(stop)
	w.stop()
	running.Wait()
}
