package features_test

import (
	"regexp"
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/feature"
	"kith.example/actors/pb"
)

// notRepeated lists the commands that sound like revocations, but that a restore does not repeat as such.
var notRepeated = []string{
	"Calls.Leave",            // A restore ends all calls.
	"Credentials.Remove",     // Every removal of a credential records itself.
	"Devices.SignOut",        // Every sign-out records itself.
	"Friends.Withdraw",       // A pending request gives no access.
	"Groups.WithdrawRequest", // The same.
}

func TestAllFeatures_RepeatRevocationsAfterRestore(t *testing.T) {
	t.Parallel()
	reg, err := entity.New(feature.All...)
	if err != nil {
		t.Fatal(err)
	}
	soundsLike := regexp.MustCompile(`\.(Delete|Remove|Revoke|Block|Ban|Dissolve|SignOut|Withdraw|Clear|Forget|Suspend|Leave|TakeDown)`)
	for _, m := range reg.Methods() {
		if m.IsPublic() && !m.ReadOnly() && soundsLike.MatchString(m.Name) && m.Revokes == slices.Contains(notRepeated, m.Name) {
			t.Errorf("%s: set revokes in its op, or list it in notRepeated with a reason, but not both", m.Name)
		}
	}
}

func TestRevocations_LiftedSanctionStaysLifted(t *testing.T) {
	t.Parallel()
	original, restored := newServer(t), newServer(t)
	eve := original.SignUp("eve")
	restored.SignUp("eve")
	restored.WaitAndSettle(time.Hour)
	run := func(method string, req proto.Message) {
		out, err := original.Call(&entity.Call{Method: original.Registry.ByName(method), To: eve.Ref(), Caller: eve, Req: req})
		if err != nil || out.Err != nil || len(out.Revocations) != 1 {
			t.Fatal(method, err, out.Err, out.Revocations)
		}
		call, err := restored.Registry.DecodeRevocation(entity.Revocations(entity.AppendRevocation(nil, out.Revocations[0]))[0])
		if err == nil {
			out, err = restored.Call(call)
		}
		if err != nil || out.Err != nil {
			t.Fatal(method, err, out.Err)
		}
	}
	sanctions := func(s *server) []*pb.Sanction {
		return do[*pb.ListSanctionsResponse](s, eve, "Sanctions.List", &pb.ListSanctionsRequest{}).Sanctions
	}
	run("Sanctions.Impose", &pb.ImposeSanctionRequest{Sanction: &pb.Sanction{Kind: pb.Sanction_LIMITED}})
	run("Sanctions.MarkLifted", &pb.MarkSanctionLiftedRequest{SanctionId: sanctions(original)[0].Id})
	if got := sanctions(restored); len(got) != 1 || got[0].State != pb.Sanction_LIFTED {
		t.Errorf("the restored sanctions are %v, want one that is lifted", got)
	}
}
