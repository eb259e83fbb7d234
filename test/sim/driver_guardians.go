package sim

import (
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// planGuardian plans a scenario in which a minor invites a guardian, who accepts, grants permissions and
// may withdraw. Random calls never combine the right ages, a valid code and separate devices. The scenario
// uses its own users.
func (d *driver) planGuardian() {
	tenant, ok := d.w.core.Tenant("west") // This tenant's profile requires guardians.
	if !ok {
		panic("sim: a tenant is missing")
	}
	plan := func(user, device, method string, req proto.Message) {
		caller := entity.UserCaller(tenant, user, device)
		if c, refused := d.w.reg.NewCall(d.w.reg.ByName(method), caller, req); refused == nil {
			d.planned = append(d.planned, c)
		}
	}
	if code := d.w.check.guardianCode; code != "" {
		d.w.check.guardianCode = ""
		plan("fay", "tablet", "Guardians.Show", &pb.ShowGuardianCodeRequest{Code: code})
		plan("fay", "tablet", "Guardians.Accept", &pb.AcceptGuardianRequest{Code: code, Purposes: []string{"contacts"}})
		plan("eli", "watch", "Consents.Give", &pb.GiveConsentRequest{Purpose: "contacts", Version: 1})
		plan("fay", "tablet", "Guardians.Allow", &pb.AllowWardRequest{UserId: "eli"})
		if d.oneIn(2) {
			plan("fay", "tablet", "Guardians.Withdraw", &pb.WithdrawGuardianRequest{UserId: "eli"})
		}
		return
	}
	born := func(years int) string { return d.w.core.Now().AddDate(-years, 0, 0).Format(time.DateOnly) }
	plan("kim", "toy-4f1c09b27ad3e8", "Ages.Declare", &pb.DeclareAgeRequest{BirthDate: born(9)}) // Too young even with a guardian.
	plan("eli", "watch", "Ages.Declare", &pb.DeclareAgeRequest{BirthDate: born(15)})
	plan("fay", "tablet", "Ages.Declare", &pb.DeclareAgeRequest{BirthDate: born(40)})
	plan("eli", "watch", "Guardians.Invite", &pb.InviteGuardianRequest{})
	if d.oneIn(3) { // An adult poses as a minor, and the tenant corrects their age.
		plan("max", "phone", "Ages.Declare", &pb.DeclareAgeRequest{BirthDate: born(15)})
		plan("max", "phone", "Friends.SendRequest", &pb.SendFriendRequest{UserId: "eli"})
		d.planned = append(d.planned, nil, d.ownCall(entity.KeyCaller(tenant, "shop", ""), &pb.CorrectAgeRequest{UserId: "max", BirthDate: born(45)}))
	}
	plan("fay", "tablet", "Ages.Report", &pb.ReportAgeRequest{UserId: "eli", Reason: "They are younger"})
}
