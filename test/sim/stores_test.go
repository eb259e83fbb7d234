package sim

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"

	"kith.example/actors/entity"
	"kith.example/test/entitytest"
)

// registryWith returns the Counters feature with a hook that runs before Counters.Redo.
func registryWith(t *testing.T, hook func(entity.Viewer)) *entity.Registry {
	reg, err := entitytest.Registry(entity.Feature{Name: "hook", Parts: []entity.Part{
		entity.Before(func(tx *entity.Tx, _ *entitytest.RedoRequest) error {
			hook(tx)
			return nil
		}),
	}})
	if err != nil {
		t.Fatal(err)
	}
	return reg
}

func askSum(v entity.Viewer, id uint64) bool {
	return entity.AskOptional[*entitytest.SumResponse](v, &entitytest.SumRequest{CounterId: id}) != nil
}

// askNested takes two round trips.
func askNested(v entity.Viewer, id uint64) bool {
	return entity.AskOptional[*entitytest.LookResponse](v, &entitytest.LookRequest{CounterId: id, Acts: []*entitytest.Act{entitytest.Ask(id + 100)}}) != nil
}

func TestShardedServer_ChecksRoundTrips(t *testing.T) {
	const none, loop = `^$`, `asks in a loop.*\n\S*stores_test.go:\d+ `
	twice := func(ask func(id uint64)) {
		for id := range uint64(2) {
			ask(id + 2)
		}
	}
	cases := []struct {
		name, want string
		trips      int
		handler    func(v entity.Viewer)
	}{
		{"Each", none, 2, func(v entity.Viewer) {
			entity.Each(v, []uint64{2, 3, 4, 5, 6, 7, 8, 9}, func(id uint64) bool { return askNested(v, id) })
		}},
		{"six round trips", none, 6, func(v entity.Viewer) {
			askNested(v, 2)
			askNested(v, 3)
			askNested(v, 4)
		}},
		{"seven", "takes 7 round trips", 7, func(v entity.Viewer) {
			askNested(v, 2)
			askNested(v, 3)
			askNested(v, 4)
			askSum(v, 5)
		}},
		{"Ask in a loop", loop, 2, func(v entity.Viewer) { twice(func(id uint64) { askSum(v, id) }) }},
		{"AskAll in a loop", loop, 2, func(v entity.Viewer) {
			twice(func(id uint64) { entity.AskAll[*entitytest.SumResponse](v, []*entitytest.SumRequest{{CounterId: id}}) })
		}},
		{"Together in a loop", loop, 2, func(v entity.Viewer) { twice(func(id uint64) { entity.Together(v, func() { askSum(v, id) }) }) }},
		{"a loop in a branch", loop, 2, func(v entity.Viewer) { entity.Together(v, func() { twice(func(id uint64) { askSum(v, id) }) }) }},
		{"a loop on another store", `asks in a loop.*\n\S*entitytest/feature.go:\d+ `, 3, func(v entity.Viewer) {
			entity.AskOptional[*entitytest.LookResponse](v, &entitytest.LookRequest{
				CounterId: 2,
				Acts:      []*entitytest.Act{entitytest.Ask(3), entitytest.Ask(4)},
			})
		}},
	}
	var handler func(entity.Viewer)
	reg := registryWith(t, func(v entity.Viewer) { handler(v) })
	ann := entity.UserCaller(1, "ann", "phone")
	redo, _ := reg.NewInternalCall(ann, &entitytest.RedoRequest{CounterId: 1})
	for _, c := range cases {
		got := ""
		s := NewShardedServer(reg, func(violation string) { got += violation })
		check := func(kind string) {
			if trips := s.Traffic().RoundTrips; trips != c.trips || !regexp.MustCompile(c.want).MatchString(got) {
				t.Errorf("%s, %s: got %d round trips and violations %q, want %d and %q", c.name, kind, trips, got, c.trips, c.want)
			}
		}
		s.WithView(ann, func(v *entity.View) { c.handler(v) })
		check("query")
		got = ""
		handler = c.handler
		if _, err := s.Call(redo); err != nil {
			t.Fatal(err)
		}
		check("command")
	}
}

func TestShardedServer_AllowsLoopWithinReadAhead(t *testing.T) {
	reg := registryWith(t, nil)
	ids := []uint64{2, 3, 4, 5, 6, 7, 8, 9}
	for limit, want := range map[int]int{8: 2, 6: 4} {
		looped := false
		s := NewShardedServer(reg, func(string) { looped = true })
		s.WithView(entity.UserCaller(1, "ann", "phone"), func(v *entity.View) {
			for _, id := range entity.ReadAhead(v, slices.All(ids), 1, limit, func(_ int, id uint64) { askSum(v, id) }) {
				askSum(v, id)
			}
		})
		if got := s.Traffic().RoundTrips; got != want || looped != (limit < len(ids)) {
			t.Errorf("limit %d: got %d round trips and loop = %t, want %d", limit, got, looped, want)
		}
	}
}

func TestShardedServer_ReportsForeignRows(t *testing.T) {
	reg := registryWith(t, nil)
	ann := entity.UserCaller(1, "ann", "phone")
	for id := uint64(1); id <= 16; id++ {
		got := ""
		s := NewShardedServer(reg, func(violation string) { got = violation })
		s.reg = reg // Without Stores, an ask reads the asking entity's store.
		s.WithView(ann, func(v *entity.View) { askSum(v, id) })
		foreign := StoreOf(entity.Conversation(1, id).Shard()) != StoreOf(ann.Ref().Shard())
		if strings.Contains(got, "reads a row of another store") != foreign {
			t.Errorf("counter %d: violation = %q, but foreign = %t", id, got, foreign)
		}
	}
}

func TestShardedServer_RetriesTellWhileStoreIsUnreachable(t *testing.T) {
	s := NewShardedServer(registryWith(t, nil), func(violation string) { t.Error(violation) })
	events := 0
	s.OnEvent = func(*entity.Event) { events++ }
	for want, acts := range [][]*entitytest.Act{{entitytest.To(2, entitytest.Ask(3), entitytest.Say("hi"))}, nil} {
		s.Unreachable = func(int) bool { return want == 0 }
		c, _ := s.reg.NewInternalCall(entity.UserCaller(1, "ann", "phone"), &entitytest.DoRequest{CounterId: 1, Acts: acts})
		if _, err := s.Call(c); err != nil || events != want {
			t.Errorf("got %d events and error %v, want %d events", events, err, want)
		}
	}
}

func TestRunScripts_ReportsEveryViolation(t *testing.T) {
	look := []datadriven.CmdArg{{Key: "Counters.Look"}}
	got := runSharded(registryWith(t, nil), []datadriven.TestData{
		{Pos: "a.txt:1", Cmd: "ann", CmdArgs: look, Input: "counter_id:1 acts{ask:2} acts{ask:3} acts{ask:4}", Expected: "ok numbers:0 numbers:0 numbers:0\n"},
		{Pos: "a.txt:5", Cmd: "ann", CmdArgs: look, Input: "counter_id:1 acts{ask:2}", Expected: "ok numbers:1\n"},
	})
	if len(got) != 2 || !strings.HasPrefix(got[0], "a.txt:1: Counters.Look asks in a loop") || !strings.HasPrefix(got[1], "a.txt:5: the output differs") {
		t.Errorf("violations = %q, want one loop and one difference", got)
	}
}
