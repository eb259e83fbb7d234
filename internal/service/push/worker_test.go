package push

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

func TestWorker_MapsResponsesToOutcomes(t *testing.T) {
	t.Parallel()
	s := newFakeProvider(t, false)
	fx := newFixture(t, Config{InsecureEndpoints: true}, nil)
	counts := map[string]float64{}
	for _, c := range []struct {
		status      int
		retryAfter  string
		outcome     string
		kept        bool
		least, most time.Duration // bounds of the retry delay; 0 means no retry
	}{
		{404, "", gone, false, 0, 0},
		{410, "", gone, false, 0, 0},
		{400, "", refused, true, 0, 0},
		{307, "", refused, true, 0, 0},
		{401, "600", unauthorized, true, 600 * time.Second, 600 * time.Second},
		{429, "600", throttled, true, 600 * time.Second, 600 * time.Second},
		{429, "99999999999999999999", throttled, true, time.Hour, time.Hour},
		{503, time.Now().Add(30 * time.Minute).UTC().Format(http.TimeFormat), serverError, true, 20 * time.Minute, 30 * time.Minute},
	} {
		user := fmt.Sprintf("user%d-%d", c.status, len(c.retryAfter))
		fx.register(user, subscription(s.URL+"/secret/"+user))
		fx.say(fx.direct(user), "hello")
		before := time.Now().Add(-time.Minute) // The server's clock can differ from the test's.
		s.next().reply(c.status, "", "Retry-After", c.retryAfter, "Location", s.URL+"/elsewhere")
		counts[c.outcome]++
		fx.counted("web_push", c.outcome, counts[c.outcome])
		if got := fx.registered(user); got != c.kept {
			t.Errorf("after %d the token is kept: %t, want %t", c.status, got, c.kept)
		}
		q := fx.queue(user)
		if owed := len(q.Notices) > 0; owed != (c.most > 0) {
			t.Errorf("after %d the notification is owed: %t, want %t", c.status, owed, !owed)
		}
		if at := time.UnixMilli(q.NotBefore); c.most > 0 && (at.Before(before.Add(c.least)) || at.After(time.Now().Add(time.Minute+c.most))) {
			t.Errorf("after %d the next attempt is in %v, want %v to %v", c.status, time.Until(at), c.least, c.most)
		}
	}
	if log := fx.logged.String(); strings.Contains(log, "secret") || strings.Contains(log, "hello") {
		t.Errorf("the log has a token or a text:\n%s", log)
	}
}

func TestWorker_RetriesAfterTimeout(t *testing.T) {
	t.Parallel()
	s := newFakeProvider(t, false)
	fx := newFixture(t, Config{InsecureEndpoints: true}, func(w *Worker) { w.attemptTimeout = time.Millisecond })
	fx.register("bob", subscription(s.URL))
	fx.say(fx.direct("bob"), "hello")
	fx.until("the attempt has failed", func() bool { return fx.queue("bob").NotBefore != 0 })
	if late := valueOf(fx.worker.metrics.attempts.WithLabelValues("acme", "web_push", "late")); late == 0 || len(fx.queue("bob").Notices) != 1 {
		t.Errorf("%v attempts were late and the queue is %v, want one that is still owed", late, fx.queue("bob"))
	}
}

func TestPool_HangingServicesDelayNoOthers(t *testing.T) {
	t.Parallel()
	well, hanging := newFakeProvider(t, false), newFakeProvider(t, false)
	fx := newFixture(t, Config{InsecureEndpoints: true}, nil)
	members := []string{"bob"}
	for i := range 2 * maxUnproven {
		members = append(members, fmt.Sprint("user", i))
		fx.register(members[i+1], subscription(hanging.URL+"/"+members[i+1]))
	}
	fx.register("bob/tablet", subscription(hanging.URL+"/bob"))
	fx.register("bob", subscription(well.URL))
	id := fx.group(members...)
	for _, text := range []string{"one", "two", "three"} {
		fx.say(id, text)
		well.next().want(t, "show", "ann: "+text).reply(http.StatusCreated, "")
	}
	if got := len(hanging.requests); got > maxProbes {
		t.Errorf("the service that hangs has %d requests, want at most %d", got, maxProbes)
	}
}

func TestPool_OneUserCannotStarveSmallProviders(t *testing.T) {
	t.Parallel()
	fx := newFixture(t, Config{}, nil)
	w := fx.worker
	tenant := w.tenant(1)
	var senders []*sender
	got := make(chan string, maxUnproven+1)
	try := func(user, service string) {
		s := &sender{deviceKey: deviceKey{user: user}, tenant: tenant}
		senders = append(senders, s)
		w.mu.Lock()
		defer w.mu.Unlock()
		w.enter(s, poolKey{provider: pb.PushAddress_WEB_PUSH, service: service})
		go func() {
			w.acquireSlots(s)
			got <- user
		}()
	}
	for i := range maxUnproven {
		try("eve", fmt.Sprint(i, ".example"))
	}
	for range maxUnprovenPerUser {
		<-got
	}
	fx.until("all of eve's senders have asked for their share", func() bool {
		return !slices.ContainsFunc(senders, func(s *sender) bool { return len(s.pool.slots) == 0 })
	})
	try("ann", "small.example")
	if <-got != "ann" {
		t.Error("eve has got more than their share")
	}
}

func TestPool_KnownProvidersKeepCapacity(t *testing.T) {
	t.Parallel()
	w := newFixture(t, Config{}, nil).worker
	tenant := w.tenant(1)
	for range maxUnproven {
		tenant.unproven <- struct{}{}
	}
	for _, key := range []poolKey{{provider: pb.PushAddress_APNS}, {provider: pb.PushAddress_WEB_PUSH, service: "fcm.googleapis.com"}} {
		s := &sender{tenant: tenant}
		w.mu.Lock()
		tenant.unprovenSenders = maxUnprovenSenders
		entered := w.enter(s, key)
		w.mu.Unlock()
		if !entered {
			t.Fatalf("%v may not even wait", key)
		}
		if _, ok := w.acquireSlots(s); !ok {
			t.Errorf("%v gets no room", key)
		}
		w.updateHealth(s, sendResult{status: http.StatusCreated}, 0)
		for range maxTimeouts {
			w.updateHealth(s, sendResult{outcome: unconfigured}, 0) // An endpoint with an invalid URL gives this result.
		}
		if !w.isResponsive(s.pool) {
			t.Errorf("%v is unproven because of requests that were never made", key)
		}
	}
}

func TestPool_LargeMachineMultiplexesBeyondConnectionLimit(t *testing.T) {
	t.Parallel()
	const devices = maxInFlight + 20
	fx, s, _ := newAPNsFixture(t)
	fx.worker.mu.Lock()
	fx.worker.deps.Cores = 16
	fx.worker.mu.Unlock()
	fx.register("bob", &pb.PushAddress{Provider: pb.PushAddress_APNS, Token: "0B"})
	fx.say(fx.direct("bob"), "hello")
	s.next().reply(http.StatusOK, "") // The provider is now responsive.
	var members []string
	for i := range devices {
		members = append(members, fmt.Sprint("user", i))
		fx.register(members[i], &pb.PushAddress{Provider: pb.PushAddress_APNS, Token: fmt.Sprintf("%04x", i)})
	}
	var groups []uint64
	for invited := range slices.Chunk(members, 100) {
		groups = append(groups, fx.group(invited...))
	}
	for _, id := range groups {
		fx.say(id, "hello")
	}
	connections := map[string]bool{}
	for range devices { // None of these is answered, so all are in flight at once.
		connections[s.next().RemoteAddr] = true
	}
	if len(connections) > maxPerPool {
		t.Errorf("the attempts used %d connections, want at most %d", len(connections), maxPerPool)
	}
}

func TestPool_MultiplexedAttemptsAreDividedAmongTenants(t *testing.T) {
	t.Parallel()
	fx, s, _ := newAPNsFixture(t)
	fx.register("bob", &pb.PushAddress{Provider: pb.PushAddress_APNS, Token: "0B"})
	fx.say(fx.direct("bob"), "hello")
	r := s.next()
	if streams, connections := fx.poolUse("push_streams"), fx.poolUse("push_attempts"); streams != 1 || connections != 0 {
		t.Errorf("the attempt holds %d streams and %d connections, want 1 and 0", streams, connections)
	}
	r.reply(http.StatusOK, "")
}

func TestPool_EdgeHostsShareOne(t *testing.T) {
	t.Parallel()
	keyOf := func(host string) poolKey {
		return poolKeyOf(1, &pb.PushTarget{Provider: pb.PushAddress_WEB_PUSH, Service: host})
	}
	if edge := keyOf("wns2-par02p.notify.windows.com"); !edge.isKnown() || edge != keyOf("made-up.notify.windows.com") {
		t.Errorf("the pool of Edge is %v, want one that is known, for all its hosts", edge)
	}
	for _, host := range []string{"a.notify.windows.com:81", "evilnotify.windows.com", "a.notify.windows.com.evil.example"} {
		if keyOf(host).isKnown() {
			t.Errorf("%s is known", host)
		}
	}
}

func TestWorker_CountsAbandonedNotifications(t *testing.T) {
	t.Parallel()
	fx := newFixture(t, Config{}, nil)
	done := make(chan error, 1)
	fx.worker.Handle(entity.JournalEntry{Ref: entity.User(1, "bob"), Seq: 1, Type: numberOf(&pb.PushGivenUp{})}, func(err error) { done <- err })
	must(t, wait(t, done))
	if valueOf(fx.worker.metrics.givenUp) != 1 {
		t.Errorf("%v were counted, want 1", valueOf(fx.worker.metrics.givenUp))
	}
}

func TestWorker_BacksOffFromUnrelatedServer(t *testing.T) {
	t.Parallel()
	s := newFakeProvider(t, false)
	fx := newFixture(t, Config{InsecureEndpoints: true}, nil)
	fx.register("bob", subscription(s.URL))
	id := fx.direct("bob")
	for i := range 3 {
		fx.say(id, "hello")
		s.next().reply(http.StatusMethodNotAllowed, "")
		fx.counted("web_push", refused, float64(i+1))
	}
	if !fx.registered("bob") || fx.queue("bob").NotBefore == 0 {
		t.Errorf("the queue is %v, want a token that is kept but paused", fx.queue("bob"))
	}
}

func TestPool_DeviceMovesWithItsService(t *testing.T) {
	t.Parallel()
	old, other := newFakeProvider(t, false), newFakeProvider(t, false)
	fx := newFixture(t, Config{InsecureEndpoints: true}, nil)
	fx.register("bob", subscription(old.URL))
	id := fx.direct("bob")
	fx.say(id, "first")
	first := old.next()
	fx.register("bob", subscription(other.URL))
	second := fx.say(id, "second")
	fx.until("it is owed", func() bool { return fx.queue("bob").Notices[0].Through == second })
	first.reply(http.StatusCreated, "")
	other.next().want(t, "show", "second")
	fx.worker.mu.Lock()
	defer fx.worker.mu.Unlock()
	if got := fx.worker.senders[deviceKey{tenant: fx.tenant, user: "bob", device: "phone"}].pool.key.service; "http://"+got != other.URL {
		t.Errorf("the attempt is in the pool of %s, want %s", got, other.URL)
	}
}

func TestWorker_CoalescesBurst(t *testing.T) {
	t.Parallel()
	s := newFakeProvider(t, false)
	fx := newFixture(t, Config{InsecureEndpoints: true}, nil)
	fx.register("bob", subscription(s.URL))
	id := fx.direct("bob")
	fx.say(id, "first")
	first := s.next()
	last := uint64(0)
	for i := range 20 {
		last = fx.say(id, fmt.Sprint("number ", i))
	}
	fx.until("all are owed", func() bool { return fx.queue("bob").Notices[0].Through == last })
	first.reply(http.StatusCreated, "")
	s.next().want(t, "show", "number 19").reply(http.StatusCreated, "")
	fx.counted("web_push", accepted, 2)
}

func TestWorker_RetractsMessageRevokedInFlight(t *testing.T) {
	t.Parallel()
	s := newFakeProvider(t, false)
	fx := newFixture(t, Config{InsecureEndpoints: true}, nil)
	fx.register("bob", subscription(s.URL))
	id := fx.direct("bob")
	seq := fx.say(id, "oops")
	onItsWay := s.next()
	turn := fx.queue("bob").Turns
	fx.call("ann", &pb.RevokeRequest{ConversationId: id, Seq: seq})
	fx.until("bob has heard of it", func() bool { return fx.queue("bob").Turns > turn })
	onItsWay.reply(http.StatusCreated, "")
	s.next().want(t, "retract", "This message was deleted.").reply(http.StatusCreated, "")
}

func TestWorker_RestartNeitherLosesNorRepeats(t *testing.T) {
	t.Parallel()
	s := newFakeProvider(t, false)
	fx := newFixture(t, Config{InsecureEndpoints: true}, nil)
	fx.register("bob", subscription(s.URL))
	direct := fx.direct("bob")
	group := fx.group("bob")
	fx.say(direct, "before")
	s.next().want(t, "show", "before").reply(http.StatusCreated, "")
	fx.counted("web_push", accepted, 1)

	fx.worker.Stop(t.Context())
	fx.say(group, "while it stops")
	fx.stop()
	fx.start()
	s.next().want(t, "show", "ann: while it stops").reply(http.StatusCreated, "")
	fx.say(direct, "after")
	s.next().want(t, "show", "after").reply(http.StatusCreated, "")
}

func TestWorker_DefersRecentMessages(t *testing.T) {
	t.Parallel()
	w := &Worker{}
	now := time.Now()
	q := &eventQueue{wait: 3 * time.Hour, events: []event{
		{seq: 4, sent: true, arrivedAt: now.Add(-3 * time.Hour)}, {seq: 5, arrivedAt: now.Add(-2 * time.Hour)},
		{seq: 6, sent: true, arrivedAt: now.Add(-2 * time.Hour)}, {seq: 7, sent: true, arrivedAt: now},
	}}
	if news := newsOf(w.dueEvents(q)); news.After != 3 || news.Through != 6 || !news.Deleted {
		t.Errorf("the news are %v, want the messages 4 to 6, and a deletion", news)
	}
	w.events = flushThreshold + 1
	if len(w.dueEvents(q)) != 4 {
		t.Errorf("in a hurry %d events are ripe, want all", len(w.dueEvents(q)))
	}
}

// BenchmarkPush measures the total cost of a message and its notification: commits, the badge count, encryption, TLS,
// and the fake provider.
func BenchmarkPush(b *testing.B) {
	const people = 100
	for _, dialogs := range []int{1, 50} {
		b.Run(fmt.Sprint("dialogs=", dialogs), func(b *testing.B) {
			s := newFakeProvider(b, true)
			fx := newFixture(b, Config{InsecureEndpoints: true}, s.trusted)
			var directs []uint64
			for i := range people {
				user := fmt.Sprint("user", i)
				fx.register(user, subscription(s.URL+"/"+user))
				for j := range dialogs - 1 {
					fx.call(user, &pb.OpenDirectRequest{UserId: fmt.Sprint("other", j)})
				}
				directs = append(directs, fx.direct(user))
			}
			b.ReportAllocs()
			before := cpuTime(b)
			for i := 0; b.Loop(); i++ {
				fx.say(directs[i%people], "hello")
				s.next().reply(http.StatusCreated, "")
			}
			b.ReportMetric(float64((cpuTime(b)-before).Microseconds())/float64(b.N), "cpu-µs/push")
		})
	}
}

func cpuTime(t testing.TB) time.Duration {
	var used syscall.Rusage
	must(t, syscall.Getrusage(syscall.RUSAGE_SELF, &used))
	return time.Duration(used.Utime.Nano() + used.Stime.Nano())
}
