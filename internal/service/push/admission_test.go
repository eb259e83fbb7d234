package push

import (
	"net/http"
	"testing"
)

func TestAdmission_SlowProviderHoldsNoSlot(t *testing.T) {
	t.Parallel()
	s := newFakeProvider(t, false)
	fx := newFixture(t, Config{InsecureEndpoints: true}, func(w *Worker) {
		w.handoffTimeout = testTimeout
		w.localWork = make(semaphore, 1)
	})
	fx.register("bob", subscription(s.URL+"/bob"))
	fx.register("cat", subscription(s.URL+"/cat"))
	fx.say(fx.group("bob", "cat"), "hello")
	first := s.next()
	second := s.next() // It needs the only slot while the first one is unanswered.
	first.reply(http.StatusCreated, "")
	second.reply(http.StatusCreated, "")
	fx.counted("web_push", accepted, 2)
	fx.until("the slot is free", func() bool { return len(fx.worker.localWork) == 0 })
}
