package host

import (
	"fmt"
	"testing"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/feature"
	"kith.example/actors/pb"
	. "kith.example/test/entitytest"
)

// pacedNode returns a node that throttles Counters.Do to one call per caller every three seconds.
func pacedNode(t *testing.T) *node {
	t.Helper()
	n := newNode(t)
	n.Registry.ByName("Counters.Do").Pace = 3 * time.Second
	return n
}

// knock calls the throttled command, and reports whether it ran.
func (n *node) knock(user string, counter uint64) bool {
	n.t.Helper()
	return n.heardAs(user, &DoRequest{CounterId: counter, Acts: []*Act{Add("a")}})
}

// flick is like knock, but the call also turns a light on or off.
func (n *node) flick(user string, light Light) bool {
	n.t.Helper()
	return n.heardAs(user, &DoRequest{CounterId: 1, Acts: []*Act{Add("a")}, Light: light})
}

func (n *node) heardAs(user string, req *DoRequest) bool {
	n.t.Helper()
	call := n.callBy(n.caller("acme", user), req)
	var got entity.Result
	answered := 0
	n.Submit(call, func(r entity.Result) {
		got = r
		answered++
	})
	n.settle()
	reply, ok := got.Reply.(*DoResponse)
	if answered != 1 || got.Err != nil || !ok {
		n.t.Fatalf("%s was answered %d times: %v", user, answered, got)
	}
	return len(reply.Numbers) == 1
}

func TestThrottle_RunsOncePerIntervalCallerAndEntity(t *testing.T) {
	n := pacedNode(t)
	ran := 0
	for range 90 { // Nine seconds, ten calls a second.
		if n.knock("ann", 1) {
			ran++
		}
		n.pass(100 * time.Millisecond)
	}
	if ran != 3 {
		t.Errorf("it ran %d times in 9 s, want 3", ran)
	}
	n.wantNumbersAfter(3*time.Second, 1, 3)
	n.pass(3 * time.Second)
	for _, c := range []struct {
		user    string
		counter uint64
		want    bool
	}{{"ann", 1, true}, {"ann", 1, false}, {"bob", 1, true}, {"ann", 2, true}, {"bob", 1, false}, {"ann", 2, false}} {
		if got := n.knock(c.user, c.counter); got != c.want {
			t.Errorf("%s on %d was heard: %v, want %v", c.user, c.counter, got, c.want)
		}
	}
}

// A call that ends a state, such as turning the light off, is never throttled the first time. Repeats of it are.
func TestThrottle_AcceptsCallThatEndsState(t *testing.T) {
	n := pacedNode(t)
	for i, c := range []struct {
		after time.Duration
		light Light
		want  bool
	}{
		{0, Light_ON, true}, {time.Second, Light_OFF, true}, {0, Light_OFF, false}, {time.Second, Light_ON, false},
		{time.Second, Light_ON, true}, {0, Light_OFF, true}, {0, Light_OFF, false},
		{throttlePeriod, Light_ON, true},
		{throttlePeriod - time.Second, Light_OFF, true},
		{2 * time.Second, Light_OFF, false},
		{0, Light_ON, true},
		{0, Light_OFF, true},
	} {
		n.pass(c.after)
		if got := n.flick("ann", c.light); got != c.want {
			t.Errorf("call %d, %v, was heard: %v, want %v", i+1, c.light, got, c.want)
		}
	}
}

// wantNumbersAfter advances the clock by d, so that ann is no longer throttled, and checks a counter's value.
func (n *node) wantNumbersAfter(d time.Duration, counter, want uint64) {
	n.t.Helper()
	n.pass(d)
	n.wantNumbers("a", n.numbers(counter, Get("a")), want)
}

func TestThrottle_HoldsAcrossPeriods(t *testing.T) {
	n := pacedNode(t)
	n.knock("ann", 9)
	n.pass(throttlePeriod - time.Second)
	if !n.knock("ann", 1) {
		t.Fatal("the first call was not heard")
	}
	n.pass(time.Second)
	n.knock("ann", 9) // This call evicts old throttle entries.
	if n.knock("ann", 1) {
		t.Error("a call was heard a second after the last one")
	}
	n.pass(2 * time.Second)
	if !n.knock("ann", 1) {
		t.Error("a call was not heard three seconds after the last one")
	}
}

func TestThrottle_RejectsIntervalLongerThanPeriod(t *testing.T) {
	n := newNode(t)
	n.Registry.ByName("Counters.Do").Pace = throttlePeriod + 1
	if _, err := NewCore(n.config); err == nil {
		t.Error("a node has started")
	}
}

func TestThrottle_MemoryIsBounded(t *testing.T) {
	n := pacedNode(t)
	p := &throttle{}
	method := n.Registry.ByName("Counters.Do")
	for i := range 4 * maxThrottleKeys {
		call := &entity.Call{Method: method, Req: &DoRequest{}, Caller: entity.Caller{Number: uint64(i)}}
		if !p.take(call, time.Millisecond) {
			t.Fatal("a caller's first call was not heard")
		}
		if got := len(p.current) + len(p.previous); got > 2*maxThrottleKeys {
			t.Fatalf("%d are remembered after %d calls, want at most %d", got, i+1, 2*maxThrottleKeys)
		}
	}
	call := &entity.Call{Method: method, Req: &DoRequest{}, Caller: entity.Caller{Number: 1}}
	for i := range 3 {
		p.take(call, time.Duration(i+1)*throttlePeriod)
	}
	if got := len(p.current) + len(p.previous); got > 2 {
		t.Errorf("%d are remembered long after, want the last two", got)
	}
}

func TestThrottle_EarlyCallIsAnsweredWithoutEffect(t *testing.T) {
	n := pacedNode(t)
	n.submit("first", 1, Say("x"))
	n.submit("second", 1, Say("y"))
	n.want("at once", "second")
	n.settle()
	n.want("then", "first", "Said 1 of 1", "flush")
	if got := fmt.Sprint(n.texts(1)); got != "[x]" {
		t.Errorf("said %s", got)
	}
}

// A refused call must not count toward the throttle. Otherwise the corrected call would be silently dropped.
func TestThrottle_RefundsRefusedCall(t *testing.T) {
	n := pacedNode(t)
	var got entity.Result
	n.Submit(n.callBy(n.caller("acme", "ann"), &DoRequest{CounterId: 1, Acts: []*Act{Refuse(uint32(entity.Invalid))}}), func(r entity.Result) { got = r })
	n.settle()
	if got.Err == nil {
		t.Fatal("it was not refused")
	}
	if first, second := n.knock("ann", 1), n.knock("ann", 1); !first || second {
		t.Errorf("the next two calls were heard: %v and %v, want only the first", first, second)
	}
}

func TestQuota_GrantsBurstThenRate(t *testing.T) {
	n := newNode(t)
	b := &Activation{core: n.Core}
	granted := func(speaker uint64, burst int) (count int) {
		for range 100 {
			out := entity.Outcome{Signals: []*entity.Event{{}}, Quotas: []entity.Quota{
				{Key: speaker, Every: time.Second, Burst: 5}, {Every: time.Second / 2, Burst: burst},
			}}
			b.spend(&out)
			if (out.Err == nil) != (out.Signals != nil) {
				t.Fatalf("the outcome has the error %v and %d signals", out.Err, len(out.Signals))
			}
			count += len(out.Signals)
		}
		return count
	}
	got := [...]int{granted(1, 8), granted(2, 8), granted(3, 4), granted(3, 20), 0}
	n.elapsed += 2 * time.Second
	got[4] = granted(1, 20)
	// The first caller gets its full burst, and the second gets the rest of the shared burst. The third is refused with
	// a small burst but not with a large one, and is not charged for the refusals. The last value is the first caller's
	// refill after two seconds.
	if want := [...]int{5, 3, 0, 5, 2}; got != want {
		t.Errorf("granted = %v, want %v", got, want)
	}
}

func TestQuota_LimitsSearchesBeforeReading(t *testing.T) {
	reg, err := entity.New(feature.All...)
	if err != nil {
		t.Fatal(err)
	}
	n := newNode(t, func(c *Config) { c.Registry = reg })
	granted := 0
	refused := 0
	asked := 0
	for range 60 {
		for _, device := range []string{"phone", "laptop"} {
			ann := n.caller("acme", "ann")
			ann.Device = device
			call, _ := reg.NewCall(reg.ByName("Discovery.Find"), ann, &pb.DiscoverRequest{})
			n.Submit(call, func(r entity.Result) {
				if r.Err == nil {
					granted++
				} else if r.Err.Code == entity.Exhausted {
					refused++
				}
			})
		}
		n.run()
		asked += len(n.queries)
		n.settle()
		n.elapsed += time.Second
	}
	if granted < 29 || granted > 30 || refused != 120-granted || asked != granted {
		t.Errorf("of 120 searches %d were granted, %d refused, and %d have read the directory", granted, refused, asked)
	}
}
