package replica

import (
	"testing"

	"kith.example/actors/entity"
	"kith.example/actors/host"
	"kith.example/actors/pb"
)

func TestSignOut_WithholdsReplyOfRacingQuery(t *testing.T) {
	for device, withheld := range map[string]bool{"stolen": true, "phone": false} {
		g := &Local{Router: &Router{}, Machine: &StateMachine{}}
		ann := entity.UserCaller(1, "ann", device)
		g.Machine.SignOuts.SignedOut = func(*entity.Event) func(string) bool { return func(d string) bool { return d == "stolen" } }
		var got entity.Result
		done := g.Guard(&entity.Call{Caller: ann}, func(r entity.Result) { got = r })
		g.Machine.SignOuts.record(1, &host.CommitResults{Calls: []host.CallResult{{Events: []*entity.Event{{Ref: ann.Ref()}}}}})
		g.Router.Seen.Store(1)
		done(entity.Result{Reply: &pb.HistoryResponse{}})
		if (got.Reply == nil) != withheld || (got.Err != nil) != withheld {
			t.Errorf("the device %q got %+v", device, got)
		}
	}
}
